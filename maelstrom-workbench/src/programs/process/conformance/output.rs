//! Conformance checks that apply to all messages and other output of a node.

use maelstrom_check::__private::shortened_with_size;

use super::{
    behaviour::{Behaviour, Checked, Needs, Observed},
    context::CheckContext,
};
use crate::Value;

/// Maximum length of a line in findings.
const MAX_SHOWN: usize = 300;

/// The behaviours that concern a node's output. They are checked last, on the output of all processes.
pub(super) const BEHAVIOURS: &[Behaviour] = &[
    Behaviour {
        name: "stdout",
        what: "writes only messages to stdout, one JSON object per line; logs go to stderr",
        otherwise: "stops reading from the node at the first other line",
        needs: Needs::Nothing,
        check: |context| never(context, |output| &output.not_messages),
    },
    Behaviour {
        name: "envelope",
        what: "sends messages with the strings `src` and `dest`, the object `body`, and no other field but `id`",
        otherwise: "reports \"Malformed network message\", and stops reading from the node",
        needs: Needs::Nothing,
        check: |context| never(context, |output| &output.malformed),
    },
    Behaviour {
        name: "own-name",
        what: "sends messages with the `src` that `init` has assigned",
        otherwise: "stops reading from a node with an unknown `src`",
        needs: Needs::Nothing,
        check: |context| never(context, |output| &output.spoofed),
    },
    Behaviour {
        name: "destinations",
        what: "sends messages only to nodes in `init`, services, and clients that have sent requests",
        otherwise: "stops reading from a node that uses an unknown `dest`",
        needs: Needs::Nothing,
        check: |context| never(context, |output| &output.unknown_destinations),
    },
];

/// A line of stdout that is a message, or nearly one.
#[derive(Clone, Debug)]
pub(super) struct Message {
    pub(super) src: String,
    pub(super) dest: String,
    pub(super) body: Value,
    pub(super) line: String,
}

impl Message {
    /// Parses a line. Missing strings are empty. Returns `None` unless it is an object.
    pub(super) fn read(line: &str) -> Option<Self> {
        // Text after the first value is ignored, as in Maelstrom.
        let mut values = serde_json::Deserializer::from_str(line).into_iter::<Value>();
        let value = values.next()?.ok().filter(|value| matches!(value, Value::Object(_)))?;
        let text = |name: &str| value.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let body = value.get("body").cloned().unwrap_or_default();
        Some(Self { src: text("src"), dest: text("dest"), body, line: line.to_owned() })
    }

    pub(super) fn kind(&self) -> Option<&str> {
        self.body.get("type")?.as_str()
    }

    pub(super) fn code(&self) -> Option<i64> {
        self.body.get("code")?.as_i64()
    }

    /// Whether it is a valid reply to this request of this client.
    pub(super) fn answers(&self, client: &str, msg_id: u64) -> bool {
        self.dest == client && self.body.get("in_reply_to") == Some(&msg_id.into())
    }

    /// Returns the beginning of its line.
    pub(super) fn shown(&self) -> String {
        shown(&self.line)
    }
}

/// A summary of all output: the number of messages, and invalid lines by kind.
#[derive(Debug, Default)]
pub(super) struct OutputSummary {
    pub(super) messages: usize,
    pub(super) not_messages: Lines,
    pub(super) malformed: Lines,
    pub(super) spoofed: Lines,
    pub(super) unknown_destinations: Lines,
}

/// Invalid lines of one kind.
#[derive(Debug, Default)]
pub(super) struct Lines {
    first: Option<String>,
    count: usize,
}

impl Lines {
    pub(super) fn add(&mut self, text: impl FnOnce() -> String) {
        self.count += 1;
        self.first.get_or_insert_with(text);
    }
}

/// Returns the beginning of a line.
pub(super) fn shown(line: &str) -> String {
    shortened_with_size(line, MAX_SHOWN).into_owned()
}

fn never(context: &CheckContext<'_>, kind: fn(&OutputSummary) -> &Lines) -> Checked {
    let output = context.output.borrow();
    let lines = kind(&output);
    match &lines.first {
        None if output.messages == 0 => Err(Observed::Untried("the node has not sent a message")),
        None => Ok(()),
        Some(first) if lines.count == 1 => Err(Observed::Failed(first.clone())),
        Some(first) => Err(Observed::Failed(format!("{first} (the first of {})", lines.count))),
    }
}
