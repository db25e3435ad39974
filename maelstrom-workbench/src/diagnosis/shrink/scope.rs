//! What a smaller run may leave out, so that only the bug makes it fail.

use std::time::Duration;

use maelstrom_check::__private::needs_all_operations;

use crate::{
    base::layout::Layout,
    harness::{
        nemesis::FaultStep,
        record::{ProblemKind, RunRecord},
        schedule::{Schedule, Scheduled, Step},
        tolerance::{Strain, Tolerance},
    },
    timed::config::RunConfig,
};

/// By how much the time of one and the same failure can differ between two runs, as other messages draw other latencies.
const MARGIN: Duration = Duration::from_millis(50);

/// The schedules that may stand for a failing run. A node without its bug passes each of them.
#[derive(Debug)]
pub(crate) struct Scope {
    tolerance: Tolerance,
    layout: Layout,
    original: Schedule,
    strain: Strain,
    /// Properties and scenarios count nodes, and name them.
    pub(super) keeps_nodes: bool,
    /// Whether the failure is that something has not happened, for which an upgrade or a join may be due.
    keeps_changes: bool,
    /// Whether all operations stay, at their times, and the run keeps its length.
    pub(super) keeps_load: bool,
}

impl Scope {
    /// `rerun` makes a control run, if one is needed.
    pub(crate) fn of(
        original: &RunRecord,
        config: &RunConfig,
        rerun: impl FnOnce(RunConfig) -> Option<RunRecord>,
    ) -> Self {
        let mut kinds = original.problems.iter().map(|problem| &problem.kind);
        let is_of_property =
            |kind: &ProblemKind| matches!(kind, ProblemKind::Property(_) | ProblemKind::Liveness(_));
        let lacks_progress = kinds.clone().any(ProblemKind::is_lack_of_progress);

        let at_rest = |end| {
            let empty = Schedule { steps: Vec::new(), end: Some(end), ..original.schedule.clone() };
            rerun(config.replaying(empty)).map(|control| control.problems)
        };

        let keeps_load = match original.problems.first() {
            None => original.check_results.iter().any(|(_, result)| needs_all_operations(result)),
            // What happens in a run with nothing in it needs no operation, and no time.
            Some(_) if lacks_progress => at_rest(Duration::ZERO).is_none_or(|problems| !problems.is_empty()),
            // If an invariant fails sooner without the load, it is the load that upholds it.
            Some(first) if is_of_property(&first.kind) => at_rest(original.schedule.length())
                .is_some_and(|problems| problems.iter().any(|problem| problem.time + MARGIN < first.time)),
            Some(_) => false,
        };

        Self {
            tolerance: config.tolerance(),
            layout: config.layout.clone(),
            original: original.schedule.clone(),
            strain: Strain::of(&original.schedule, &config.layout),
            keeps_nodes: config.scenario || kinds.any(is_of_property),
            keeps_changes: lacks_progress,
            keeps_load,
        }
    }

    pub(crate) fn has(&self, smaller: &Schedule) -> bool {
        let original = &self.original;
        let has_all_nodes = smaller.nodes == original.nodes;

        let has_nodes = has_all_nodes
            || !self.keeps_nodes && self.layout.keeps_each_role(&original.nodes, &smaller.nodes);
        let has_changes = !self.keeps_changes || changes(smaller).eq(changes(original));
        let has_load = !self.keeps_load || has_all_nodes && operations(smaller).eq(operations(original));

        has_nodes
            && has_changes
            && has_load
            && Strain::of(smaller, &self.layout).is_within(&self.tolerance, &self.strain)
    }

    /// Returns the schedule with the length that it has to have.
    pub(super) fn lengthened(&self, smaller: Schedule) -> Schedule {
        let length = self.original.length();
        let is_too_short = self.keeps_load && smaller.length() < length;

        if is_too_short { Schedule { end: Some(length), ..smaller } } else { smaller }
    }
}

fn operations(schedule: &Schedule) -> impl Iterator<Item = &Step> {
    schedule.steps.iter().filter(|step| !step.is_fault())
}

fn changes(schedule: &Schedule) -> impl Iterator<Item = &Scheduled> {
    let actions = schedule.steps.iter().map(|step| &step.action);
    actions.filter(|action| matches!(action, Scheduled::Fault(FaultStep::Node(..))))
}
