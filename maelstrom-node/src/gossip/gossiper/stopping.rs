//! Sends a node's pending changes when it shuts down. The node gets no answers and its timers have stopped,
//! so it sends each change only once.

use std::{collections::BTreeMap, mem};

use maelstrom::{Context, NodeId};

use super::{Gossiper, Memory};
use crate::gossip::{
    link::window::MAX_FULL_MESSAGES,
    merge::delta::{Delta, total_bytes},
    state::log::Position,
    wire::{Receipt, UNTRACKED, header::Header},
};

#[derive(Default, Hash)]
pub(super) struct Stopping {
    /// The position up to which each peer was sent the state.
    sent: BTreeMap<NodeId, Position>,
    is_task_spawned: bool,
}

impl Gossiper {
    /// Sends each peer all that it may lack.
    pub(super) fn send_pending(&mut self, ctx: &Context<Self>) {
        let Stopping { mut sent, .. } = self.memory.stopping.take().unwrap_or_default();
        let link_summary = self.link_summary();
        let mut whole = None;

        for node in &self.linked_nodes() {
            let header = self.header(node, link_summary);
            let for_any_incarnation = Header { your_incarnation: None, ..header };
            let Memory { state, links, .. } = &mut self.memory;
            let link = &links[node];

            let last_sent = sent.get(node).copied();
            let start = last_sent.unwrap_or(link.outbox.known());
            let changes = state.log.covers(start).then(|| state.changes_since(start, link.peer.as_ref()));
            if link.is_idle() || changes.as_ref().is_some_and(Vec::is_empty) {
                continue;
            }

            sent.insert(node.clone(), header.head);
            let changes = changes.filter(|_| start > 0);

            if let Some(after) = last_sent
                && let Some(changes) = changes
            {
                self.send_group(ctx, node, for_any_incarnation, after, changes);
                continue;
            }

            // A peer that has restarted unnoticed can take only the whole state.
            let whole = whole.get_or_insert_with(|| state.store.compact());
            let is_small = total_bytes(whole) <= MAX_FULL_MESSAGES * self.options.message_bytes;
            let needs_whole = is_small || changes.is_none();

            if let Some(changes) = changes {
                self.send_group(ctx, node, header, 0, changes);
            }
            if needs_whole {
                self.send_group(ctx, node, for_any_incarnation, 0, whole.clone());
            }
        }

        self.memory.stopping = Some(Stopping { sent, is_task_spawned: false });
    }

    /// Sends a change that an unfinished handler makes after the shutdown. The sending is left to a task, so that all changes of
    /// the handler are sent together.
    pub(super) fn send_late_change(&mut self, ctx: &Context<Self>) {
        if let Some(stopping) = &mut self.memory.stopping
            && !mem::replace(&mut stopping.is_task_spawned, true)
        {
            ctx.spawn(async |part, ctx| {
                part.with(|gossiper| gossiper.send_pending(&ctx));
                Ok(())
            });
        }
    }

    fn send_group(
        &mut self,
        ctx: &Context<Self>,
        to: &NodeId,
        header: Header,
        after: Position,
        deltas: Vec<Delta>,
    ) {
        for piece in self.memory.packer.pack(deltas, after, header.head) {
            self.transmit(ctx, to, header, Receipt::default(), piece.to_content(UNTRACKED));
        }
    }
}
