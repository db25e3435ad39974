//! Makes messages of the batches that are due, and of the acknowledgements that are owed.

use std::mem;

use maelstrom::{Context, NodeId};

use super::{
    gossiper::{Gossiper, Memory},
    packet::{Batch, Summary},
};

/// When acknowledgements are sent.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Acks {
    WithBatches,
    Alone,
}

impl Gossiper {
    /// Acknowledges the present message at once.
    pub(super) fn answer(&mut self, ctx: &Context<Self>, with_summary: bool) {
        let summary = with_summary.then(|| self.summary());
        let behind = self.count_behind();

        self.send(ctx, ctx.sender(), behind, None, summary);
    }

    /// Drops the link to the present message's sender.
    pub(super) fn say_goodbye(&mut self, ctx: &Context<Self>) {
        if !self.link(ctx.sender()).acks.is_empty() {
            self.answer(ctx, false);
        }
        self.memory.links.remove(ctx.sender());
    }

    pub(super) fn send_to_all(&mut self, ctx: &Context<Self>, acks: Acks) {
        let behind = self.count_behind();
        let nodes: Vec<NodeId> = self.memory.links.keys().cloned().collect();

        for node in &nodes {
            let Memory { links, numbers, .. } = &mut self.memory;
            let batches = links.get_mut(node).map(|link| link.outbox.take_due(numbers)).unwrap_or_default();

            for batch in batches {
                self.send(ctx, node, behind, Some(batch), None);
            }
            if acks == Acks::Alone && !self.link(node).acks.is_empty() {
                self.send(ctx, node, behind, None, None);
            }
        }
    }

    /// Sends one message, with all acknowledgements for its receiver. `behind` peers may lack deltas.
    fn send(
        &mut self,
        ctx: &Context<Self>,
        to: &NodeId,
        behind: usize,
        batch: Option<Batch>,
        has: Option<Summary>,
    ) {
        let acks = mem::take(&mut self.link(to).acks);
        let Memory { me, log, links, .. } = &self.memory;
        let link = &links[to];

        let is_busy = self.options.peers.heals() && behind > usize::from(link.is_behind(log));
        ctx.peer(to).gossip(link.header(me, log, is_busy), acks, batch, has);
    }

    fn count_behind(&self) -> usize {
        let Memory { log, links, .. } = &self.memory;
        links.values().filter(|link| link.is_behind(log)).count()
    }
}
