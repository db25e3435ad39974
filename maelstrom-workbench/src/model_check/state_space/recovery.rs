//! What follows the last step of a trace, and what is known from earlier recoveries. A [fair run](super::fair_run)
//! performs them.

use std::rc::Rc;

use super::fair_run::Checkpoint;
use crate::{
    base::history::History,
    harness::{recovery::has_final_operations, workload::Op},
    model_check::{
        Oracle, Setup,
        hashing::{Digest, FastMap, FastSet},
        ids::MessageId,
        messages::Messages,
    },
};

/// The plan for the ends of traces, and the caches that spare most of them the work.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(in crate::model_check) struct Recovery {
    final_phase: Option<Rc<FinalPhase>>,
    checks_final_operations: bool,
    has_end_checks: bool,
    /// Whether some trace had a recovery only because a client was still waiting.
    has_run_for_client: bool,
    /// Whether any client has got a reply before the last step of its trace was over.
    has_earlier_reply: bool,
    /// The end of a recovery in which no client takes part, by places on its way.
    shortcuts: FastMap<Digest, Checkpoint>,
    /// The states after a recovery that have passed their checks.
    passed_ends: FastSet<Digest>,
}

/// The source of a workload's final operations.
pub(super) enum FinalPhase {
    /// Each node gets the same one. That needs no recorded history, which would cost more than the recovery.
    Fixed(Op),
    Generated,
}

impl Recovery {
    pub(super) fn new(setup: &Setup, has_liveness: bool) -> Self {
        let final_phase = FinalPhase::new(setup).map(Rc::new);
        let checks_final_operations = final_phase.is_some() && matches!(setup.oracle, Oracle::EveryHistory);
        let has_to_fall_silent = setup.test.config.silent_within.is_some();

        Self {
            final_phase,
            checks_final_operations,
            has_end_checks: has_liveness || has_to_fall_silent || checks_final_operations,
            has_run_for_client: false,
            has_earlier_reply: false,
            shortcuts: FastMap::default(),
            passed_ends: FastSet::default(),
        }
    }

    /// Whether every trace needs a recovery, even if no client is waiting.
    #[inline]
    pub(crate) fn has_end_checks(&self) -> bool {
        self.has_end_checks
    }

    #[inline]
    pub(super) fn final_phase(&self) -> Option<&Rc<FinalPhase>> {
        self.final_phase.as_ref()
    }

    /// Whether each trace ends with final operations, and a check of its history with them.
    pub(super) fn checks_final_operations(&self) -> bool {
        self.checks_final_operations
    }

    pub(super) fn has_run_for_client(&self) -> bool {
        self.has_run_for_client
    }

    pub(super) fn note_run_for_client(&mut self) {
        self.has_run_for_client = true;
    }

    pub(crate) fn has_earlier_reply(&self) -> bool {
        self.has_earlier_reply
    }

    /// Notes what a step of a trace has sent.
    #[inline]
    pub(super) fn note_earlier_step(&mut self, sent: &[MessageId], messages: &Messages) {
        if !self.has_earlier_reply {
            self.has_earlier_reply = sent.iter().any(|message| messages.get(*message).dest.is_client());
        }
    }

    /// Returns where an earlier run has ended that came by this place.
    pub(super) fn shortcut(&self, place: Digest) -> Option<&Checkpoint> {
        self.shortcuts.get(&place)
    }

    pub(super) fn add_shortcuts(&mut self, places: Vec<Digest>, end: &Checkpoint) {
        self.shortcuts.extend(places.into_iter().map(|place| (place, end.clone())));
    }

    pub(super) fn has_passed(&self, end: Digest) -> bool {
        self.passed_ends.contains(&end)
    }

    pub(super) fn add_passed(&mut self, end: Digest) {
        self.passed_ends.insert(end);
    }

    /// Forgets all that refers to histories. The shortcuts do not.
    pub(super) fn forget_histories(&mut self) {
        self.passed_ends.clear();
    }
}

impl FinalPhase {
    fn new(setup: &Setup) -> Option<Self> {
        let workload = setup.workload();
        let is_possible = match setup.oracle {
            Oracle::Calls { .. } => false,
            Oracle::EveryHistory => true,
            // A person's requests have no sessions.
            Oracle::WholeRun => workload.session().is_none(),
        };

        let is_due = is_possible && has_final_operations(workload, &History::new());
        is_due.then(|| workload.final_op().map_or(Self::Generated, Self::Fixed))
    }
}
