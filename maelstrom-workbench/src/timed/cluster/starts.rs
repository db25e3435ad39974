//! The timeouts for a process to answer `init` and the set-up request, at its first start and at a restart.
//!
//! The timeout is ten seconds. The backend extends it by the time in which a node is running or waiting for a
//! processor, up to two minutes in all. Any node counts, since one may need another for its reply.
//! Simulations and `compat` keep Maelstrom's limits.

use std::time::Duration;

use super::{
    Cluster,
    clients::{Pending, Requester},
};
use crate::harness::{detectors::mistakes::Mistake, handshake::Stage, record::DiagnosticKind};

const MAX_START: Duration = Duration::from_secs(120);

impl Cluster<'_> {
    /// Allows nodes more time for their handshakes than Maelstrom does, unless `compat` is set.
    pub(crate) fn allow_slow_starts(&mut self) {
        self.clients.allows_slow_starts = !self.config.compat;
    }

    /// Whether a node has yet to answer a request of its handshake.
    pub(crate) fn is_starting(&self) -> bool {
        self.clients.requests.handshakes().next().is_some()
    }

    /// Whether a node has yet to answer its `init`, and has more than this time left for it.
    pub(crate) fn has_time_to_start(&self, node: usize, time: Duration) -> bool {
        let init = self.clients.requests.init_of(node);
        !self.nodes.is_started(node) || init.is_some_and(|init| init.timeout_at > self.now() + time)
    }

    /// Gives the nodes that are starting this much more time.
    pub(crate) fn extend_start_timeouts(&mut self, time: Duration) {
        for request in self.clients.requests.handshakes().collect::<Vec<_>>() {
            let timeout_at = (request.timeout_at + time).min(request.sent + MAX_START);
            self.clients.requests.insert(Pending { timeout_at, ..request });
        }
    }

    /// Warns of the first reply in each stage that Maelstrom would not have waited for.
    pub(super) fn warn_of_late_handshake(&mut self, request: Pending) {
        let Requester::Handshake(node, stage) = request.requester else { return };
        let time = self.now().saturating_sub(request.sent);
        let kind = if stage == Stage::Init { DiagnosticKind::LateInit } else { DiagnosticKind::LateSetUp };

        if time > stage.timeout() && !self.faults.may_delay_init() {
            let (name, reply) = (&self.config.nodes[node], stage.reply_type());
            let (time, limit) = (time.as_secs_f64(), stage.timeout().as_secs());
            let text = format!(
                "{name} sent `{reply}` after {time:.1} s. Maelstrom would have ended the test after {limit} s"
            );
            self.recording.warn_once(kind, text);
        }
    }

    /// Reports a node whose handshake has timed out even though its timeout was extended to the maximum.
    pub(super) fn name_endless_start(&mut self, request: Pending) {
        if let Requester::Handshake(node, _) = request.requester
            && request.timeout_at == request.sent + MAX_START
        {
            let description =
                "had not started after two minutes, in which nodes computed or waited for a processor";
            self.mistake(Mistake::new(
                node,
                description,
                "look for an endless loop, or close other programs",
            ));
        }
    }
}
