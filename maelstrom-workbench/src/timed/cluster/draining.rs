//! The end of the main phase: its place in the schedule, and the faults that last while the last operations complete.

use std::{collections::BTreeMap, time::Duration};

use super::{Cluster, HostAction, phases::Phase};
use crate::harness::{
    nemesis::{FaultKind, FaultStep, windows},
    schedule::{Scheduled, Step},
};

/// The times of the main phase at which the faults that outlast it have to end.
pub(super) type LateEnds = BTreeMap<FaultKind, Duration>;

impl Cluster<'_> {
    /// Ends the main phase, and waits for the operations that have begun.
    pub(super) fn begin_draining(&mut self) {
        self.record_end(self.main_elapsed());
        self.late_ends = self.late_ends();
        self.phase = Phase::Draining;
    }

    /// Ends the run at once.
    pub(super) fn stop(&mut self, phase: Phase) {
        // A replay has to get past this instant.
        self.record_end(self.main_elapsed() + Duration::from_nanos(1));
        self.phase = phase;
    }

    pub(super) fn next_late_end(&self) -> Option<Duration> {
        self.late_ends.values().min().map(|time| self.main_phase.start + *time)
    }

    /// Ends a fault whose time is up. Returns whether there was one.
    pub(super) fn end_late_fault(&mut self, actions: &mut Vec<HostAction>) -> bool {
        let time = self.main_elapsed();
        let Some((&kind, _)) = self.late_ends.iter().find(|(_, due)| **due <= time) else { return false };
        self.late_ends.remove(&kind);

        let step = FaultStep::End(kind);
        self.inject(&step, actions);
        self.run.schedule.steps.push(Step { time, action: Scheduled::Fault(step) });
        true
    }

    /// An operation that waits for its timeout must not make a fault longer than the test allows. In Maelstrom it does.
    fn late_ends(&self) -> LateEnds {
        let mut ends = LateEnds::new();
        if self.config.compat {
            return ends;
        }

        let tolerance = self.config.tolerance();
        for (step, start, end) in windows(self.run.schedule.faults()) {
            let (FaultStep::Begin(fault), None) = (step, end) else { continue };
            let kind = fault.kind();

            let latest = tolerance.max_length(kind).map(|length| start.saturating_add(length));
            if let Some(due) = self.main_phase.scheduled_end_of(kind).or(latest) {
                ends.entry(kind).or_insert(due);
            }
        }
        ends
    }

    /// Records the end of the main phase, and gives it to the schedule if a replay would leave that phase earlier without.
    fn record_end(&mut self, elapsed: Duration) {
        if !matches!(self.phase, Phase::Main) {
            return;
        }
        self.run.main_phase = elapsed;

        let config = &self.config;
        let schedule = &mut self.run.schedule;

        // Without a load, the scenario or the time limit ends the phase. While an operation is pending, nothing follows it.
        let ends_by_itself = config.rate <= 0.0 && (config.scenario || config.schedule.is_none());
        let is_waiting = !self.main_phase.workers.are_all_free();

        if !ends_by_itself && !is_waiting {
            schedule.end = Some(elapsed.min(config.time_limit)).filter(|end| *end > schedule.length());
        }
    }
}
