//! A member's stored identity, and its way to other members.
//!
//! A member's id belongs to its disk: an empty disk gets a new one. Raft's messages and forwarded requests name the cluster,
//! and the ids of both the sender and the receiver. So a machine whose disk was emptied never votes in place of the member that
//! it was before.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    __private::wrapper::{self, Outer, REPLICATED},
    Error, NodeId, RawMessage, Result,
    rand::Rng,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    format::{Cluster, MemberId, VERSION},
    timing::RPC_TIMEOUT,
    wire::{Envelope, HELLO, Hello, Route, Ticket},
};

/// A long message may take as long as at 2 MB/s.
const TIME_PER_BYTE: Duration = Duration::from_nanos(500);

pub(crate) struct Link {
    pub(crate) node: Rc<Outer>,
    pub(crate) id: MemberId,
    cluster: OnceCell<Cluster>,
    last_ticket: Cell<Ticket>,
    /// When each member has last answered.
    answered: RefCell<BTreeMap<MemberId, Duration>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Peer {
    pub(crate) id: MemberId,
    pub(crate) name: NodeId,
}

impl Link {
    /// Reads the identity, or gives an empty disk one.
    pub(crate) fn open(node: Rc<Outer>) -> Result<Self> {
        let storage = node.storage().part(REPLICATED);

        match storage.get("version")? {
            Some(VERSION) => {}
            None if wrapper::is_blank(&node) => storage.put("version", &VERSION)?,
            None => {
                return Err(Error::crash(
                    "the stored data belongs to a node that is not replicated: give each member an empty directory",
                ));
            }
            Some(version) => {
                return Err(Error::crash(format_args!(
                    "the replicated data has version {version}, and this release reads {VERSION}: upgrade the node"
                )));
            }
        }

        let id = storage.get("id")?.unwrap_or_else(|| random_id(&node));
        let starts = storage.get("starts")?.unwrap_or(0) + 1;
        let cluster = storage.get::<Cluster>("cluster")?.map(OnceCell::from).unwrap_or_default();

        if cluster.get().is_some() && wrapper::deployment(&node).is_some_and(|deployment| deployment.is_copy)
        {
            return Err(Error::precondition_failed(
                "the data directory is a copy, so it may lack votes and writes that this member has acknowledged: \
                 if the other members serve, start it with an empty directory, and it gets the data from them",
            ));
        }

        storage.put("id", &id)?;
        storage.put("starts", &starts)?;

        Ok(Self {
            node,
            id,
            cluster,
            last_ticket: Cell::new(Ticket(starts, 0)),
            answered: RefCell::default(),
        })
    }

    pub(crate) fn cluster(&self) -> Option<&Cluster> {
        self.cluster.get()
    }

    /// Makes this disk belong to a cluster for good, unless it belongs to one. Returns whether that is the same.
    pub(crate) fn adopt(&self, cluster: &Cluster) -> bool {
        let own = self.cluster.get_or_init(|| {
            self.node.storage().part(REPLICATED).put("cluster", cluster).expect("it is JSON");
            cluster.clone()
        });
        own.id == cluster.id
    }

    pub(crate) fn next_ticket(&self) -> Ticket {
        let Ticket(start, count) = self.last_ticket.get();

        self.last_ticket.set(Ticket(start, count + 1));
        self.last_ticket.get()
    }

    pub(crate) fn last_answer(&self, member: MemberId) -> Option<Duration> {
        if member == self.id { Some(self.node.now()) } else { self.answered.borrow().get(&member).copied() }
    }

    pub(crate) fn send(&self, to: &Peer, kind: &'static str, content: &impl Serialize) {
        self.node.send(&to.name, &Envelope { kind, version: VERSION, route: self.route(to), content });
    }

    /// Sends a request of about this size.
    pub(crate) async fn call<R: DeserializeOwned>(
        &self,
        to: &Peer,
        kind: &'static str,
        content: &impl Serialize,
        bytes: usize,
    ) -> Result<R> {
        let request = Envelope { kind, version: VERSION, route: self.route(to), content };
        let timeout = RPC_TIMEOUT + TIME_PER_BYTE * u32::try_from(bytes).unwrap_or(u32::MAX);
        let line = wrapper::call(&self.node, &to.name, &request, timeout).await?;

        self.answered.borrow_mut().insert(to.id, self.node.now());
        content_of(&line)
    }

    pub(crate) async fn exchange_hellos(&self, to: &NodeId, own: &Hello) -> Result<Hello> {
        let request = Envelope { kind: HELLO, version: VERSION, route: None, content: own };
        content_of(&wrapper::call(&self.node, to, &request, RPC_TIMEOUT).await?)
    }

    fn route(&self, to: &Peer) -> Option<Route> {
        Some(Route { cluster: self.cluster()?.id, from: self.id, to: to.id })
    }
}

/// Any JSON library reads 52 bits exactly.
pub(crate) fn random_id(node: &Outer) -> u64 {
    node.rng().next_u64() >> 12
}

fn content_of<R: DeserializeOwned>(reply: &str) -> Result<R> {
    RawMessage::from_line(reply)?.body.payload.field("content")
}
