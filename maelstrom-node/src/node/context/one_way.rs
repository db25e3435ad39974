//! Detects two mistakes with a `#[message]` handler: a request that it leaves unanswered, and a reply to a
//! message that was not a request.
//!
//! One handler may serve requests and one-way messages on purpose, so only some of the dropped replies are reported.

use super::AnyContext;
use crate::{
    base::wire::read_body,
    node::part::Messages,
    shared_state::{clients::is_reply_subject, dropped::Dropped, sending::WritePayload},
};

/// A reply to a one-way message, which was dropped although the message's sender may be waiting for it.
#[derive(Clone, Copy)]
pub(super) enum MissedReply {
    /// The node itself has a handler for the reply's type, so the reply was certainly meant to be delivered.
    Certain,
    Possible,
}

impl AnyContext {
    /// Runs after a `#[message]` handler. Reports if the message was a request, which gets no reply, or if the handler has sent a
    /// reply that was dropped.
    #[inline]
    pub(crate) fn one_way_handled(&self, kind: &'static str) {
        // A host gives a `msg_id` to one-way messages too, so that their errors reach the client.
        if self.request.get().is_some() && !is_reply_subject(&self.sender) {
            self.runtime().report_dropped(Dropped::RequestToMessage { kind });
        }

        match self.missed_reply.take() {
            Some(MissedReply::Certain) => self.runtime().report_dropped(Dropped::Acknowledgement { kind }),
            Some(MissedReply::Possible) => self.runtime().report_dropped(Dropped::ReplyToOneWay { kind }),
            None => {}
        }
    }

    /// Handles a reply that the node's code sends from a context that never had a request. Reports it at once if the context
    /// belongs to no message, and otherwise records whether the sender may be waiting for it. `payload` is `None` for a deferred
    /// reply.
    #[cold]
    pub(super) fn note_unrequested_reply(&self, messages: &Messages, payload: Option<WritePayload<'_>>) {
        let runtime = self.runtime();
        if !self.is_of_message {
            return runtime.report_dropped(Dropped::ReplyWithoutRequest);
        }

        // A client has no handlers, so it asks for each reply that it wants.
        let Some(id) = runtime.id().filter(|_| !runtime.identity().is_client(&self.sender)) else { return };

        let kind = payload.and_then(type_of).unwrap_or_default();
        let is_for_calls = kind.ends_with("_ok") || kind == "error";
        let has_unknown_handlers = messages.has_fallback_anywhere() || self.sender.role() != id.role();

        if messages.handles(&kind) {
            self.missed_reply.set(Some(MissedReply::Certain));
        } else if !is_for_calls || has_unknown_handlers {
            self.missed_reply.set(Some(MissedReply::Possible));
        }
    }
}

fn type_of(payload: WritePayload<'_>) -> Option<String> {
    let mut text = Vec::new();
    payload(&mut text).ok()?;

    Some(read_body(&text).ok()?.payload.kind().to_owned())
}
