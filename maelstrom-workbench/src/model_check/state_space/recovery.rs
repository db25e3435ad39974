//! The recovery that follows the last step of a trace, and the cached results of earlier recoveries. A
//! [fair run](super::fair_run) performs them.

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

/// The configuration of the recovery at the end of each trace, and the caches that let most traces skip it.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(in crate::model_check) struct Recovery {
    pub(super) final_phase: Option<Rc<FinalPhase>>,
    /// Whether each trace ends with final operations, and a check of its history with them.
    pub(super) checks_final_operations: bool,
    /// Whether every trace needs a recovery, even if no client is waiting.
    pub(crate) has_end_checks: bool,
    /// Whether some trace had a recovery only because a client was still waiting.
    pub(super) has_run_for_client: bool,
    /// Whether any client has got a reply within a step of a trace, rather than only in the recovery.
    pub(crate) has_earlier_reply: bool,
    /// The end state of each recovery in which no client takes part, keyed by hashes of intermediate states.
    pub(super) shortcuts: FastMap<Digest, Checkpoint>,
    /// The states after a recovery that have passed their checks.
    pub(super) passed_ends: FastSet<Digest>,
}

/// The source of a workload's final operations.
pub(super) enum FinalPhase {
    /// Each node gets this same operation. That needs no recorded history, which would cost more than the recovery.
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

    /// Records whether a step of a trace has sent a reply to a client.
    #[inline]
    pub(super) fn note_earlier_step(&mut self, sent: &[MessageId], messages: &Messages) {
        if !self.has_earlier_reply {
            self.has_earlier_reply = sent.iter().any(|message| messages.get(*message).dest.is_client());
        }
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
