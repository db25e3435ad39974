//! Decides which failures of a run count against a solution.
//!
//! No correct solution may fail a further run. So such a run has only the challenge's own faults, and only a wrong result counts.
//! Slowness excuses only what slowness can cause. Such a failure is tried again, with much more time or without the latency, and stands
//! until that has cleared it.

use maelstrom_check::__private::Cause;
use maelstrom_workbench::{
    __private::{DiagnosticKind, rule},
    Run,
    checker::Verdict,
};

use super::definitions::Challenge;
use crate::arguments::Test;

/// A poll that reads each message from a service takes longer than the usual timeout, as soon as messages take any time.
const POLL_TIMEOUT_S: u32 = 60;
/// The client timeout and the recovery time, in seconds, before a simulated run counts as wrong. It suffices
/// for nodes that process all requests one by one.
const EXTENDED_TIMEOUT_S: u32 = 600;
/// The time for the recovery in real time, in which the user waits. It is twice as long as any partition of a challenge.
pub(super) const REAL_TIME_RECOVERY_S: u32 = 45;

/// The name of the checker whose failure alone does not make the results wrong.
const AVAILABILITY: &str = "availability";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Judgement {
    Valid,
    Unknown,
    /// The run ended at a limit of the simulation, which says nothing about its results.
    TooLarge,
    /// The run's results are correct, but some operations did not succeed.
    Unavailable,
    /// The run failed, but the final reads may have come too early.
    MaybeLate,
    /// A node has stopped answering, or has ended at a timeout. It may only have been slow.
    Silent,
    Wrong,
}

impl Judgement {
    pub(super) fn of(run: &Run) -> Self {
        let failed = run.check_results.iter().filter(|(name, result)| rule::has_witness(name, result));
        let failed: Vec<&str> = failed.map(|(name, _)| name.as_str()).collect();
        let has_final_reads = run.history.entries().any(|entry| entry.is_final);

        if has_impossible_result(run) {
            Self::Wrong
        } else if run.has_hit_size_limit() {
            Self::TooLarge
        } else if !run.problems.is_empty() {
            Self::Wrong
        } else if failed.iter().any(|name| *name != AVAILABILITY) {
            if has_final_reads { Self::MaybeLate } else { Self::Wrong }
        } else if has_hanging_node(run) {
            Self::Silent
        } else if !failed.is_empty() {
            Self::Unavailable
        } else if run.verdict() == Verdict::Valid {
            Self::Valid
        } else {
            Self::Unknown
        }
    }

    /// Judges a run of processes. A silent node, or one that has ended at a timeout, is excused only if the machine was busy.
    /// Otherwise the run is wrong, since a repetition would not show a rare deadlock again.
    pub(super) fn in_real_time(run: &Run) -> Self {
        let has_timed_out = !run.problems.is_empty() && run.has_only_problems_of_time();

        match Self::of(run) {
            Self::Wrong if fell_behind(run) && has_timed_out && !has_impossible_result(run) => Self::Silent,
            Self::Silent if !fell_behind(run) => Self::Wrong,
            judgement => judgement,
        }
    }

    pub(super) fn is_failure(self) -> bool {
        matches!(self, Self::Unavailable | Self::MaybeLate | Self::Silent | Self::Wrong)
    }

    /// Whether a busy machine can explain that this run has this judgement.
    pub(super) fn is_explained_by_load(self, run: &Run) -> bool {
        match self {
            Self::Wrong => false,
            Self::MaybeLate => fell_behind_near_final_reads(run),
            _ => fell_behind(run),
        }
    }

    /// Returns the test that has to decide, if a slow and correct solution could get this judgement in a further run.
    pub(super) fn second_chance(self, challenge: &Challenge, passed: &Test) -> Option<Test> {
        match self {
            // fly.io demands availability only without latency.
            Self::Unavailable => Some(passed.clone()),
            Self::MaybeLate | Self::Silent | Self::Unknown => {
                Some(with_extended_timeouts(with_latency(challenge, passed)))
            }
            Self::Valid | Self::TooLarge | Self::Wrong => None,
        }
    }
}

/// What the repetitions of a doubtful run have shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SecondChance {
    Cleared,
    /// The repetition at this position has failed in a way that a busy machine can't explain.
    Failed(usize),
    Undecided,
}

impl SecondChance {
    pub(super) fn of(first: Judgement, repetitions: &[(Judgement, &Run)]) -> Self {
        let is_real_failure = |(judgement, run): &(Judgement, &Run)| match judgement {
            // Only then was it repeated without latency.
            Judgement::Unavailable => first == Judgement::Unavailable && !fell_behind(run),
            _ => judgement.is_failure() && !judgement.is_explained_by_load(run),
        };
        let judgements = || repetitions.iter().map(|(judgement, _)| *judgement);

        if let Some(position) = repetitions.iter().position(is_real_failure) {
            Self::Failed(position)
        } else if judgements().any(|it| it == Judgement::Valid) && !judgements().any(Judgement::is_failure) {
            Self::Cleared
        } else {
            Self::Undecided
        }
    }
}

pub(super) fn has_impossible_result(run: &Run) -> bool {
    run.check_results.iter().any(|(_, result)| Cause::Impossible.explains(result))
}

fn has_hanging_node(run: &Run) -> bool {
    run.check_results.iter().any(|(_, result)| Cause::NoReply.explains(result))
}

pub(super) fn fell_behind(run: &Run) -> bool {
    run.warning(DiagnosticKind::FellBehind).is_some()
}

/// Whether a busy machine can explain that the final reads of a run lack a value.
pub(super) fn fell_behind_near_final_reads(run: &Run) -> bool {
    fell_behind(run) && run.lateness.is_near_final_reads
}

/// Returns the test of a further run.
pub(super) fn with_latency(challenge: &Challenge, test: &Test) -> Test {
    let mut test = test.clone();
    test.options.latency = challenge.further_latency_ms.to_string();
    "exponential".clone_into(&mut test.options.latency_dist);

    allow_for_slow_polls(&mut test);
    test
}

/// Lengthens the client timeout for the workload `kafka`. With another workload, a slow node would then get too few operations for
/// a verdict.
pub(super) fn allow_for_slow_polls(test: &mut Test) {
    if test.options.checks.workload == "kafka" {
        test.options.client_timeout = Some(POLL_TIMEOUT_S.to_string());
    }
}

pub(super) fn with_extended_timeouts(mut test: Test) -> Test {
    if test.simulate {
        test.options.client_timeout = Some(EXTENDED_TIMEOUT_S.to_string());
        test.options.recovery_time = Some(EXTENDED_TIMEOUT_S.to_string());
    } else {
        allow_for_slow_polls(&mut test);
        test.options.recovery_time = Some(REAL_TIME_RECOVERY_S.to_string());
    }
    test
}

#[cfg(test)]
mod tests;
