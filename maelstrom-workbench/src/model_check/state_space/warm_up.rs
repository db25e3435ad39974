//! The warm-up: time that passes before the first step, such as that of an election.
//!
//! It follows the schedule of a recovery, with the nodes and the tables of the search. So its states have
//! fingerprints like all others, and it ends with as few messages in flight as possible.

use super::{
    State, StateSpace,
    fair_schedule::{FairRun, Stop},
};
use crate::model_check::{
    NodeIndex,
    hashing::PinnedHash,
    trace::{Outcome, WarmUp},
    violation::{Defect, Violation},
};

impl StateSpace {
    /// Lets the nodes run without clients, if there is a warm-up. It ends early at a defect, which all checks
    /// then report, and if the search [must stop](Self::must_stop).
    pub(super) fn warm_up(&mut self, state: State) -> State {
        self.defect_of_warm_up = None;

        // A scenario that fails at its start has nothing to do with the nodes.
        let has_failed_script = self.histories.failure(state.history).is_some();
        let Some(WarmUp { time, seed }) = self.warm_up.filter(|_| !has_failed_script) else { return state };

        let mut run = FairRun::new(self, state).seeded(seed);
        let result = run.run_for(time);
        let time = run.now();
        let FairRun { state, .. } = run;

        if let Err(Stop::Violation(Violation::Defect(Defect::DuringRecovery(defect)))) = result {
            self.defect_of_warm_up = Some(Defect::DuringWarmUp { defect, time });
        }
        state
    }
}

/// Returns the outcome of a node's steps in a warm-up with this seed. Saved traces rely on it.
pub(super) fn seeded_outcome(seed: u64, node: NodeIndex) -> Outcome {
    Outcome::drawn(PinnedHash(seed).and(PinnedHash(node.index() as u64)).0)
}
