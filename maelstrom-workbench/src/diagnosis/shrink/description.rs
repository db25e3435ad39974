//! The text that describes a shrunk run.

use std::time::Duration;

use crate::{
    base::history::History,
    harness::{
        record::{Reason, Run, StoryExtent},
        schedule::Schedule,
    },
    report::findings::{Reduction, Size},
};

impl Size {
    pub(crate) fn of(run: &Run) -> Self {
        let schedule = &run.schedule;
        let invocations = run.history.outline().invocations();

        Self {
            nodes: schedule.nodes.len(),
            clients: schedule.concurrency,
            operations: invocations
                .filter(|(invocation, _)| invocation.index >= run.setup_end.entries)
                .count(),
            faults: super::smaller_schedules::faults(schedule).len() + schedule.final_jumps.len(),
        }
    }
}

/// Describes a smaller run: a heading, and a line for each fault, operation and reason why it is not valid.
pub fn describe(reduction: Reduction, schedule: &Schedule, history: &History, reasons: &[Reason]) -> String {
    let run = Run::unjudged(history.clone(), schedule.clone(), Duration::ZERO);
    describe_run(reduction, &run, reasons)
}

/// Like [`describe`], with all that the run has recorded.
pub fn describe_run(reduction: Reduction, run: &Run, reasons: &[Reason]) -> String {
    format!("{reduction}\n  {}", run.story(StoryExtent::Shrunk, reasons).join("\n  "))
}
