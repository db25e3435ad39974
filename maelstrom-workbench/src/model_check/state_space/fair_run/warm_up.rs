//! The warm-up: time that passes before the first step, such as that of an election.
//!
//! A warm-up follows the schedule of a recovery, with the nodes and the tables of the search. So its states have
//! fingerprints like all others, and it ends with as few messages in flight as possible.
//!
//! Because the warm-up is not a timed run, programs need no extra support for it. In return, the options `latency` and
//! `nemesis` do not apply to it.

use super::{FairRun, Stop};
use crate::model_check::{
    State,
    trace::WarmUp,
    violation::{Defect, Violation},
};

impl FairRun<'_> {
    /// Runs the test's setup, and then lets the nodes run without clients. Returns the state after that, and the defect if one has ended it early.
    /// The warm-up also ends early if the search must stop.
    pub(crate) fn warm_up(mut self, WarmUp { time, seed }: WarmUp) -> (State, Option<Defect>) {
        self.scheduler.seed = Some(seed);

        let defect = match self.run_setup_script(seed).and_then(|()| self.run_for(time)) {
            Err(Stop::Violation(Violation::Defect(Defect::DuringRecovery(defect)))) => {
                Some(Defect::DuringWarmUp { defect, time: self.now() })
            }
            Err(Stop::Violation(Violation::Defect(of_setup))) => Some(of_setup),
            _ => None,
        };
        (self.state, defect)
    }
}
