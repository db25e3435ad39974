//! Decides whether a node has *taken* a reliable message, which is only then acknowledged.
//!
//! A message is taken once its handler has begun, whatever that returns, unless only another program may make its
//! change. A `#[fallback]`, and a node without the macro, decode for
//! themselves. They leave a message by returning `not-supported` or `malformed-request`.

use crate::{
    base::{
        error::{Error, ErrorCode},
        wire::RawMessage,
    },
    engine::any_engine::AnyEngine,
};

/// The field that `#[message(optional)]` adds.
const OPTIONAL: &str = "$optional";

impl AnyEngine {
    /// Runs the handler of a reliable message, whose text has this length. Returns whether the node has taken the message.
    pub(super) fn offer_reliable(&mut self, message: &mut RawMessage<'_>, bytes: usize) -> bool {
        let earlier_runs = self.runtime().keys.handler_runs.get();
        self.runtime().links.last_failure.set(None);
        self.runtime().store.has_refused_erasure.set(false);

        self.dispatch(message, bytes);

        let is_taken = match self.runtime().links.last_failure.get() {
            None => true,
            Some(_) if self.runtime().store.has_refused_erasure.get() => {
                self.take_back_handler(message.kind());
                false
            }
            Some(_) if self.messages.handles(message.kind()) => {
                self.runtime().keys.handler_runs.get() > earlier_runs
            }
            Some(ErrorCode::NotSupported) => is_optional(message),
            Some(code) => code != ErrorCode::MalformedRequest,
        };

        self.follow_handler();
        is_taken
    }

    /// Only a stop at the end of the step undoes a handler that is no transaction.
    fn take_back_handler(&self, kind: &str) {
        if !self.messages.is_atomic {
            let text = format_args!(
                "the reliable message `{kind}` needs a change that only another program may make"
            );
            self.runtime().transactions.fatal.set(Some(Error::crash(text)));
        }
    }
}

fn is_optional(message: &RawMessage<'_>) -> bool {
    message.body.payload.text(OPTIONAL) == Some("true")
}
