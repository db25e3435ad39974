//! Control runs, which determine whether a failure is caused by the load of a run rather than by its nodes.
//!
//! Properties and scenarios are written for the test's own load. A search varies that load, and shrinking takes it away. Then "a
//! seat is sold" fails without any bug, and so does an invariant that requests uphold, as they renew a lease. With too much
//! load, "all jobs are done" fails for a correct worker.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::config::ClusterOptions;
use crate::harness::{
    nemesis::{Fault, NodeChange},
    record::{Diagnostic, DiagnosticKind, Run},
    schedule::{Schedule, Scheduled, Step},
};

/// The tolerance for the time of the same failure in two runs, which differs because other messages draw other latencies.
const MARGIN: Duration = Duration::from_millis(50);

/// The control runs of one failing run. Each looks for one problem alone, so that the result for one property
/// does not discount the failure of another.
pub(crate) struct ControlRuns<'r> {
    pub(crate) run: &'r Run,
    pub(crate) config: &'r ClusterOptions,
    /// Makes a control run with these options, or returns `None` if no run can be made.
    rerun: &'r mut dyn FnMut(ClusterOptions) -> Option<Run>,
    /// The cached times at which control runs without a load have failed, by the kind of problem and the end of their schedule.
    idle_failures: BTreeMap<(DiagnosticKind, Duration), Option<Duration>>,
}

impl<'r> ControlRuns<'r> {
    pub(crate) fn new(
        run: &'r Run,
        config: &'r ClusterOptions,
        rerun: &'r mut dyn FnMut(ClusterOptions) -> Option<Run>,
    ) -> Self {
        Self { run, config, rerun, idle_failures: BTreeMap::new() }
    }

    /// Whether correct nodes may have this problem if they get fewer operations than in the run.
    pub(crate) fn needs_load(&mut self, problem: &Diagnostic) -> bool {
        let kind = &problem.kind;
        if !kind.is_lack_of_progress() && !matches!(kind, DiagnosticKind::Property(_)) {
            return false;
        }
        let Some(idle_failure) = self.run_idle(kind, &self.run.schedule) else { return false };

        // A timer may break an invariant with or without a load. Then the load has not put the failure off.
        kind.is_lack_of_progress()
            || idle_failure + MARGIN < problem.time
            || self.run_load_only(kind, &self.run.schedule).is_none()
    }

    /// Whether a `varied` schedule may have this problem only because it lacks the load of the test, which is `own_load`.
    pub(crate) fn lacks_load(
        &mut self,
        kind: &DiagnosticKind,
        varied: &Schedule,
        own_load: &Schedule,
    ) -> bool {
        let own_load = Schedule { end: Some(self.config.time_limit), ..without_faults(own_load) };
        if own_load.steps.is_empty() || self.run_idle(kind, varied).is_none() {
            return false;
        }
        // More load can't undo a violation, and a scenario decides when its run ends.
        if !kind.is_lack_of_progress() || self.config.scenario {
            return self.run_load_only(kind, varied).is_some();
        }

        // Nodes that are stuck fail although the whole load follows. Nodes that lose their progress fail although it came first.
        self.run_in_turn(kind, varied, &own_load).is_none()
            && self.run_in_turn(kind, &own_load, varied).is_none()
    }

    /// Whether the problem is gone if the nodes get as much time as the test's own rate would have given them.
    pub(crate) fn is_backlog(&mut self, kind: &DiagnosticKind) -> bool {
        let varied = &self.run.schedule;
        let rest =
            Schedule { end: Some(self.config.tolerance().load.time_for(varied)), ..Schedule::default() };

        matches!(kind, DiagnosticKind::Liveness(_) | DiagnosticKind::Traffic)
            && self.run_in_turn(kind, varied, &rest).is_none()
    }

    /// Whether a schedule with fewer operations has the problem too, and not just because it lacks them.
    pub(crate) fn still_fails(
        &mut self,
        kind: &DiagnosticKind,
        fewer: &Schedule,
        own_load: &Schedule,
    ) -> bool {
        self.time_of_failure(kind, fewer.clone()).is_some() && !self.lacks_load(kind, fewer, own_load)
    }

    fn run_idle(&mut self, kind: &DiagnosticKind, failing: &Schedule) -> Option<Duration> {
        // Progress that needs no load needs no main phase either.
        let end = if kind.is_lack_of_progress() { Duration::ZERO } else { failing.length() + MARGIN };

        let key = (kind.clone(), end);
        if let Some(known) = self.idle_failures.get(&key) {
            return *known;
        }

        let failure = self.time_of_failure(kind, Schedule { end: Some(end), ..Schedule::default() });
        self.idle_failures.insert(key, failure);
        failure
    }

    fn run_load_only(&mut self, kind: &DiagnosticKind, failing: &Schedule) -> Option<Duration> {
        self.time_of_failure(kind, without_faults(failing))
    }

    /// Runs two schedules one after the other, with a recovery between them. Returns when the problem of this kind occurred, if
    /// it did.
    fn run_in_turn(
        &mut self,
        kind: &DiagnosticKind,
        first: &Schedule,
        second: &Schedule,
    ) -> Option<Duration> {
        let mut steps = with_faults_ended(first).steps;
        let start = first.length() + self.config.time_to_recover();
        steps.extend(second.steps.iter().map(|step| Step { time: start + step.time, ..step.clone() }));

        let end = Some(start + second.length());
        self.time_of_failure(kind, Schedule { steps, end, ..self.run.schedule.clone() })
    }

    /// Replays a schedule in the cluster of the failing run. Returns when the problem of this kind occurred, if it did.
    fn time_of_failure(&mut self, kind: &DiagnosticKind, schedule: Schedule) -> Option<Duration> {
        let Schedule { seed, concurrency, ref nodes, .. } = self.run.schedule;
        // A property may wait for the final jumps, as it waits for the recovery.
        let final_jumps = self.run.schedule.final_jumps.clone();
        let schedule = Schedule { seed, concurrency, nodes: nodes.clone(), final_jumps, ..schedule };
        let time_limit = self.config.time_limit.max(schedule.length());

        let mut config =
            ClusterOptions { time_limit, seed, ..self.config.replaying(schedule).with_journal(false) };
        config.experiment.only_properties = Some(kind.property().map(str::to_owned).into_iter().collect());
        config.experiment.quick_checks = true;
        config.experiment.is_unexplained = true;
        // A control run has up to two loads and two recoveries.
        config.limits.messages = config.limits.messages.saturating_mul(3);

        let control = (self.rerun)(config)?;
        control.problems.iter().find(|problem| problem.kind == *kind).map(|problem| problem.time)
    }
}

/// Ends all faults at the end of a schedule, so that they don't last any longer if something follows.
pub(super) fn with_faults_ended(schedule: &Schedule) -> Schedule {
    let begun = schedule.faults().filter(|(_, step)| step.is_beginning());
    let mut ended = schedule.clone();

    for fault in begun.map(|(_, step)| step.kind()).collect::<BTreeSet<_>>() {
        ended.steps.push(Step { time: schedule.length(), action: Scheduled::Fault(Fault::End(fault)) });
    }
    ended
}

/// Returns the schedule without its faults. Upgrades, downgrades, joins and leaves stay, since a property may wait for them as it
/// waits for operations.
fn without_faults(schedule: &Schedule) -> Schedule {
    let load = schedule.steps.iter().filter(|step| match step.action {
        Scheduled::Fault(Fault::Node(change, _)) => change != NodeChange::DiskLoss,
        _ => !step.is_fault(),
    });
    Schedule { steps: load.cloned().collect(), end: Some(schedule.length() + MARGIN), ..Schedule::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_idle_run_is_made_once_for_each_problem() {
        let run = Run::new(Schedule::default());
        let config = ClusterOptions::new(["n0"]);

        let mut reruns = 0;
        let rerun = &mut |_| {
            reruns += 1;
            Some(run.clone())
        };

        let mut controls = ControlRuns::new(&run, &config, rerun);
        for name in ["sold", "done", "sold"] {
            controls.run_idle(&DiagnosticKind::Liveness(name.into()), &run.schedule);
        }
        assert_eq!(reruns, 2);
    }
}
