//! Hints about a client's messages that somebody has typed, or has piped in from a file.
//!
//! Maelstrom and the workbench begin each line with the network's `id`. Their lines get no hints, because their clients may send a request one
//! way on purpose, and may reach a restarted node before its `init` does.

use super::any_engine::{AnyEngine, Phase};
use crate::{
    base::wire::RawMessage,
    shared_state::{dropped::Dropped, hints::Hint, identity::Deployment},
};

impl AnyEngine {
    /// Gives hints about mistakes in a client's message that may have been typed by hand. It is called before a message is
    /// handled, and not for replies.
    #[inline]
    pub(super) fn examine_handwritten(&self, message: &RawMessage<'_>, line: &str) {
        let is_usual =
            message.body.msg_id.is_some() && !self.has_unnamed_values && matches!(self.phase, Phase::Running);

        if !is_usual && !line.starts_with(r#"{"id":"#) && message.src.role() == "c" {
            self.hint_for_client(message);
        }
    }

    #[cold]
    fn hint_for_client(&self, message: &RawMessage<'_>) {
        let (runtime, kind) = (self.runtime(), message.kind());
        let has_id = message.body.msg_id.is_some();
        let report_missing_id = || runtime.report_dropped(Dropped::RequestWithoutId { kind: kind.into() });

        match self.phase {
            Phase::AwaitingInit(_) if kind != "init" => runtime.hint(&Hint::BeforeInit),
            // A host within the node's process wants no reply to its `init`.
            Phase::AwaitingInit(_) if !has_id && Deployment::of(&message.body.payload).is_none() => {
                report_missing_id();
            }
            Phase::Running
                if runtime.identity().is_client(&message.src) && !self.marks.forbid(message, runtime) =>
            {
                let Some(handled) = self.messages.handler_of(kind) else { return };

                if !has_id && handled.reply.is_some() {
                    report_missing_id();
                } else if handled.returns_unnamed_value() && runtime.identity().is_under_test() {
                    runtime.hint(&Hint::UnnamedValue { kind: kind.into() });
                }
            }
            _ => {}
        }
    }
}
