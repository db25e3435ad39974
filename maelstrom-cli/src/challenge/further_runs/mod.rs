//! Repeats a challenge's test with further seeds and a little latency, since one run passes many wrong solutions.

mod real_time;
mod simulated;

use std::io;

use maelstrom_workbench::{__private::DiagnosticKind, Run, Severity, process};

pub(super) use self::simulated::is_correct_with_extended_timeouts;
use super::{definitions::Challenge, first_reason, judgement::Judgement};
use crate::{
    arguments::{Plan, Test},
    test::{self, Outcome, Transcribed, real_time::Draft},
};

/// The numbers of runs with each result.
#[derive(Default)]
pub(super) struct FurtherRuns {
    pub(super) planned: u64,
    pub(super) valid: u64,
    pub(super) unknown: u64,
    /// Why those runs have no verdict: the kind of each cause, and its text.
    causes: Vec<(DiagnosticKind, String)>,
    /// The run to store, among those that had no verdict at first. A run in which a node was silent is preferred.
    pub(super) doubtful: Option<(Judgement, FailingRun)>,
    /// The runs that had no verdict at first, and were correct with more time.
    pub(super) repeated: u64,
    /// The runs that failed at first, but not with more time to recover.
    pub(super) late: u64,
    /// The runs that lacked availability at first, but not without latency.
    pub(super) unavailable: u64,
    /// The failure with the lowest number.
    pub(super) failure: Option<FailingRun>,
    /// The failures that their second chance has neither cleared nor confirmed.
    pub(super) undecided: Vec<FailingRun>,
    /// How many of the runs that gave a second chance fell behind.
    pub(super) behind: usize,
    /// Why not all runs were made.
    pub(super) limit: Option<String>,
    pub(super) signal: Option<i32>,
}

pub(super) struct FailingRun {
    /// The first further run is number 1.
    pub(super) number: u64,
    pub(super) plan: Plan,
    pub(super) evidence: Evidence,
}

pub(super) enum Evidence {
    Simulated(Box<Transcribed>),
    RealTime(Box<(Draft, process::Outcome)>),
}

impl FurtherRuns {
    /// Returns how many runs follow a run that has passed.
    pub(super) fn number(challenge: &Challenge, passed: &Plan, run: &Run) -> u64 {
        if passed.test.simulate { challenge.further_runs } else { real_time::number(run) }
    }

    /// Makes runs side by side, with the seeds after the seed of a run that has passed.
    pub(super) fn make(challenge: &Challenge, passed: &Plan, run: &Run) -> io::Result<Self> {
        let planned = Self::number(challenge, passed, run);

        let results = if passed.test.simulate {
            simulated::make(challenge, passed, planned)?
        } else {
            real_time::make(challenge, passed, planned, run.history_start)?
        };
        Ok(Self { planned, ..results })
    }

    /// Returns why most of the runs without a verdict have none.
    pub(super) fn commonest_cause(&self) -> Option<&str> {
        let count = |kind: &DiagnosticKind| self.causes.iter().filter(|(other, _)| other == kind).count();

        self.causes.iter().max_by_key(|(kind, _)| count(kind)).map(|(_, text)| text.as_str())
    }

    fn add_unknown(&mut self, run: &Run) {
        self.unknown += 1;
        self.causes.extend(
            run.diagnostics()
                .next()
                .filter(|it| it.severity >= Severity::Unknown)
                .map(|it| (it.kind, first_reason(run))),
        );
    }

    /// Counts a run that first had the judgement `first`, and has not failed in its repetition.
    fn note_second_chance(&mut self, first: Judgement) {
        self.late += u64::from(first == Judgement::MaybeLate);
        self.repeated += u64::from(matches!(first, Judgement::Silent | Judgement::Unknown));
        self.unavailable += u64::from(first == Judgement::Unavailable);
    }

    /// Keeps a run without a verdict, since it may show a rare deadlock.
    fn keep(&mut self, judgement: Judgement, run: FailingRun) {
        let rank = |judgement, run: &FailingRun| (judgement != Judgement::Silent, run.number);
        let is_better =
            self.doubtful.as_ref().is_none_or(|(kept, other)| rank(judgement, &run) < rank(*kept, other));

        if is_better && matches!(judgement, Judgement::Silent | Judgement::Unknown) {
            self.doubtful = Some((judgement, run));
        }
    }

    fn fail(&mut self, run: FailingRun) {
        if self.failure.as_ref().is_none_or(|failure| run.number < failure.number) {
            self.failure = Some(run);
        }
    }
}

impl Evidence {
    fn run(&self) -> &Run {
        match self {
            Self::Simulated(simulated) => &simulated.run,
            Self::RealTime(processes) => &processes.1.run,
        }
    }

    /// Stores the run. A simulation is also shrunk.
    pub(super) fn store(self, plan: &Plan) -> io::Result<Outcome> {
        match self {
            Self::Simulated(run) => test::execute_found(plan, *run),
            Self::RealTime(run) => Ok(Outcome::of_draft(plan, run.0, run.1)),
        }
    }
}

/// Returns the plan of the further run with this number.
pub(super) fn plan_of(mut test: Test, passed: &Plan, number: u64) -> Plan {
    test.options.seed = Some(passed.cluster.seed.wrapping_add(number).to_string());

    let mut plan = Plan::new(&test).expect("the options of a challenge are valid");
    plan.max_journal = passed.max_journal;
    plan
}

#[cfg(test)]
mod tests {
    use maelstrom_workbench::{
        __private::rule,
        checker::{CheckResult, Options, Verdict},
        history::History,
    };

    use super::*;

    #[test]
    fn causes_of_one_kind_count_together_however_they_are_worded() {
        let refused = |f| format!("0 :invoke :{f} 1\n0 :fail :{f} 1 :temporarily-unavailable");
        let mut results = FurtherRuns::default();

        for text in [refused("add"), refused("read"), "[]".to_owned()] {
            let history = History::read_json_or_edn(text.as_bytes()).unwrap();
            let own = CheckResult::new(Verdict::Valid, [("ok", true.into())]);

            let mut run = Run::default();
            run.check_results = rule::judge_run("custom", own, &history, &Options::default());
            run.history = history;
            results.add_unknown(&run);
        }

        let cause = results.commonest_cause().unwrap();
        assert!(cause.contains("read") && cause.contains("succeeded"), "{cause}");
    }
}
