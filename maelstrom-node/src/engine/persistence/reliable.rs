//! Delivers a reliable message to its handler, and decides whether the node has *taken* it. Only a taken
//! message is acknowledged.
//!
//! A message is taken once its handler has begun, unless the handler returns `temporarily-unavailable`, or only another program may
//! make its change. A `#[fallback]`, and a node without the macro, decode for themselves. They leave a message to another program by
//! returning `not-supported` or `malformed-request`.
//!
//! A node that is not `atomic` can undo a refused change only by stopping. It then stores a hold of the message, or each start would
//! stop at that message again.

use crate::{
    base::{
        error::{Error, ErrorCode},
        wire::RawMessage,
    },
    delivery::reliable::{Cursor, Inbox},
    engine::any_engine::AnyEngine,
    node::atomic::or_stop,
    shared_state::links::Delivery,
};

/// The field that `#[message(optional)]` adds.
const OPTIONAL: &str = "$optional";

impl AnyEngine {
    /// Runs the handler of a reliable message, and returns whether to acknowledge, retry or hold the message. `bytes` is the
    /// length of its text, and `cursor` is the link's position just before it.
    pub(super) fn offer_reliable(
        &mut self,
        message: &mut RawMessage<'_>,
        bytes: usize,
        cursor: Cursor,
    ) -> Delivery {
        let earlier_runs = self.runtime().keys.handler_runs.get();
        self.runtime().links.last_failure.set(None);
        self.runtime().store.refused_writes.last.set(None);

        // The tasks of a batch run after all its handlers, so their refused write holds the whole batch.
        self.persistence.message_to_hold.get_or_insert_with(|| (message.src.clone(), cursor));
        self.dispatch(message, bytes);

        let failure = self.runtime().links.last_failure.get();
        let has_run = self.runtime().keys.handler_runs.get() > earlier_runs;
        let is_refused = failure.is_some() && self.has_refused_write();
        if is_refused {
            self.take_back_handler(message.kind());
        }
        self.follow_handler();

        if is_refused || self.is_change_refused() {
            self.persistence.message_to_hold = Some((message.src.clone(), cursor));
            return Delivery::Held;
        }

        let is_taken = match failure {
            None => true,
            Some(ErrorCode::TemporarilyUnavailable) => return Delivery::Retry,
            Some(_) if self.messages.handles(message.kind()) => has_run,
            Some(ErrorCode::NotSupported) => is_optional(message),
            Some(code) => code != ErrorCode::MalformedRequest,
        };
        if is_taken { Delivery::Taken } else { Delivery::Held }
    }

    /// If the node has stopped because a write of a reliable message's handler was refused, stores that this message is held for
    /// another program. The step's other records have already been discarded.
    pub(super) fn hold_stopping_message(&mut self) {
        if let Some((sender, cursor)) = self.persistence.message_to_hold.take()
            && let Some(value) = self.runtime().store.refused_writes.last.get()
        {
            Inbox::store_hold(self.runtime().storage(), &sender, cursor, value);
        }
    }

    pub(super) fn has_refused_write(&self) -> bool {
        self.runtime().store.refused_writes.last.get().is_some()
    }

    /// Rolls back a handler whose write was refused. In a node that is not atomic, the only way to do that is
    /// to stop the node at the end of the step.
    fn take_back_handler(&self, kind: &str) {
        if !self.messages.is_atomic {
            let text = format_args!(
                "the reliable message `{kind}` would erase stored data that only another program knows"
            );
            self.runtime().transactions.fatal.set(Some(Error::crash(text)));
        }
    }

    /// Returns whether the last handler's change to the durable fields is refused. If a refusal is possible, it saves the fields
    /// early, in order to learn which message of the batch has made the change.
    fn is_change_refused(&mut self) -> bool {
        let runtime = &self.shared.runtime;
        if self.messages.is_atomic || !runtime.store.refused_writes.has_foreign_records.get() {
            return false;
        }

        let first_record = runtime.transactions.step_size.first_record.get();
        let state = self.state.as_mut().map(|node| node.any_state());
        let is_saved =
            or_stop(runtime, || self.shared.whole.durable.save(&runtime.store, state, first_record));

        !is_saved && self.has_refused_write()
    }
}

fn is_optional(message: &RawMessage<'_>) -> bool {
    message.body.payload.text(OPTIONAL) == Some("true")
}
