//! The strategy of a search in a run: what it is told, and what it causes.

use super::{Cluster, phases::Phase, state::Requester};
use crate::{
    base::journal::message_kind,
    harness::{nemesis::FaultStep, network::Address, workload::Op},
    timed::strategy::{Reactor, Stimulus, Surroundings},
};

impl Cluster<'_> {
    /// Tells the strategy of a message that is being sent.
    pub(super) fn react_to_message(&mut self, [src, dest]: [Address; 2], line: &str) {
        let network = &self.network;
        let event = match (network.is_node(src), network.is_node(dest)) {
            (true, true) => Stimulus::Message { node: src.0, peer: dest.0, line },
            (false, true) if network.is_client(src) => Stimulus::Request { node: dest.0 },
            (true, false) if network.is_client(dest) && self.is_success(dest, line) => {
                Stimulus::Success { node: src.0 }
            }
            _ => return,
        };

        self.react(event);
    }

    /// Tells the strategy of a message that has arrived.
    pub(super) fn react_to_arrival(&mut self, [src, dest]: [Address; 2]) {
        if self.network.is_node(src) && self.network.is_node(dest) {
            self.react(Stimulus::Arrival { node: dest.0 });
        }
    }

    fn react(&mut self, event: Stimulus<'_>) {
        if let Some((reactor, run)) = self.reactor() {
            reactor.react(event, run);
        }
    }

    fn is_success(&self, client: Address, reply: &str) -> bool {
        let is_for_worker = self
            .requests
            .by_client
            .get(&client)
            .is_some_and(|(_, requester)| matches!(requester, Requester::Worker(_)));
        is_for_worker && message_kind(reply) != "error"
    }

    /// Removes the strategy's next fault, if it is due.
    pub(super) fn take_reaction(&mut self) -> Option<FaultStep> {
        let (reactor, run) = self.reactor()?;
        reactor.take_fault(run)
    }

    /// Draws whether the strategy leaves out an operation of a worker.
    pub(super) fn is_left_out(&mut self, worker: usize, op: &Op) -> bool {
        let Some(reactor) = &mut self.main_phase.reactor else { return false };

        let is_optional = self.workload.has_optional_operations() && !self.workload.is_idempotent(&op.f);
        is_optional && !reactor.allows_write(worker % self.roster.len())
    }

    fn reactor(&mut self) -> Option<(&mut Reactor, Surroundings<'_>)> {
        let run = Surroundings {
            now: self.main_elapsed(),
            start: self.main_phase.start,
            all_up_since: self.main_phase.all_up_since(),
            names: &self.config.nodes,
            roster: &self.roster,
            inboxes: self.inboxes.as_ref(),
        };

        let reactor = self.main_phase.reactor.as_deref_mut().filter(|_| matches!(self.phase, Phase::Main))?;
        Some((reactor, run))
    }
}
