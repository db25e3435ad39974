//! Repeats a challenge's test with further seeds and a little latency, since one run passes many wrong solutions.

mod real_time;
mod simulated;

use std::io;

use maelstrom_workbench::__private::{ProcessRecord, RunRecord};

pub(super) use self::simulated::is_correct_with_patience;
use super::{definitions::Challenge, judgement::Judgement};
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
    /// These runs count for nothing.
    pub(super) fell_behind: u64,
    /// The runs that failed at first, but not with more time to recover.
    pub(super) late: u64,
    /// The runs that lacked availability at first, but not without latency.
    pub(super) unavailable: u64,
    /// The failure with the lowest number.
    pub(super) failure: Option<FailingRun>,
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
    RealTime(Box<(Draft, ProcessRecord)>),
}

impl FurtherRuns {
    /// Returns how many runs follow a run that has passed.
    pub(super) fn number(challenge: &Challenge, passed: &Plan, run: &RunRecord) -> u64 {
        if passed.test.simulate { challenge.further_runs } else { test::real_time::runs_like(run) as u64 }
    }

    /// Makes runs side by side, with the seeds after the seed of a run that has passed.
    pub(super) fn make(challenge: &Challenge, passed: &Plan, runs: u64) -> io::Result<Self> {
        let make = if passed.test.simulate { simulated::make } else { real_time::make };
        Ok(Self { planned: runs, ..make(challenge, passed, runs)? })
    }

    /// Notes a run that has had a second chance for this judgement, and has not failed again.
    fn excuse(&mut self, first: Judgement) {
        self.late += u64::from(first == Judgement::MaybeLate);
        self.unavailable += u64::from(first == Judgement::Unavailable);
    }

    fn fail(&mut self, run: FailingRun) {
        if self.failure.as_ref().is_none_or(|failure| run.number < failure.number) {
            self.failure = Some(run);
        }
    }
}

impl Evidence {
    /// Stores the run. A simulation is also shrunk.
    pub(super) fn store(self, plan: &Plan) -> io::Result<Outcome> {
        match self {
            Self::Simulated(run) => test::execute_found(plan, *run),
            Self::RealTime(run) => Ok(Outcome::of_draft(plan, run.0, run.1)),
        }
    }
}

/// Returns the plan of the further run with this number.
fn plan_of(mut test: Test, passed: &Plan, number: u64) -> Plan {
    test.options.seed = Some(passed.cluster.seed.wrapping_add(number).to_string());
    Plan::new(&test).expect("the options of a challenge are valid")
}
