//! The inner loop of a run, which delivers messages for as long as nothing else is due.
//!
//! Most events of a run are messages between nodes, and those move no deadline of the phase, the clients or the scenario. So this loop
//! asks for these deadlines once, and not for each message. The run is the same as if the outer loop had made each turn.

use std::time::Duration;

use maelstrom::driver_api::AnyEngine;

use super::{SimulatedBackend, long_run::LongRun};
use crate::timed::cluster::BackendAction;

impl SimulatedBackend<'_> {
    /// Delivers messages until the next event is one for the outer loop.
    pub(super) fn run_deliveries(&mut self, actions: &mut Vec<BackendAction>, long_run: &mut LongRun) {
        let mut end = self.end_of_deliveries();

        while let Some(arrival) = self.next_arrival_before(end) {
            long_run.watch(&self.cluster);
            self.advance_clock(arrival);

            let involves_client = self.cluster.route(self.now, actions);
            self.follow_cluster(actions);
            if involves_client {
                self.run_scenario();
                end = self.end_of_deliveries();
            }
        }
    }

    /// Returns the time from which the outer loop has more to do than to deliver messages and to run the timers of nodes.
    fn end_of_deliveries(&self) -> Duration {
        let mut end = self.cluster.routing_only_until();
        if end <= self.now {
            return end;
        }

        if let Some(scenario) = self.scenario.as_ref().filter(|_| self.cluster.is_script_running()) {
            let due = if scenario.is_due(self.now) { Some(self.now) } else { scenario.deadline() };
            end = end.min(due.unwrap_or(end));
        }
        if let Some((after, _)) = self.redraw {
            end = end.min(after);
        }
        // Before a long wait, the outer loop skips the upkeep of durable timers.
        end.min(self.until).min(self.now.saturating_add(AnyEngine::LONG_WAIT))
    }

    /// Returns the time at which the next message arrives, if that is before `end` and before the timers of all nodes.
    #[inline]
    fn next_arrival_before(&self, end: Duration) -> Option<Duration> {
        let arrival = self.cluster.network().deadline()?.max(self.now);
        let is_next = arrival < end && self.deadlines.first().is_none_or(|(timer, _)| arrival < timer);

        (is_next && !self.cluster.is_done() && !self.transcriber.is_stopped()).then_some(arrival)
    }
}
