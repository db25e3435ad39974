//! Combines the attempts of a request with an idempotency key into one operation of the history.
//!
//! The first attempt invokes it, and the first [final](Ending::Final) reply completes it. If all attempts so far were refused, it
//! has failed. The key is then unused, and the next attempt begins another operation.
//!
//! No model sees an idempotency key. The attempts of [reads](crate::base::layout::Reads) are separate operations.

use std::collections::BTreeMap;

use maelstrom::{ErrorCode, driver_api::once::REFUSALS};

use super::{
    operation::{Completion, op_of_call},
    recorder::{Further, Recorder},
};
use crate::base::{history::NO_REPLY, keyed::KeyedCall};

/// What the end of one attempt says about its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Ending {
    /// The attempt got the handler's reply, which every other attempt would get too.
    Final,
    /// This attempt has had no effect.
    Refused,
    /// The attempt may have taken effect. Another attempt may reveal whether it did.
    Unknown,
}

/// The keyed operations of a history, for clients that can repeat a request at any time.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyedOperations(BTreeMap<KeyedCall, Attempts>);

#[derive(Clone, Debug)]
struct Attempts {
    /// `None` once the operation has completed.
    process: Option<u64>,
    /// The index of the operation's invocation in the history.
    invocation: usize,
    unrefused: usize,
    /// The completion of the last attempt whose outcome is unknown. It is recorded if no later attempt settles the operation.
    doubt: Option<Completion>,
}

impl Ending {
    pub(crate) fn of(completion: &Completion) -> Self {
        let unknown = [NO_REPLY, ErrorCode::Timeout.name(), ErrorCode::Crash.name()];

        match completion.error_name() {
            Some(name) if unknown.contains(&name) => Self::Unknown,
            Some(name) if REFUSALS.map(ErrorCode::name).contains(&name) => Self::Refused,
            _ => Self::Final,
        }
    }
}

impl KeyedOperations {
    /// Counts a further attempt, and returns the index of its invocation. `None` if it has to [begin](Self::begin) an operation.
    pub(crate) fn join(&mut self, call: &KeyedCall) -> Option<usize> {
        let attempts = self.0.get_mut(call)?;

        attempts.unrefused += 1;
        Some(attempts.invocation)
    }

    /// Begins to track an operation, given the index of the invocation that its first attempt has recorded.
    pub(crate) fn begin(&mut self, call: KeyedCall, process: u64, invocation: usize) {
        self.0.insert(call, Attempts { process: Some(process), invocation, unrefused: 1, doubt: None });
    }

    /// Ends an attempt, and perhaps its operation. Returns the process, if that can now begin another.
    pub(crate) fn end_attempt(
        &mut self,
        call: &KeyedCall,
        completion: Completion,
        mut recorder: Recorder<'_>,
    ) -> Option<u64> {
        let attempts = self.0.get_mut(call)?;
        let process = attempts.process?;

        match Ending::of(&completion) {
            Ending::Final => attempts.process = None,
            Ending::Refused if attempts.unrefused == 1 => drop(self.0.remove(call)),
            Ending::Refused => {
                attempts.unrefused -= 1;
                return None;
            }
            Ending::Unknown => {
                attempts.doubt = Some(completion);
                return None;
            }
        }

        let is_definite = !matches!(completion, Completion::Info { .. });
        recorder.complete(process, &op_of_call(call.request.clone()), completion, Further::new());
        is_definite.then_some(process)
    }

    /// Completes the operations whose outcome is still unknown, since no further attempt will come.
    pub(crate) fn close(self, mut recorder: Recorder<'_>) {
        for (call, Attempts { process, doubt, .. }) in self.0 {
            if let (Some(process), Some(doubt)) = (process, doubt) {
                recorder.complete(process, &op_of_call(call.request), doubt, Further::new());
            }
        }
    }
}
