//! The controller, which elects the leader and records the in-sync replicas.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, NodeId};

use super::{Broker, Partition, SESSION_TIMEOUT};

#[derive(Debug, Default, Hash)]
pub(super) struct Controller {
    partition: Partition,
    last_heartbeats: BTreeMap<NodeId, Duration>,
}

#[maelstrom::node]
impl Controller {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        let isr: BTreeSet<NodeId> = ctx.nodes_of("n").cloned().collect();
        let partition = Partition { version: 1, epoch: 1, leader: isr.first().cloned(), isr };

        Self { partition, last_heartbeats: BTreeMap::new() }
    }

    /// A broker is alive, and knows this version of the partition. A leader may also propose a new ISR.
    #[message]
    pub(super) fn heartbeat(&mut self, ctx: &Context<Self>, version: u64, isr: Option<BTreeSet<NodeId>>) {
        self.last_heartbeats.insert(ctx.sender().clone(), ctx.now());

        if let Some(isr) = isr
            && version == self.partition.version
        {
            self.partition.version += 1;
            self.partition.isr = isr;
        }

        if version != self.partition.version {
            ctx.peer_as::<Broker>(ctx.sender()).leader_and_isr(self.partition.clone());
        }
    }

    /// Replaces a dead leader.
    #[every(500ms)]
    fn fail_over(&mut self, ctx: &Context<Self>) {
        let Some(leader) = self.partition.leader.clone() else { return };

        if !self.is_alive(ctx, &leader) && self.elect(ctx) {
            self.partition.isr.remove(&leader);
            self.announce(ctx);
        }
    }

    /// Gives the partition back to its preferred leader.
    #[every(5s)]
    fn rebalance(&mut self, ctx: &Context<Self>) {
        if self.elect(ctx) {
            self.announce(ctx);
        }
    }

    /// Makes the first live member of the ISR the leader. Returns whether that is a change.
    fn elect(&mut self, ctx: &Context<Self>) -> bool {
        let preferred = self.partition.isr.iter().find(|id| self.is_alive(ctx, id)).cloned();
        if preferred.is_none() || preferred == self.partition.leader {
            return false;
        }

        self.partition.version += 1;
        self.partition.epoch += 1;
        self.partition.leader = preferred;
        true
    }

    fn announce(&self, ctx: &Context<Self>) {
        ctx.peers_as::<Broker>(ctx.nodes_of("n")).leader_and_isr(self.partition.clone());
    }

    fn is_alive(&self, ctx: &Context<Self>, broker: &NodeId) -> bool {
        let last_heartbeat = self.last_heartbeats.get(broker).copied().unwrap_or_default();
        ctx.now() < last_heartbeat + SESSION_TIMEOUT
    }
}
