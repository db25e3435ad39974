//! *Discounted* failures, which a search does not count, since the load that it has chosen may be their
//! cause.
//!
//! "A seat is sold" can hold only if clients buy seats, while "all nodes agree" needs no client. Users could mark the first kind of
//! property, but a forgotten mark would fail a correct node. So a failed property is rerun with other loads. If it also fails in an idle
//! cluster, but holds once the test's own load is added, it only lacked load.

use std::{io, sync::Arc};

use super::{Attempt, thinning::thin_out};
use crate::{
    harness::{
        checker::CheckResult,
        record::{Diagnostic, DiagnosticKind, Run, Severity},
        schedule::Schedule,
    },
    timed::{config::ClusterOptions, control::ControlRuns},
};

pub(super) struct DiscountedFailure {
    /// A description of what has failed, for the user.
    pub(super) expectation: String,
    /// Whether the failure keeps the search from being valid, because no control run has shown that the load is the cause.
    pub(super) is_doubtful: bool,
}

/// The cause of a problem in a run with a varied load. If a run has several problems, the one with the earliest variant counts.
enum FailureCause {
    /// The nodes are the cause, so the search reports the failure. An overloaded run comes with the part of its schedule that
    /// fails too.
    Nodes(Option<Schedule>),
    /// The cause is unknown. The search goes on, but can't be valid any more.
    Unknown(LoadChange),
    /// The load is the cause. The search goes on, and only warns.
    Load(LoadChange),
}

/// How a run's load differs from the test's.
#[derive(Clone, Copy)]
enum LoadChange {
    TooLittle,
    TooMuch,
}

impl DiscountedFailure {
    /// Creates the discounted failure of a [short run](super::short_runs) that passes with more time.
    pub(super) fn of_short_run() -> Self {
        Self { expectation: "a final check".to_owned(), is_doubtful: false }
    }

    /// Makes a failing run unknown if its `varied` load may explain each of its problems. If an overloaded run is the fault of the
    /// nodes after all, `varied` gets the smaller schedule that shows it.
    pub(super) fn apply(
        run: &mut Run,
        given: &ClusterOptions,
        varied: &mut ClusterOptions,
        own_load: &Schedule,
        make_run: &dyn Fn(ClusterOptions) -> Attempt,
    ) -> io::Result<Option<Self>> {
        if run.problems.is_empty() || run.has_wrong_history(false) {
            return Ok(None);
        }

        let mut error = None;
        let rerun = &mut |config| Some(make_run(config).map_err(|it| error = Some(it)).ok()?.0);
        let mut controls = ControlRuns::new(run, given, rerun);

        let causes = run
            .problems
            .iter()
            .map(|Diagnostic { kind, .. }| find_cause(kind, &mut controls, varied, own_load));
        let most_serious = causes.enumerate().min_by_key(|(_, cause)| cause.rank());
        error.map_or(Ok(()), Err)?;

        let Some((position, cause)) = most_serious else { return Ok(None) };
        run.problems.swap(0, position);

        Ok(match cause {
            FailureCause::Nodes(None) => None,
            FailureCause::Nodes(Some(thinned)) => {
                // The other problems may be due to the overload.
                run.problems.truncate(1);
                varied.variation.shrinks_from = Some(Arc::new(thinned));
                None
            }
            FailureCause::Unknown(change) => {
                Some(Self { expectation: make_unknown(run, change), is_doubtful: true })
            }
            FailureCause::Load(change) => {
                Some(Self { expectation: make_unknown(run, change), is_doubtful: false })
            }
        })
    }
}

impl FailureCause {
    fn rank(&self) -> u8 {
        match self {
            Self::Nodes(_) => 0,
            Self::Unknown(_) => 1,
            Self::Load(_) => 2,
        }
    }
}

/// Determines the cause of a problem. It names the load only with evidence, since the search can then still
/// pass.
fn find_cause(
    kind: &DiagnosticKind,
    controls: &mut ControlRuns<'_>,
    varied: &ClusterOptions,
    own_load: &Schedule,
) -> FailureCause {
    // A crash or a protocol violation counts under any load. Only the test's own expectations are written for
    // its load.
    if !kind.is_of_test() {
        return FailureCause::Nodes(None);
    }

    let schedule = &controls.run.schedule;
    let is_limit = matches!(kind, DiagnosticKind::Limit(_));
    if controls.lacks_load(kind, schedule, own_load) {
        return if is_limit || kind.is_lack_of_progress() {
            // Correct nodes may wait, or keep trying, for operations that never come.
            FailureCause::Load(LoadChange::TooLittle)
        } else {
            // Requests may rightly uphold an invariant, as they renew a lease, or they may only hide a bug.
            FailureCause::Unknown(LoadChange::TooLittle)
        };
    }

    let limit = controls.config.tolerance().load;
    let load = varied.tolerance().load;

    // Limits are sums over a run, so more operations explain them. A run that reaches one is too slow to thin out.
    if is_limit && limit.is_outnumbered(load, schedule) {
        return FailureCause::Load(LoadChange::TooMuch);
    }
    // The test could have made as many operations, or this very load.
    if is_limit || !limit.is_exceeded(load, schedule) {
        return FailureCause::Nodes(None);
    }

    match thin_out(schedule, limit, &mut |fewer| controls.still_fails(kind, fewer, own_load)) {
        // A load within the test's own fails too.
        Some(thinned) => FailureCause::Nodes(Some(thinned)),
        // The nodes catch up if they get the time.
        None if controls.is_backlog(kind) => FailureCause::Load(LoadChange::TooMuch),
        // Thinning may have lost a race that a smaller load can have too.
        None => FailureCause::Unknown(LoadChange::TooMuch),
    }
}

/// Turns the first problem of a run into the reason why it is unknown. Returns what has failed.
fn make_unknown(run: &mut Run, change: LoadChange) -> String {
    let advice = match change {
        LoadChange::TooMuch => {
            "that took more operations or a higher rate than the test's own. If the nodes have to handle that load, raise the test's rate"
        }
        LoadChange::TooLittle => {
            "that also happens in an idle cluster, and the search has varied the load. If the nodes have to pass with less load, lower the test's rate"
        }
    };

    let problem = std::mem::take(&mut run.problems).remove(0);
    let (headline, details) = problem.headline_and_details();
    run.check_results
        .insert(0, ("load".to_owned(), CheckResult::failed(format!("{headline}; but {advice}{details}"))));

    let expectation = problem
        .kind
        .property()
        .map_or_else(|| "a scenario or a limit".to_owned(), |name| format!("\"{name}\""));
    run.warn([problem.with_severity(Severity::Note)]);
    expectation
}
