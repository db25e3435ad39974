//! The strategy of a search in a run: what it is told, and what it causes.

use super::{Cluster, phases::Phase, state::Requester};
use crate::{
    base::journal::message_kind,
    harness::{
        nemesis::FaultStep,
        network::Address,
        reply::{ErrorClass, ErrorReply, body_of},
        workload::Op,
    },
    timed::strategy::{Admission, Reactor, Stimulus, Surroundings},
};

impl Cluster<'_> {
    /// Tells the strategy of a message that is being sent.
    pub(super) fn react_to_message(&mut self, [src, dest]: [Address; 2], line: &str) {
        let network = &self.network;
        let event = match (network.is_node(src), network.is_node(dest)) {
            (true, true) => Stimulus::Message { node: src.0, peer: dest.0, line },
            (false, true) if network.is_client(src) => Stimulus::Request { node: dest.0 },
            (true, false) if network.is_client(dest) => {
                let Some(outcome) = self.outcome(src.0, dest, line) else { return };
                outcome
            }
            _ => return,
        };

        self.react(event);
    }

    /// Tells the strategy of a message that has arrived.
    pub(super) fn react_to_arrival(&mut self, [src, dest]: [Address; 2], line: &str) {
        if self.network.is_node(src) && self.network.is_node(dest) {
            self.react(Stimulus::Arrival { node: dest.0, peer: src.0, line });
        }
    }

    fn react(&mut self, event: Stimulus<'_>) {
        if let Some((reactor, run)) = self.reactor() {
            reactor.react(event, run);
        }
    }

    /// Returns what a node's reply to a client means for a strategy, if anything.
    fn outcome(&self, node: usize, client: Address, reply: &str) -> Option<Stimulus<'static>> {
        let (_, Requester::Worker(worker)) = self.requests.by_client.get(&client)? else { return None };

        if message_kind(reply) != "error" {
            let is_read = self.workers[*worker].function().is_some_and(|f| self.workload.is_idempotent(f));
            return Some(Stimulus::Success { node, is_write: !is_read });
        }

        let class = ErrorReply::of(&body_of(reply)?)?.class();
        (class == ErrorClass::Result).then_some(Stimulus::Denial { node })
    }

    /// Removes the strategy's next fault, if it is due.
    pub(super) fn take_reaction(&mut self) -> Option<FaultStep> {
        let (reactor, run) = self.reactor()?;
        reactor.take_fault(run)
    }

    /// Draws when the strategy lets a worker make an operation.
    pub(super) fn admission(&mut self, worker: usize, op: &Op) -> Admission {
        if self.main_phase.reactor.is_none() {
            return Admission::Now;
        }

        let node = worker % self.roster.len();
        let is_write = !self.workload.is_idempotent(&op.f);
        let is_optional = self.workload.has_optional_operations();
        self.reactor()
            .map_or(Admission::Now, |(reactor, run)| reactor.admission(node, is_write, is_optional, run))
    }

    fn reactor(&mut self) -> Option<(&mut Reactor, Surroundings<'_>)> {
        let run = Surroundings {
            now: self.main_elapsed(),
            start: self.main_phase.start,
            all_up_since: self.main_phase.all_up_since(),
            latency: self.config.latency,
            names: &self.config.nodes,
            roster: &self.roster,
            inboxes: self.inboxes.as_ref(),
        };

        let reactor = self.main_phase.reactor.as_deref_mut().filter(|_| matches!(self.phase, Phase::Main))?;
        Some((reactor, run))
    }
}
