//! The messages between nodes or services before a failure, and their text.

use serde_json::Value;

use crate::{
    base::{
        envelope::body_object,
        history::nanos::nanos,
        journal::{Event, EventKind, is_client, message_kind, summary, without_streams},
    },
    harness::{checker::format, record::Run},
};

/// The length of all fields of a message in a list of messages, in characters.
const MAX_FIELDS_CHARS: usize = 160;
/// The length of each field of a message that a fault has hit. Any of them may be the cause, so none is left out.
const MAX_HIT_FIELD_CHARS: usize = 400;

/// An event of a message between nodes or services.
pub(super) struct Hop<'r> {
    /// In ns by the history's clock.
    pub(super) time: u64,
    pub(super) event: &'r Event,
    pub(super) name: String,
    pub(super) src: String,
    pub(super) dest: String,
}

impl Run {
    /// Returns the arrivals and losses of messages before the failure.
    pub(super) fn hops(&self) -> Vec<Hop<'_>> {
        let ends = self.events_before_failure().iter().filter(|event| event.kind != EventKind::Send);
        ends.filter_map(|event| self.hop(event)).collect()
    }

    /// Converts an event of the journal to a hop. Returns `None` for a message from or to a client, and for one before the
    /// history began.
    pub(super) fn hop<'e>(&self, event: &'e Event) -> Option<Hop<'e>> {
        let time = nanos(event.time.checked_sub(self.history_start)?);
        let [name, src, dest] = summary(&event.line);

        (!is_client(&src) && !is_client(&dest)).then_some(Hop { time, event, name, src, dest })
    }
}

impl Hop<'_> {
    /// Returns what it says and what became of it, without the numbers, which may change in each turn of a loop.
    pub(super) fn content_without_numbers(&self) -> String {
        self.content().replace(|it: char| it.is_ascii_digit(), "")
    }

    /// `vote {"term":3}, lost`.
    pub(super) fn content(&self) -> String {
        let fields = fields(&self.event.line).map(|fields| Value::Object(fields).to_string());
        let fields = fields.map_or_default(|json| format!(" {}", format::truncated(&json, MAX_FIELDS_CHARS)));
        let fate = match self.event.kind {
            EventKind::Send | EventKind::Receive => "",
            EventKind::Lost => ", lost",
            EventKind::Partitioned => ", stopped by a partition",
            EventKind::ReceiverDown => ", while its receiver is down",
        };

        format!("{}{fields}{fate}", self.name)
    }

    /// `n0 → n1: vote {"term":3}`, as in a trace.
    pub(super) fn describe(&self) -> String {
        format!("{} → {}: {}", self.src, self.dest, self.content())
    }
}

/// Returns the fields of a message as the end of a sentence about it: `: {"term":3}`. Returns an empty text if it has none.
pub(super) fn body_after_sentence(line: &str) -> String {
    fields(line).map_or_default(|fields| {
        let shown = fields.iter().map(|(name, value)| {
            let value = format::truncated(&value.to_string(), MAX_HIT_FIELD_CHARS);
            format!("{}:{value}", Value::from(name.as_str()))
        });
        format!(": {{{}}}", shown.collect::<Vec<_>>().join(","))
    })
}

/// Returns the fields that the sender has given a message, if there are any.
fn fields(line: &str) -> Option<serde_json::Map<String, Value>> {
    let mut fields = body_object(line)?;
    fields.retain(|name, _| !matches!(name.as_str(), "type" | "msg_id" | "in_reply_to"));

    let own = without_streams(&message_kind(line), &Value::Object(fields.clone()).to_string());
    Some(own.unwrap_or(fields)).filter(|fields| !fields.is_empty())
}
