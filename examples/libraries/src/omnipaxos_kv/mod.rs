//! The crate `omnipaxos` as a `lin-kv` node.
//!
//! Each handler passes one input to the library, sends the messages that result, and applies the entries that have been
//! decided. `disk.rs` is the library's storage, and `sessions.rs` gives it the links that it assumes.
//!
//! Any node takes requests: the library forwards them to the leader. Reads are entries of the log, which is never
//! compacted. The library needs at least two nodes.

mod disk;
mod sessions;

use std::fmt;

use maelstrom::{Context, Error, Later, Result};
use omnipaxos::{
    ClusterConfig, OmniPaxos, ServerConfig, ballot_leader_election::Ballot, messages::Message, util::LogEntry,
};
use serde_json::Value;

pub use self::sessions::Stamp;
use self::{disk::Disk, sessions::Sessions};
use crate::{
    clients::{Client, Clients},
    names::{name_of, number_of, numbers_of},
    store::{Command, Operation, Store},
};

/// What the library gets to see of the network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Links {
    /// Connections as with TCP: messages arrive once and in order until one breaks, and then the library is told.
    #[default]
    Sessions,
    /// Every message as it arrives. This shows what the library does outside its assumptions.
    Bare,
}

/// The node.
pub struct OmniPaxosKv {
    paxos: OmniPaxos<Command, Disk>,
    store: Store,
    /// The number of entries that have led to the store.
    applied: usize,
    clients: Clients,
    links: Links,
    sessions: Sessions,
}

#[maelstrom::node]
impl OmniPaxosKv {
    /// The library recovers by itself if the storage is not empty. The store is rebuilt from the decided entries.
    #[init]
    fn new(ctx: &Context<Self>, links: Links) -> Result<Self> {
        let pid = number_of(ctx.id())?;
        let nodes = numbers_of(ctx.node_ids())?;

        let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
        let server = ServerConfig {
            pid,
            election_tick_timeout: 2,
            resend_message_tick_timeout: 3,
            ..ServerConfig::default()
        };

        Ok(Self {
            paxos: cluster.build_for_server(server, Disk::new(ctx)).map_err(Error::crash)?,
            store: Store::default(),
            applied: 0,
            clients: Clients::new(pid, ctx.storage())?,
            links,
            sessions: Sessions::open(ctx)?,
        })
    }

    #[every(75ms, jitter = 5ms)]
    fn tick(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.paxos.tick();
        self.work(ctx)
    }

    #[message]
    fn paxos(&mut self, ctx: &Context<Self>, stamp: Stamp, message: Message<Command>) -> Result<()> {
        if self.links == Links::Bare {
            self.paxos.handle_incoming(message);
            return self.work(ctx);
        }

        let arrival = self.sessions.receive(ctx.sender(), stamp)?;
        if arrival.has_reconnected {
            self.paxos.reconnected(message.get_sender());
        }
        if arrival.is_next {
            self.paxos.handle_incoming(message);
        }
        self.work(ctx)
    }

    #[rpc(reply(value))]
    fn read(&mut self, ctx: &Context<Self>, key: Value) -> Result<Later<Value>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Reader(reply), key, Operation::Read)?;
        Ok(later)
    }

    #[rpc]
    fn write(&mut self, ctx: &Context<Self>, key: Value, value: Value) -> Result<Later<()>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Writer(reply), key, Operation::Write(value))?;
        Ok(later)
    }

    #[rpc]
    fn cas(&mut self, ctx: &Context<Self>, key: Value, from: Value, to: Value) -> Result<Later<()>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Writer(reply), key, Operation::Cas { from, to })?;
        Ok(later)
    }
}

/// What tests look at.
impl OmniPaxosKv {
    /// Whether this node believes that it leads.
    pub fn leads(&self) -> bool {
        self.paxos.get_current_leader() == Some((self.paxos.get_pid(), true))
    }

    /// Returns the highest ballot that this node has promised to follow.
    pub fn promise(&self) -> Ballot {
        self.paxos.get_promise()
    }

    /// Returns the number of entries that were applied.
    pub fn applied(&self) -> usize {
        self.applied
    }

    /// Returns the state that the applied entries have led to.
    pub fn store(&self) -> &Store {
        &self.store
    }
}

impl OmniPaxosKv {
    fn submit(
        &mut self,
        ctx: &Context<Self>,
        client: Client,
        key: Value,
        operation: Operation,
    ) -> Result<()> {
        let id = self.clients.add(client);

        self.paxos.append(Command { id, key, operation }).expect("only a reconfiguration closes the log");
        self.work(ctx)
    }

    /// Does all that has become due by an input to the library.
    fn work(&mut self, ctx: &Context<Self>) -> Result<()> {
        let mut messages = Vec::new();
        self.paxos.take_outgoing_messages(&mut messages);

        for message in messages {
            let peer = name_of(message.get_receiver());
            ctx.peer(&peer).paxos(self.sessions.stamp(&peer)?, message);
        }

        for entry in self.paxos.read_decided_suffix(self.applied).unwrap_or_default() {
            let LogEntry::Decided(command) = entry else {
                unreachable!("the log is neither compacted nor closed, but has {entry:?}");
            };
            self.applied += 1;
            self.clients.answer(command.id, self.store.apply(command));
        }
        Ok(())
    }
}

/// For reports. It marks its omissions, or the model checker would merge states that differ within the library.
impl fmt::Debug for OmniPaxosKv {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OmniPaxosKv")
            .field("promise", &self.promise())
            .field("accepted", &self.paxos.get_accepted_idx())
            .field("applied", &self.applied)
            .field("store", &self.store)
            .field("waiting", &self.clients)
            .finish_non_exhaustive()
    }
}
