//! Messages for nodes: those that wait for a node to start, and those that are queued for its input.

use std::sync::Arc;

use super::ProcessBackend;
use crate::{
    base::journal::summary,
    harness::{detectors::mistakes::shown_name, record::DiagnosticKind},
    programs::process::startup::Waiting,
    timed::cluster::Delivery,
};

impl ProcessBackend<'_, '_> {
    pub(super) fn deliver(&mut self, Delivery { node, line, .. }: Delivery) {
        self.release_if_due(node);

        if self.nodes[node].waiting.is_some() {
            self.deliver_to_starting_node(node, line);
        } else {
            self.enqueue(node, &line);
        }
    }

    /// Handles a message for a node that is still starting. Its `init` and the replies of services, which it has asked for, are
    /// delivered. Any other message is held back.
    fn deliver_to_starting_node(&mut self, node: usize, line: Arc<str>) {
        let [kind, src, _] = summary(&line);
        let network = self.cluster.network();
        let Some(sender) = network.find(&src).filter(|sender| network.service(*sender).is_none()) else {
            return self.enqueue(node, &line);
        };

        if kind == "init" && !network.is_node(sender) {
            self.enqueue(node, &line);
            self.nodes[node].init = Some(line);
            return;
        }

        // After a restart, other nodes can't know that this one is not ready.
        if network.is_node(sender) && !self.cluster.has_begun() {
            let (kind, to) = (shown_name(&kind), &self.nodes[node].process.name);
            let description = format!(
                "sent `{kind}` to {to} before {to} had answered its `init`. It waited here, but would not in Maelstrom"
            );
            self.cluster.warn_of_early_message(sender.0, &description);
        }

        if let Some(waiting) = &mut self.nodes[node].waiting {
            waiting.push(line);
        }
    }

    pub(super) fn release_if_due(&mut self, node: usize) {
        if self.nodes[node].waiting.as_ref().is_some_and(|waiting| waiting.is_due(node, &self.cluster)) {
            self.release(node);
        }
    }

    /// Delivers the messages that have waited for a node to start.
    pub(super) fn release(&mut self, node: usize) {
        for line in self.nodes[node].waiting.take().map_or_default(Waiting::into_lines) {
            self.enqueue(node, &line);
        }
    }

    pub(super) fn enqueue(&mut self, node: usize, line: &str) {
        let slot = &mut self.nodes[node];
        // Messages to a dead node are discarded, as in Maelstrom.
        if slot.process.stdin.is_none() || slot.process.input.push(line) {
            return;
        }
        slot.dropped += 1;
        if slot.dropped == 1 {
            let name = &slot.process.name;
            self.cluster.recording.node_failure(
                node,
                DiagnosticKind::Silence,
                format!(
                    "{name} does not read its input: its queue is full, and further messages are dropped"
                ),
            );
        }
    }
}
