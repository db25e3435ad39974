//! An incremental linearizability test.
//!
//! A history has all linearizations that explain it. An operation that completes leaves those in which it
//! took effect with that reply. Source: G. Lowe, "Testing for linearizability", 2017 (just-in-time
//! linearization).

use std::rc::Rc;

use super::History;
use crate::{
    harness::{attempts::Ending, reply::ErrorClass},
    model_check::{
        ids::MessageId,
        messages::{Messages, Role},
        specification::{AnswerId, CallResult, ModelState, Specification},
    },
};

/// The ways in which a model explains a history. The list is shared, since most steps of a history leave it unchanged.
#[derive(Clone, Hash)]
pub(super) struct Linearizations(Rc<Vec<Linearization>>);

/// The result of one order in which operations can have taken effect.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Linearization {
    state: ModelState,
    /// The operations that have taken effect but not returned yet. They are sorted, so that equal linearizations are recognised.
    promises: Vec<Promise>,
}

/// An operation that has taken effect, and the reply that it has yet to get.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Promise {
    request: MessageId,
    answer: Option<AnswerId>,
}

impl Linearizations {
    /// Returns the only linearization of the empty history.
    pub(super) fn new() -> Self {
        Self(Rc::new(vec![Linearization::default()]))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Keeps the linearizations in which an open operation of `history` gets this reply.
    pub(super) fn complete(
        &mut self,
        history: &History,
        attempt: MessageId,
        reply: MessageId,
        model: &mut Specification,
        messages: &Messages,
    ) {
        let CallResult { class, answer, has_data } = model.outcome(reply, messages);
        if model.is_outside(attempt, messages) || !history.is_completed_by(attempt, reply, messages) {
            return;
        }

        let request = messages.operation_of(attempt);
        let is_first =
            || is_first_to_complete(history, attempt) && history.is_only_attempt(attempt, messages);

        if messages.get(reply).role != Role::Timeout {
            model.note(request, answer, messages);

            if class != ErrorClass::Result && is_first() {
                model.probe(|model| self.compare_refusal(history, request, answer, model, messages));
            }
        }

        // The states in which a refusal may have come are known only until another operation completes.
        if class == ErrorClass::Result || has_data && is_first() {
            let open = open_requests(history, model, messages);
            let fulfilled = self.fulfil(request, answer, Specification::fits, &open, model, messages);

            if class == ErrorClass::Result || fulfilled.is_empty() {
                *self = fulfilled;
            }
        } else {
            model.has_skipped_error_data |= has_data;
        }

        if class == ErrorClass::Definite {
            Rc::make_mut(&mut self.0).retain(|linearization| linearization.promised(request).is_none());
        }
    }

    /// Records in the model that a node has returned an error which passes the check, although the model returns it in no
    /// linearization.
    fn compare_refusal(
        &self,
        history: &History,
        request: MessageId,
        answer: AnswerId,
        model: &mut Specification,
        messages: &Messages,
    ) {
        let open = open_requests(history, model, messages);
        let explained = self.fulfil(request, answer, Specification::matches, &open, model, messages);

        if let Some(first) = self.0.first().filter(|_| explained.is_empty()) {
            model.note_unexplained(first.state, request, answer, messages);
        }
    }

    /// Returns the linearizations in which the operation `returned` takes effect with an accepted answer, after any of the other
    /// open operations in any order.
    fn fulfil(
        &self,
        returned: MessageId,
        answer: AnswerId,
        accepts: fn(&Specification, AnswerId, AnswerId) -> bool,
        open: &[MessageId],
        model: &mut Specification,
        messages: &Messages,
    ) -> Self {
        let mut stack = self.0.to_vec();
        let mut visited = stack.clone();
        let mut fulfilled = Vec::new();

        while let Some(mut current) = stack.pop() {
            if let Some(promised) = current.promised(returned) {
                if promised.answer.is_some_and(|of_model| accepts(model, answer, of_model)) {
                    current.promises.retain(|promise| *promise != promised);
                    fulfilled.push(current);
                }
                continue;
            }

            for &request in open.iter().filter(|request| current.has_yet_to_apply(**request, open)) {
                let next = current.followed_by(request, model, messages);
                if !visited.contains(&next) {
                    visited.push(next.clone());
                    stack.push(next);
                }
            }
        }

        fulfilled.sort_unstable();
        fulfilled.dedup();
        Self(Rc::new(fulfilled))
    }
}

impl Linearization {
    fn promised(&self, request: MessageId) -> Option<Promise> {
        self.promises.iter().find(|promise| promise.request == request).copied()
    }

    /// Whether an open operation with this request has not taken effect. A one-way message has no `msg_id`, so several
    /// operations can have the same one, and each takes effect by itself.
    fn has_yet_to_apply(&self, request: MessageId, open: &[MessageId]) -> bool {
        let applied = self.promises.iter().filter(|promise| promise.request == request).count();
        applied == 0 || applied < open.iter().filter(|other| **other == request).count()
    }

    fn followed_by(&self, request: MessageId, model: &mut Specification, messages: &Messages) -> Self {
        let step = model.apply(self.state, request, messages);

        let mut promises = self.promises.clone();
        promises.push(Promise { request, answer: step.answer });
        promises.sort_unstable();

        Self { state: step.to, promises }
    }
}

/// Whether no operation has completed since this one was invoked.
fn is_first_to_complete(history: &History, request: MessageId) -> bool {
    let completed = Some(history.completed_counts());
    history.operations().any(|operation| operation.request == request && operation.invoked_after == completed)
}

/// Returns the request of each operation that can still take effect.
fn open_requests(history: &History, model: &mut Specification, messages: &Messages) -> Vec<MessageId> {
    let mut open = Vec::new();

    for operation in history.operations().filter(|operation| operation.invoked_after.is_some()) {
        let has_ended = operation
            .reply
            .is_some_and(|reply| model.outcome(reply, messages).class != ErrorClass::Indefinite);
        if has_ended || model.is_outside(operation.request, messages) {
            continue;
        }

        match messages.get(operation.request).first_attempt {
            None => open.push(operation.request),
            Some(first) => {
                // Here a final reply is indefinite, and leaves the operation open for ever.
                let is_open = operation.ending == Some(Ending::Final)
                    || !history.is_decided_by_other(operation.request, messages);
                if is_open && !open.contains(&first) {
                    open.push(first);
                }
            }
        }
    }
    open
}
