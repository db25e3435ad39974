//! Short runs: they last at most some seconds, follow each run of a search, and do not count as its runs.

use std::{io, sync::Arc};

use super::{Attempt, is_wrong};
use crate::{
    base::random::hash,
    harness::{
        checker::CheckResult,
        record::{Diagnostic, DiagnosticKind, Run},
        schedule::Schedule,
    },
    timed::{
        config::ClusterOptions,
        control::with_faults_ended,
        strategy::{Named, OVERTAKING, STRAGGLERS, TIME_SCALES, Test},
    },
};

/// The costs, in steps, of setting up and judging a run, and of delaying one message.
const STEPS_OF_SET_UP: u64 = 100;
const STEPS_OF_LATE_MESSAGE: u64 = 2;

/// The step budget of the short runs with late messages, as a percentage of the steps of the ordinary run before them.
const LATE_MESSAGES_PERCENT: u64 = 100;
const LATE_MESSAGES_PERCENT_WHEN_EXPLORING: u64 = 300;
const TIME_SCALES_PERCENT: u64 = 40;

/// When exploring, a run counts as at least this many steps. A search of a tiny protocol then takes several times as long.
const MIN_STEPS_WHEN_EXPLORING: u64 = 1_000;

/// A strategy of short runs, with its share of a search.
#[derive(Clone, Copy)]
pub(super) struct Share {
    pub(super) strategy: &'static Named,
    percent: u64,
    min_cost: u64,
}

impl Share {
    /// Returns the shares of the strategies that suit a test.
    pub(super) fn all(test: &Test, is_exploring: bool) -> Vec<Self> {
        let suits = |strategy: &&Named| (strategy.lack)(test).is_none();

        // Unless the test may add overtaking, `STRAGGLERS` and `OVERTAKING` differ only in their clients, so
        // the second replaces the first.
        let has_overtaking = is_exploring && suits(&OVERTAKING);
        let has_stragglers = suits(&STRAGGLERS) && (!has_overtaking || test.may_add_overtaking());
        let late: Vec<_> = has_stragglers
            .then_some(STRAGGLERS)
            .into_iter()
            .chain(has_overtaking.then_some(OVERTAKING))
            .collect();

        let (percent, min_cost) = if is_exploring {
            (LATE_MESSAGES_PERCENT_WHEN_EXPLORING, MIN_STEPS_WHEN_EXPLORING)
        } else {
            (LATE_MESSAGES_PERCENT, 0)
        };
        let of_late =
            late.iter().map(|strategy| Self { strategy, percent: percent / late.len() as u64, min_cost });
        let of_time_scales = Self { strategy: TIME_SCALES, percent: TIME_SCALES_PERCENT, min_cost };

        of_late.chain(suits(&TIME_SCALES).then_some(of_time_scales)).collect()
    }

    /// Returns the step budget that this strategy gets after an ordinary run of this cost.
    pub(super) fn steps_after(self, cost: u64) -> u64 {
        cost.max(self.min_cost).saturating_mul(self.percent) / 100
    }
}

/// The budget for the short runs that follow one ordinary run. It is counted in steps, so that each machine makes the same runs.
pub(super) struct Allowance {
    steps: u64,
    spent: u64,
    last_cost: u64,
}

impl Allowance {
    pub(super) fn new(steps: u64) -> Self {
        Self { steps, spent: 0, last_cost: 0 }
    }

    /// Whether at least half of another run fits. So the runs use up their allowance on average.
    pub(super) fn has_room(&self) -> bool {
        self.steps > self.spent + self.last_cost / 2
    }

    pub(super) fn spend(&mut self, cost: u64) {
        self.spent += cost;
        self.last_cost = cost;
    }

    /// Returns how many ordinary runs it takes to earn the steps that were spent. That is more than one if a short run needed
    /// long control runs.
    pub(super) fn runs_to_pay(&self) -> u64 {
        ((self.spent + self.steps / 2) / self.steps.max(1)).max(1)
    }
}

/// Returns the work that a run has taken, in steps.
pub(super) fn cost_of(run: &Run) -> u64 {
    STEPS_OF_SET_UP + run.steps + STEPS_OF_LATE_MESSAGE * run.faults.messages.len() as u64
}

/// Returns the seed of a short run that follows the run with this number. The very first has the seed of the search, as with each strategy.
pub(super) fn seed_of(first_seed: u64, number: u64, index: u64) -> u64 {
    if (number, index) == (0, 0) {
        return first_seed;
    }

    // A user has to type it, and a JSON reader has to keep it exact.
    hash(format!("{first_seed} {number} {index}").as_bytes()) % 1_000_000_000
}

/// Changes the verdict of a failing short run to unknown, unless it also fails when it is padded to the test's whole time limit,
/// either after its steps or before them. A cluster may need time to start, but gets no more time to recover than the test gives.
/// Returns whether the run is discounted.
pub(super) fn discount_if_too_short(
    run: &mut Run,
    short: &mut ClusterOptions,
    given: &ClusterOptions,
    make_run: &dyn Fn(ClusterOptions) -> Attempt,
) -> io::Result<bool> {
    if short.time_limit >= given.time_limit
        || !is_wrong(run, false)
        || has_open_fault(run)
        || has_final_problem(run)
    {
        return Ok(false);
    }

    let played = Schedule { end: Some(run.main_phase), ..run.schedule.clone() };
    let behind = Schedule { end: Some(given.time_limit), ..with_faults_ended(&played) };
    let mut in_front = Schedule { end: Some(given.time_limit), ..played };
    for step in &mut in_front.steps {
        step.time += given.time_limit.saturating_sub(run.main_phase);
    }

    for schedule in [behind, in_front] {
        let whole = make_run(replay_of(run, &schedule, short))?.0;

        // A crash hides whether the run would have recovered, and is a bug too.
        if has_final_problem(&whole) {
            return Ok(false);
        }

        // Nodes that are slow to begin ignore the same requests again. Only later requests would tell.
        let recurs = |problem: &Diagnostic| {
            problem.kind != DiagnosticKind::Silence && whole.has_problem(&problem.kind)
        };

        if run.problems.iter().any(recurs) || run.has_wrong_history(false) && whole.has_wrong_history(false) {
            run.problems.retain(recurs);
            if run.problems.iter().any(|problem| problem.kind.is_lack_of_progress()) {
                short.variation.shrinks_from = Some(Arc::new(schedule));
            }
            return Ok(false);
        }
    }

    run.problems.clear();
    let text = "the run fails, but not in this way with the test's whole `time_limit`".to_owned();
    run.check_results = vec![("time".to_owned(), CheckResult::failed(text))];
    Ok(true)
}

/// Returns the options for a replay of `schedule` that checks only the properties that have failed in `run`. An invariant that
/// requests uphold would otherwise end the replay while the cluster idles.
fn replay_of(run: &Run, schedule: &Schedule, short: &ClusterOptions) -> ClusterOptions {
    let failed = run.problems.iter().filter_map(|problem| problem.kind.property());
    let mut config = short.replaying(schedule.clone()).with_journal(false);

    config.time_limit = schedule.length();
    config.experiment.only_properties = Some(failed.map(str::to_owned).collect());
    config
}

/// Whether the run has a problem that more time can't undo, such as a crash or a breach of the protocol.
fn has_final_problem(run: &Run) -> bool {
    run.problems.iter().any(|problem| !problem.kind.is_of_test() && problem.kind != DiagnosticKind::Silence)
}

/// Whether a problem has ended the run while a fault lasted.
fn has_open_fault(run: &Run) -> bool {
    let mut windows = run.fault_windows().into_iter().flat_map(|fault| fault.windows);
    !run.problems.is_empty() && windows.any(|(_, end)| end.is_none())
}
