//! Chain replication: R. van Renesse and F. B. Schneider, "Chain Replication for Supporting High Throughput and
//! Availability", 2004, section 3.
//!
//! The paper's master detects failures without error. Here servers suspect their neighbours, and change the chain in a service.
//! So a removed server may be alive, and reads pass through the chain like updates.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use maelstrom::{Context, Error, NodeId, Result, oneshot, rand::RngExt};
use serde::{Deserialize, Serialize};

use super::place_of;
use crate::reported::store::{Client, Command, Store, no_leader};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    /// The tail answers reads, as in the paper, though it may have been removed.
    TailReadsAlone,
    /// A new tail may remove its predecessor before it has that server's history.
    SkipsTransfer,
    /// A server takes updates that were sent in an earlier chain.
    TakesOldUpdates,
    /// A removed server comes back with its history, which may have updates that the chain has lost.
    RejoinsWithHistory,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Chain {
    epoch: u64,
    /// From the head to the tail.
    servers: Vec<NodeId>,
}

type Ctx = Context<Server>;

pub(crate) struct Server {
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    mistake: Option<Mistake>,
    chain: Chain,
    /// This node's position in the chain, cached because the status has no access to the context.
    own_place: Option<usize>,
    /// Whether this node was removed from the chain, and has received no update since.
    is_blank: bool,
    /// The commands that this node has received. The successor's history is a prefix of this one.
    history: Vec<Command>,
    /// The number of commands that the tail has. The store has these.
    stable: usize,
    store: Store,
    /// The number of commands that the successor has, or that are on their way to it.
    sent: usize,
    /// When each neighbour will be suspected.
    deadlines: BTreeMap<NodeId, Duration>,
    clients: BTreeMap<usize, Client>,
}

#[maelstrom::node]
impl Server {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Result<Self> {
        let mut state = State { mistake, history: ctx.storage().entries(..)?, ..State::default() };
        state.is_blank = ctx.storage().get("is_blank")?.unwrap_or_default();
        state.enter(ctx, ctx.storage().get("chain")?.unwrap_or_else(|| first_chain(ctx)));
        Ok(Self { state: RefCell::new(state) })
    }

    #[status]
    fn status(&self) -> String {
        let state = self.state.borrow();
        let role = match state.own_place {
            None => "removed",
            Some(_) if state.is_blank => "joining",
            Some(0) if state.chain.servers.len() == 1 => "alone",
            Some(0) => "head",
            Some(place) if place + 1 == state.chain.servers.len() => "tail",
            Some(_) => "middle",
        };

        format!(
            "{role}, epoch {}, history {}, stable {}",
            state.chain.epoch,
            state.history.len(),
            state.stable
        )
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        self.serve(ctx, Command::Read { key }).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.serve(ctx, Command::Write { key, value }).await.map(drop)
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.serve(ctx, Command::Cas { key, from, to }).await.map(drop)
    }

    async fn serve(&self, ctx: &Context<Self>, command: Command) -> Result<u64> {
        let (client, answer) = oneshot::channel();
        self.state.borrow_mut().request(ctx, command, client)?;
        answer.await.map_err(|_| Error::timeout("the server was removed"))?
    }

    /// The rest of the predecessor's history, from the place `first` on.
    #[message]
    fn update(&self, ctx: &Context<Self>, chain: Chain, first: usize, commands: Vec<Command>) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if !state.hears(ctx, chain)? && !state.makes(Mistake::TakesOldUpdates) {
            return Ok(());
        }

        let Some(known) = state.history.len().checked_sub(first) else {
            ctx.peer(ctx.sender()).resend(state.chain.clone(), state.history.len());
            return Ok(());
        };

        if std::mem::take(&mut state.is_blank) {
            ctx.storage().put("is_blank", &false)?;
        }
        for command in commands.into_iter().skip(known) {
            state.push(ctx, command)?;
        }
        state.pass_on(ctx);
        Ok(())
    }

    #[message]
    fn resend(&self, ctx: &Context<Self>, chain: Chain, first: usize) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if state.hears(ctx, chain)? {
            state.sent = first.min(state.history.len());
            state.pass_on(ctx);
        }
        Ok(())
    }

    /// The tail has this many commands.
    #[message]
    fn ack(&self, ctx: &Context<Self>, chain: Chain, stable: usize) -> Result<()> {
        let state = &mut *self.state.borrow_mut();
        if state.hears(ctx, chain)? {
            state.settle(ctx, stable);
        }
        Ok(())
    }

    #[every(100ms)]
    async fn tick(&self, ctx: &Context<Self>) -> Result<()> {
        let Some((old, new)) = self.state.borrow_mut().wanted_change(ctx) else { return Ok(()) };

        // Another server may have been faster. Either way, the service has the chain that counts.
        let _ = ctx.lin_kv().cas_or_create("chain", &old, &new).await;
        let Ok(chain) = ctx.lin_kv().read_or("chain", first_chain(ctx)).await else { return Ok(()) };
        self.state.borrow_mut().adopt(ctx, chain)
    }
}

impl State {
    fn makes(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn place(&self, ctx: &Ctx) -> Option<usize> {
        place_of(ctx.id(), &self.chain.servers)
    }

    fn predecessor(&self, ctx: &Ctx) -> Option<&NodeId> {
        self.chain.servers.get(self.place(ctx)?.checked_sub(1)?)
    }

    fn successor(&self, ctx: &Ctx) -> Option<&NodeId> {
        self.chain.servers.get(self.place(ctx)? + 1)
    }

    fn enter(&mut self, ctx: &Ctx, chain: Chain) {
        self.chain = chain;
        self.own_place = self.place(ctx);
        self.sent = self.history.len();

        let neighbours = [self.predecessor(ctx), self.successor(ctx)].into_iter().flatten();
        self.deadlines = neighbours.map(|neighbour| (neighbour.clone(), next_deadline(ctx))).collect();
    }

    fn adopt(&mut self, ctx: &Ctx, chain: Chain) -> Result<()> {
        if chain.epoch <= self.chain.epoch {
            return Ok(());
        }

        if !chain.servers.contains(ctx.id()) {
            let kept =
                if self.makes(Mistake::RejoinsWithHistory) { self.history.clone() } else { Vec::new() };
            *self = Self { mistake: self.mistake, is_blank: true, history: kept, ..Self::default() };
            ctx.storage().truncate(self.history.len() as u64);
            ctx.storage().put("is_blank", &true)?;
        }

        self.enter(ctx, chain);
        ctx.storage().put("chain", &self.chain)
    }

    /// Notes a message of a neighbour. Returns whether it was sent in the present chain.
    fn hears(&mut self, ctx: &Ctx, chain: Chain) -> Result<bool> {
        let is_current = chain.epoch >= self.chain.epoch;
        self.adopt(ctx, chain)?;

        if let Some(deadline) = self.deadlines.get_mut(ctx.sender()).filter(|_| is_current) {
            *deadline = next_deadline(ctx);
        }
        Ok(is_current)
    }

    /// Shows the neighbours that it is alive. Returns the chain, and what it should become, if it should change.
    fn wanted_change(&mut self, ctx: &Ctx) -> Option<(Chain, Chain)> {
        self.pass_on(ctx);
        self.settle(ctx, self.stable);

        let mut servers = self.chain.servers.clone();
        if self.place(ctx).is_none() {
            servers.push(ctx.id().clone());
        } else {
            let (silent, _) = self.deadlines.iter().find(|(_, deadline)| **deadline <= ctx.now())?;

            // A blank server only asks whether it is still in the chain.
            if self.is_blank && !self.makes(Mistake::SkipsTransfer) {
                return Some((self.chain.clone(), self.chain.clone()));
            }
            servers.retain(|server| server != silent);
        }
        Some((self.chain.clone(), Chain { epoch: self.chain.epoch + 1, servers }))
    }

    fn request(&mut self, ctx: &Ctx, command: Command, client: Client) -> Result<()> {
        let is_tail = self.chain.servers.last() == Some(ctx.id()) && self.stable > 0;
        if self.makes(Mistake::TailReadsAlone) && is_tail && matches!(command, Command::Read { .. }) {
            let _ = client.send(self.store.apply(command));
            return Ok(());
        }
        if self.place(ctx) != Some(0) {
            return Err(no_leader());
        }

        self.is_blank = false;
        self.clients.insert(self.history.len(), client);
        self.push(ctx, command)?;
        self.pass_on(ctx);
        Ok(())
    }

    fn push(&mut self, ctx: &Ctx, command: Command) -> Result<()> {
        self.history.push(command);
        ctx.storage().append(&command).map(drop)
    }

    /// Sends the successor what it lacks. At the tail, the whole history is stable.
    fn pass_on(&mut self, ctx: &Ctx) {
        if self.is_blank {
            return;
        }

        if let Some(successor) = self.successor(ctx) {
            ctx.peer(successor).update(self.chain.clone(), self.sent, self.history[self.sent..].to_vec());
            self.sent = self.history.len();
        } else if self.stable < self.history.len() {
            self.settle(ctx, self.history.len());
        }
    }

    /// Applies what the tail has, and tells the predecessor.
    fn settle(&mut self, ctx: &Ctx, stable: usize) {
        while self.stable < stable.min(self.history.len()) {
            let answer = self.store.apply(self.history[self.stable]);
            if let Some(client) = self.clients.remove(&self.stable) {
                let _ = client.send(answer);
            }
            self.stable += 1;
        }

        if let Some(predecessor) = self.predecessor(ctx) {
            ctx.peer(predecessor).ack(self.chain.clone(), self.stable);
        }
    }
}

fn first_chain(ctx: &Ctx) -> Chain {
    Chain { epoch: 0, servers: ctx.node_ids().to_vec() }
}

fn next_deadline(ctx: &Ctx) -> Duration {
    ctx.now() + Duration::from_millis(ctx.rng().random_range(300..600))
}
