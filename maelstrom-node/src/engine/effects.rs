//! Tells whether a handler has had an effect, which decides whether its error 11 frees an idempotency key.
//!
//! Writes are not counted here, since durable fields become records only at the end of the step.

use super::{Runtime, any_engine::AnyEngine};
use crate::task::wakes_on_this_thread;

/// A measure of what a node has done. Only the difference between two of them means something.
#[derive(PartialEq)]
pub(super) struct Effects {
    messages: usize,
    tasks: usize,
    wakes: u64,
    injected_events: usize,
    noted: u64,
}

impl Effects {
    pub(super) fn with_reply(self) -> Self {
        Self { messages: self.messages + 1, ..self }
    }
}

impl AnyEngine {
    pub(super) fn effects(&self) -> Effects {
        let runtime = self.runtime();

        Effects {
            messages: runtime.output.borrow().lines.len(),
            tasks: runtime.spawned.borrow().len(),
            wakes: wakes_on_this_thread(),
            injected_events: self.injected_events(),
            noted: runtime.keys.noted_effects.get(),
        }
    }
}

impl Runtime {
    /// Counts an effect that shows neither in the output nor in a task, such as a timer or a change of a gossiped field.
    #[inline]
    pub(crate) fn note_effect(&self) {
        self.keys.noted_effects.update(|count| count + 1);
    }

    /// Notes that the runtime has returned an error to a handler, which `?` may make its reply.
    ///
    /// A handler that makes error 11 itself says that its plain fields are unchanged. One that passes the error on says nothing,
    /// and nobody else can tell.
    pub(super) fn note_error_for_handler(&self) {
        if self.keys.has_plain_fields.get() {
            self.note_effect();
        }
    }
}
