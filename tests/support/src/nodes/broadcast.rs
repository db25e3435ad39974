//! A node for the workload `broadcast`.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    time::Duration,
};

use maelstrom::{Context, NodeId};

/// The configuration of a [`Gossiper`].
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The time between two rounds of gossip.
    pub interval: Duration,
    pub jitter: Duration,
    pub flaw: Flaw,
}

/// The bug that a [`Gossiper`] has, if any.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    None,
    /// Sends each value only once, so that partitions drop some for good.
    SendsOnce,
    /// Acknowledges all values, but loses one in ten.
    LosesValues,
    /// Panics when it gets a certain value.
    Panics,
    /// Sends to a node that does not exist.
    WrongAddress,
    /// Replies to each gossip with gossip.
    RepliesToGossip,
    /// The first node ignores all gossip.
    IgnoresGossip,
    /// Has no neighbours without a `topology`, which is not sent again after a restart.
    ForgetsNeighbours,
}

/// Periodically sends all its values to its neighbours. Until it gets a topology, those are all other nodes.
pub struct Gossiper {
    setup: Setup,
    neighbours: Vec<NodeId>,
    seen: BTreeSet<u64>,
    unsent: BTreeSet<u64>,
}

impl Setup {
    /// A correct node without jitter.
    pub const fn every(interval: Duration) -> Self {
        Self { interval, jitter: Duration::ZERO, flaw: Flaw::None }
    }
}

#[maelstrom::node]
impl Gossiper {
    #[init]
    fn new(ctx: &Context<Self>, setup: Setup) -> Self {
        let neighbours = match setup.flaw {
            Flaw::ForgetsNeighbours => Vec::new(),
            _ => ctx.others().cloned().collect(),
        };

        Self { setup, neighbours, seen: BTreeSet::new(), unsent: BTreeSet::new() }
    }

    #[rpc]
    fn topology(&mut self, ctx: &Context<Self>, mut topology: BTreeMap<NodeId, Vec<NodeId>>) {
        self.neighbours = topology.remove(ctx.id()).unwrap_or_default();
    }

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        let values = BTreeSet::from([message]);

        match self.setup.flaw {
            Flaw::LosesValues if message % 10 == 3 => return,
            Flaw::Panics if message == 20 => panic!("I do not like {message}"),
            Flaw::WrongAddress if message == 20 => ctx.peer("n99").gossip(&values),
            Flaw::RepliesToGossip => ctx.peers(ctx.others()).gossip(&values),
            _ => {}
        }

        self.learn(&values);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, seen: &BTreeSet<u64>) {
        match self.setup.flaw {
            Flaw::IgnoresGossip if ctx.id() == "n0" => return,
            Flaw::RepliesToGossip => ctx.peers(ctx.others()).gossip(seen),
            _ => {}
        }

        self.learn(seen);
    }

    #[every(self.setup.interval, jitter = self.setup.jitter)]
    fn spread(&mut self, ctx: &Context<Self>) {
        let unsent = mem::take(&mut self.unsent);
        let values = if self.setup.flaw == Flaw::SendsOnce { &unsent } else { &self.seen };

        ctx.peers(&self.neighbours).gossip(values);
    }
}

impl Gossiper {
    fn learn(&mut self, values: &BTreeSet<u64>) {
        for value in values {
            if self.seen.insert(*value) {
                self.unsent.insert(*value);
            }
        }
    }
}
