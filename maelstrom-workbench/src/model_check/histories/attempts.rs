//! The rule of [`harness::attempts`](crate::harness::attempts), for histories that have an entry for each attempt.

use super::{History, Operation};
use crate::{
    harness::{attempts::Ending, operation::Completion},
    model_check::{ids::MessageId, messages::Messages},
};

/// Classifies the reply to one attempt of a request with an idempotency key: final, refused or unknown. Returns `None` if the
/// request has no key.
pub(super) fn ending(request: MessageId, reply: MessageId, messages: &Messages) -> Option<Ending> {
    let is_keyed = messages.get(request).first_attempt.is_some();
    is_keyed.then(|| Ending::of(&Completion::of_call(messages.get(reply).body())))
}

impl History {
    /// Whether this reply completes the operation of an open request.
    pub(super) fn is_completed_by(&self, request: MessageId, reply: MessageId, messages: &Messages) -> bool {
        match ending(request, reply, messages) {
            None => true,
            Some(Ending::Final) => !self.is_decided_by_other(request, messages),
            Some(Ending::Refused) => self.is_only_attempt(request, messages),
            Some(Ending::Unknown) => false,
        }
    }

    /// Whether all other attempts of a request's operation were refused.
    pub(super) fn is_only_attempt(&self, request: MessageId, messages: &Messages) -> bool {
        self.other_attempts(request, messages).all(|other| other.ending == Some(Ending::Refused))
    }

    /// Whether another attempt of a request's operation has got the final reply.
    pub(super) fn is_decided_by_other(&self, request: MessageId, messages: &Messages) -> bool {
        self.other_attempts(request, messages).any(|other| other.ending == Some(Ending::Final))
    }

    fn other_attempts(&self, request: MessageId, messages: &Messages) -> impl Iterator<Item = &Operation> {
        messages.get(request).first_attempt.into_iter().flat_map(move |first| {
            let others =
                self.operations().filter(move |it| it.request != request && it.invoked_after.is_some());
            others.filter(move |other| messages.operation_of(other.request) == first)
        })
    }
}
