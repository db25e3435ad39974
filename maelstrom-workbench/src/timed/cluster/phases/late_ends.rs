//! Ends the faults that are still active while the last operations complete.
//!
//! An operation that waits for its timeout must not make a fault longer than the test allows. In Maelstrom it does.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    harness::{
        nemesis::{FaultKind, windows},
        schedule::Schedule,
    },
    timed::{cluster::main_phase::MainPhase, config::ClusterOptions},
};

/// The wait before a fault that ends as soon as it can. A replay injects the faults of an instant before its operations, so a fault that
/// ended in the instant of the last operation would change places with it.
const AFTER_LAST_OPERATION: Duration = Duration::from_micros(1);

/// The times of the main phase at which the faults that outlast it have to end.
#[derive(Default)]
pub(crate) struct LateEnds(BTreeMap<FaultKind, Duration>);

impl LateEnds {
    /// Plans the ends of the faults that the `recorded` schedule has begun, but not ended.
    pub(super) fn plan(
        recorded: &Schedule,
        main_phase: &MainPhase,
        config: &ClusterOptions,
        now: Duration,
    ) -> Self {
        if config.compat {
            return Self::default();
        }

        let mut ends = BTreeMap::new();
        let tolerance = config.tolerance();
        for (step, start, end) in windows(recorded.faults()) {
            if !step.is_beginning() || end.is_some() {
                continue;
            }
            let kind = step.kind();

            // A replay of the schedule knows only the unscaled limits. It repeats the end of a scaled fault only if that is recorded.
            let is_scaled = config.variation.time_scale.is_some() && config.schedule.is_none();
            let latest_end =
                |length| if is_scaled { now + AFTER_LAST_OPERATION } else { start.saturating_add(length) };
            let latest = tolerance.max_length(kind).map(latest_end);
            if let Some(due) = main_phase.scheduled_end(kind).or(latest) {
                ends.entry(kind).or_insert(due.max(now));
            }
        }
        Self(ends)
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.0.values().min().copied()
    }

    pub(crate) fn take_due(&mut self, elapsed: Duration) -> Option<FaultKind> {
        let (&kind, _) = self.0.iter().find(|(_, due)| **due <= elapsed)?;
        self.0.remove(&kind);
        Some(kind)
    }
}
