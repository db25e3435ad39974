//! Messages to nodes that are not ready for them.

use maelstrom_check::__private::shortened_with_size;

use crate::{
    base::journal::{Trigger, summary},
    harness::{detectors::mistakes::MAX_SHOWN, record::DiagnosticKind},
    timed::cluster::recording::Recording,
};

/// How a node avoids messages to nodes that are not ready.
const WAIT_FOR_THE_CLUSTER: &str =
    "send to other nodes only after the first request (`init` does not count), or half a second after `init`";

/// A message that waits for its receiver to be started.
#[derive(Debug)]
pub(crate) struct EarlyMessage {
    pub(crate) src: usize,
    pub(crate) dest: usize,
    pub(crate) line: String,
    pub(crate) trigger: Option<Trigger>,
}

impl EarlyMessage {
    /// Returns the message that explains why Maelstrom would end the test at this early message.
    pub(crate) fn refusal(&self, names: &[String]) -> String {
        let kind = self.shown_type();
        let from = &names[self.src];
        let to = &names[self.dest];

        format!(
            "{from} sent `{kind}` to {to}, which does not exist yet. Maelstrom starts nodes in parallel; it would stop \
             reading the output of {from} and end the test: {WAIT_FOR_THE_CLUSTER}"
        )
    }

    /// Says what its sender did, as the rest of a sentence.
    pub(crate) fn description(&self, names: &[String]) -> String {
        let kind = self.shown_type();
        let to = &names[self.dest];

        format!(
            "sent `{kind}` to {to} before {to} was started. It waited here, but can end a test in Maelstrom"
        )
    }

    fn shown_type(&self) -> String {
        let [kind, ..] = summary(&self.line);
        shortened_with_size(&kind, MAX_SHOWN).into_owned()
    }
}

/// Warns of the first message to a node that was not ready for it. It explains no failure, since it has waited.
pub(crate) fn warn_of_early_message(sender: &str, description: &str, recording: &mut Recording) {
    recording
        .warn_once(DiagnosticKind::EarlyMessage, format!("{sender} {description}: {WAIT_FOR_THE_CLUSTER}"));
}
