//! A smaller run in words.

use crate::{
    harness::record::{Reason, RunRecord, Telling},
    report::findings::{Reduction, Size},
};

impl Size {
    pub(crate) fn of(run: &RunRecord) -> Self {
        let schedule = &run.schedule;
        Self {
            nodes: schedule.nodes.len(),
            clients: schedule.concurrency,
            operations: run.history.outline().invocations().count(),
            faults: super::smaller_schedules::faults(schedule).len() + schedule.final_jumps.len(),
        }
    }
}

/// Describes a smaller run: a heading, and its story.
pub fn describe(reduction: Reduction, run: &RunRecord, reasons: &[Reason]) -> String {
    format!("{reduction}\n  {}", run.story(Telling::Shrunk, reasons).join("\n  "))
}
