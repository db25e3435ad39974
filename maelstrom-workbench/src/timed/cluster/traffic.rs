//! What the property that traffic stops gets to see of a run.

use std::time::Duration;

use maelstrom::__private::startup_time;

use super::{Cluster, phases::Phase};
use crate::harness::{
    network::Address,
    properties::{SentMessage, TrafficWatch},
    record::{Problem, Warning},
};

impl Cluster<'_> {
    /// Begins to watch, if the test asks for that. A fault lasts until the messages that it has delayed have arrived.
    pub(super) fn begin_to_watch_traffic(&mut self) {
        let Some(quiet) = self.config.quiet_time() else { return };

        let effects = self.nodes.delaying.values().copied().chain(self.network.last_arrival());
        let calm_since = effects.fold(self.now, Duration::max);
        self.traffic_watch = Some(TrafficWatch::new(quiet, calm_since));
    }

    /// Notes that a node has answered its `init`. It is not to blame for the time in which its messages can't leave yet.
    pub(super) fn watch_start(&mut self, node: usize) {
        if self.config.silent_within.is_some() {
            let until = self.now + startup_time(self.config.nodes.len());

            self.nodes.delaying.insert(node, until);
            self.disturb_until(until);
        }
    }

    /// Notes that a fault has an effect up to this time, although the recovery has begun.
    pub(super) fn disturb_until(&mut self, time: Duration) {
        if let (Phase::Recovering { .. }, Some(watch)) = (&self.phase, &mut self.traffic_watch) {
            watch.disturb_until(time);
        }
    }

    /// Shows the watch a message that has no client at either end.
    #[inline]
    pub(super) fn watch_traffic(&mut self, src: Address, dest: Address, line: &str) {
        let (Some(watch), Phase::Recovering { .. }) = (&mut self.traffic_watch, &self.phase) else { return };

        if self.network.is_node(src) {
            watch.observe(&SentMessage {
                time: self.now,
                src: self.network.name(src),
                dest: self.network.name(dest),
                is_for_outsider: self.network.is_node(dest) && !self.roster.is_member(dest.0),
                line,
            });
        }
    }

    /// Returns the problem that traffic has not stopped. It has the time of the first message, which a report then shows.
    pub(super) fn late_traffic(&self) -> Option<Problem> {
        let (time, violation) = self.traffic_watch.as_ref()?.violation()?;
        Some(Problem::new(time, violation.kind(), violation.to_string()))
    }

    pub(super) fn traffic_warnings(&self) -> Vec<Warning> {
        let (Some(quiet), Some(watch)) = (self.config.quiet_time(), &self.traffic_watch) else {
            return Vec::new();
        };

        let hollow = quiet.warnings(self.run.servers.sent > 0).map(Warning::of_hollow_property);
        hollow.chain(watch.warning().map(Warning::remark)).collect()
    }
}
