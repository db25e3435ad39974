//! Failures that a search does not count, since the load that it has chosen may be their cause.

use std::io;

use super::Attempt;
use crate::{
    harness::{
        checker::CheckResult,
        record::{Problem, ProblemKind, RunRecord},
        schedule::Schedule,
    },
    timed::{config::RunConfig, control::ControlRuns},
};

pub(super) struct Excuse {
    /// What has failed, for people.
    pub(super) expectation: String,
    /// Whether the search can no longer be valid: no control run has shown that the load is the cause.
    pub(super) is_doubtful: bool,
}

impl Excuse {
    /// Makes a failing run unknown if its `varied` load may explain each of its problems.
    pub(super) fn apply(
        run: &mut RunRecord,
        [given, varied]: [&RunConfig; 2],
        own_load: &Schedule,
        make_run: &dyn Fn(RunConfig) -> Attempt,
    ) -> io::Result<Option<Self>> {
        if run.problems.is_empty() || run.has_wrong_history(false) {
            return Ok(None);
        }

        let mut error = None;
        let rerun = &mut |config| Some(make_run(config).map_err(|it| error = Some(it)).ok()?.0);
        let mut controls = ControlRuns { run, config: given, rerun };

        let is_overloaded = varied.tolerance().exceeds_load(&given.tolerance(), &run.schedule);
        let mut counted = None;
        let mut doubtful = None;

        for (position, Problem { kind, .. }) in run.problems.iter().enumerate() {
            let lacks_load = kind.is_of_test() && controls.lacks_load(kind, own_load);
            let is_explained =
                lacks_load && kind.is_lack_of_progress() || matches!(kind, ProblemKind::Limit(_));

            if !(lacks_load || is_overloaded && kind.is_of_test()) {
                counted.get_or_insert(position);
            } else if !is_explained {
                doubtful.get_or_insert(position);
            }
        }
        error.map_or(Ok(()), Err)?;

        if let Some(counted) = counted {
            run.problems.swap(0, counted);
            return Ok(None);
        }

        let problem = std::mem::take(&mut run.problems).remove(doubtful.unwrap_or(0));
        let advice = if is_overloaded {
            "the run had more operations than the test's own. If that is no excuse, raise `rate` or `time_limit`"
        } else {
            "that also happens in an idle cluster, and the search has varied the load. If that is no excuse, lower `rate`"
        };
        run.check_results
            .insert(0, ("load".to_owned(), CheckResult::failed(format!("{}; but {advice}", problem.text))));

        let name = problem.kind.property().map(|name| format!("\"{name}\""));
        Ok(Some(Self {
            expectation: name.unwrap_or_else(|| "a scenario or a limit".to_owned()),
            is_doubtful: doubtful.is_some(),
        }))
    }
}
