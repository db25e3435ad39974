//! Restricts what shrinking may remove, so that a smaller run fails only because of the original bug.

use std::time::Duration;

use maelstrom_check::__private::needs_all_operations;

use maelstrom_check::__private::Cause;

use crate::{
    base::layout::Layout,
    harness::{
        nemesis::Fault,
        record::{DiagnosticKind, Run},
        schedule::{Schedule, Scheduled, Step},
        tolerance::{FaultIntensity, Tolerance},
    },
    timed::{config::ClusterOptions, control::ControlRuns},
};

/// The constraints on the schedules that shrinking may try. No schedule may be harder on the nodes than the test allows, or lack
/// the load that a property needs.
#[derive(Debug)]
pub(crate) struct Scope {
    tolerance: Tolerance,
    layout: Layout,
    original: Schedule,
    intensity: FaultIntensity,
    /// Whether all nodes have to stay, as when properties, scenarios or setups may count nodes or name them.
    pub(super) keeps_nodes: bool,
    /// Whether upgrades, joins and final jumps of time have to stay. They do if the failure is a lack of progress, which may
    /// depend on them.
    keeps_changes: bool,
    /// Whether all operations stay, at their times, and the run keeps its length.
    pub(super) keeps_load: bool,
}

impl Scope {
    /// Determines the scope for a failing run. `rerun` makes a control run, if one is needed.
    pub(crate) fn from_control_runs(
        original: &Run,
        config: &ClusterOptions,
        mut rerun: impl FnMut(ClusterOptions) -> Option<Run>,
    ) -> Self {
        let mut kinds = original.problems.iter().map(|problem| &problem.kind);
        let is_of_property =
            |kind: &DiagnosticKind| matches!(kind, DiagnosticKind::Property(_) | DiagnosticKind::Liveness(_));
        let lacks_progress = kinds.clone().any(DiagnosticKind::is_lack_of_progress);

        let mut controls = ControlRuns::new(original, config, &mut rerun);
        let keeps_load = match &original.problems[..] {
            [] => original.check_results.iter().any(|(_, result)| needs_all_operations(result)),
            problems => problems.iter().any(|problem| controls.needs_load(problem)),
        };

        Self {
            tolerance: config.tolerance(),
            layout: config.layout.clone(),
            original: original.schedule.clone(),
            intensity: FaultIntensity::of(&as_played(&original.schedule, original), &config.layout),
            keeps_nodes: config.has_scripts()
                || original.check_results.iter().any(|(_, it)| Cause::NoReply.explains(it))
                || kinds.any(is_of_property),
            keeps_changes: lacks_progress,
            keeps_load,
        }
    }

    /// Sets the length that a smaller run has to keep if it keeps the load, in place of the original run's length.
    pub(super) fn lengthen_original(&mut self, length: Duration) {
        self.original.end = Some(length);
    }

    /// Returns the scope for another run of the same test, which fails in the same way.
    pub(super) fn of_other_run(&self, run: &Run) -> Self {
        Self {
            tolerance: self.tolerance.clone(),
            layout: self.layout.clone(),
            original: run.schedule.clone(),
            intensity: FaultIntensity::of(&as_played(&run.schedule, run), &self.layout),
            ..*self
        }
    }

    pub(crate) fn has(&self, smaller: &Schedule) -> bool {
        let original = &self.original;
        let has_all_nodes = smaller.nodes == original.nodes;

        let has_nodes = has_all_nodes
            || !self.keeps_nodes && self.layout.keeps_each_role(&original.nodes, &smaller.nodes);
        let has_changes = !self.keeps_changes
            || changes(smaller).eq(changes(original)) && smaller.final_jumps == original.final_jumps;
        let has_load = !self.keeps_load || has_all_nodes && operations(smaller).eq(operations(original));

        has_nodes
            && has_changes
            && has_load
            && FaultIntensity::of(smaller, &self.layout).is_within(&self.tolerance, &self.intensity)
    }

    /// Whether a schedule is still within the scope, given how its `run` went. A fault without an end has lasted as long as the
    /// main phase.
    pub(super) fn has_as_played(&self, smaller: &Schedule, run: &Run) -> bool {
        self.has(&as_played(smaller, run))
    }

    /// Returns the schedule, extended if necessary to the length that the load or its late messages require.
    pub(super) fn lengthened(&self, smaller: Schedule) -> Schedule {
        let of_load = self.keeps_load.then(|| self.original.length());
        // A late message must not take the time of the recovery.
        let of_messages = last_late_arrival(&smaller).filter(|_| last_late_arrival(&self.original).is_some());

        match of_load.max(of_messages) {
            Some(length) if smaller.length() < length => Schedule { end: Some(length), ..smaller },
            _ => smaller,
        }
    }
}

fn last_late_arrival(schedule: &Schedule) -> Option<Duration> {
    schedule.steps.iter().filter_map(|step| Some(step.time + step.message_fault()?.fate.latency()?)).max()
}

fn as_played(schedule: &Schedule, run: &Run) -> Schedule {
    Schedule { end: schedule.end.max(Some(run.main_phase)), ..schedule.clone() }
}

fn operations(schedule: &Schedule) -> impl Iterator<Item = &Step> {
    schedule.steps.iter().filter(|step| !step.is_fault())
}

fn changes(schedule: &Schedule) -> impl Iterator<Item = &Scheduled> {
    let actions = schedule.steps.iter().map(|step| &step.action);
    actions.filter(|action| matches!(action, Scheduled::Fault(Fault::Node(..))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::nemesis::{Fault, Nemesis};

    const fn ms(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// A run whose only step is a pause without an end.
    fn paused(since: Duration, main_phase: Duration) -> Run {
        let action = Scheduled::Fault(Fault::Pause { nodes: vec![0] });
        let steps = vec![Step { time: since, action }];
        let schedule = Schedule { nodes: vec!["n0".to_owned()], steps, ..Schedule::default() };

        Run { main_phase, ..Run::new(schedule) }
    }

    #[test]
    fn a_scenario_may_not_stretch_a_fault_that_was_moved_forward() {
        let config = ClusterOptions {
            nemeses: vec![Nemesis::pauses().interval(ms(200))],
            ..ClusterOptions::new(["n0"])
        };
        let scope = Scope::from_control_runs(&paused(ms(600), ms(700)), &config, |_| None);
        let has = |run: Run| scope.has_as_played(&run.schedule, &run);

        assert!(has(paused(ms(300), ms(700))));
        assert!(!has(paused(ms(299), ms(700))));
    }
}
