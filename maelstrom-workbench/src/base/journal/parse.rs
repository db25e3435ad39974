//! Parses the lines of a journal.

use std::{collections::HashMap, sync::Arc, time::Duration};

use maelstrom::driver_api::RawJson;
use serde::Deserialize;

use super::{Cause, Event, EventKind};
use crate::base::envelope::split_id;

/// The minimum length of a message that is cached until its outcome, in bytes.
const MIN_REMEMBERED: usize = 1_000;
/// The maximum total size of the cached messages, in bytes.
const MAX_REMEMBERED: usize = 16 << 20;

/// Parses lines in their order. A journal has each message twice, and a long one is parsed only when it is sent.
#[derive(Default)]
pub(super) struct Parser {
    /// The long messages without an outcome so far, by their ids. It is never iterated.
    in_flight: HashMap<u64, Arc<str>>,
    bytes_in_flight: usize,
}

impl Parser {
    pub(super) fn parse(&mut self, line: &str) -> serde_json::Result<Event> {
        let event = self.usual_line(line).map_or_else(|| any_line(line), Ok)?;

        if event.line.len() >= MIN_REMEMBERED {
            self.bytes_in_flight -= self.in_flight.remove(&event.id).map_or(0, |message| message.len());

            if event.kind == EventKind::Send && self.bytes_in_flight < MAX_REMEMBERED {
                self.bytes_in_flight += event.line.len();
                self.in_flight.insert(event.id, Arc::clone(&event.line));
            }
        }
        Ok(event)
    }

    /// Parses a line whose last field is the message, as in all that the workbench writes, with at most one
    /// pass over the message.
    fn usual_line(&self, line: &str) -> Option<Event> {
        let (head, message) = line.strip_suffix('}')?.split_once(r#","message":"#)?;
        if !message.starts_with('{') || !message.ends_with('}') {
            return None;
        }

        let without_message = [head, r#","message":0}"#].concat();
        let fields: Line<'_> = serde_json::from_str(&without_message).ok()?;

        match self.remembered(message) {
            Some((id, message)) => Some(fields.event(id, message)),
            None => fields.with_message(message).ok(),
        }
    }

    fn remembered(&self, message: &str) -> Option<(u64, Arc<str>)> {
        let (id, _) = split_id(message)?;
        let (id, known) = self.in_flight.get_key_value(&id.parse().ok()?)?;

        (**known == *message).then(|| (*id, Arc::clone(known)))
    }
}

/// Parses any line, with one pass to find the message, and one to find its id.
fn any_line(line: &str) -> serde_json::Result<Event> {
    let fields: Line<'_> = serde_json::from_str(line)?;
    fields.with_message(fields.message.get())
}

#[derive(Deserialize)]
struct Line<'l> {
    time: u64,
    #[serde(rename = "type")]
    kind: EventKind,
    #[serde(default)]
    cause: Option<AnyCause>,
    #[serde(default)]
    handled: Option<u64>,
    #[serde(borrow)]
    message: RawJson<'l>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(untagged)]
enum AnyCause {
    Message(u64),
    Other(NamedCause),
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum NamedCause {
    Timer,
    Operation(usize),
}

#[derive(Deserialize)]
struct Numbered {
    id: u64,
}

impl Line<'_> {
    fn with_message(&self, message: &str) -> serde_json::Result<Event> {
        let Numbered { id } = serde_json::from_str(message)?;
        Ok(self.event(id, message.into()))
    }

    fn event(&self, id: u64, line: Arc<str>) -> Event {
        let Self { time, kind, cause, handled, .. } = *self;

        let cause = cause.map(|cause| match cause {
            AnyCause::Message(id) => Cause::Message(id),
            AnyCause::Other(NamedCause::Timer) => Cause::Timer,
            AnyCause::Other(NamedCause::Operation(index)) => Cause::Operation(index),
        });
        Event { time: Duration::from_nanos(time), kind, id, cause, handled, line }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_usual_line_is_parsed_as_any_other() {
        let line = r#"{"time":1,"type":"send","cause":4,"message":{"id":7,"body":{"a":[1],"message":{}}}}"#;
        assert_eq!(Parser::default().usual_line(line), Some(any_line(line).unwrap()));

        let pieces = [
            "",
            " ",
            "{",
            "}",
            "\"",
            ",",
            r#","id":8"#,
            r#","message":{"id":9}"#,
            r#","x":{"y":1,"message":{}}"#,
        ];
        for place in 0..line.len() {
            for (piece, replaced) in pieces.iter().flat_map(|piece| [(piece, 0), (piece, 1)]) {
                let changed = [&line[..place], piece, &line[place + replaced..]].concat();

                if let Some(event) = Parser::default().usual_line(&changed) {
                    assert_eq!(any_line(&changed).ok(), Some(event), "{changed}");
                }
            }
        }
    }

    #[test]
    fn a_long_message_is_shared_with_its_outcome_if_that_has_the_same() {
        let line = |kind: &str, end: &str| {
            let list = "1,".repeat(MIN_REMEMBERED);
            format!(r#"{{"time":1,"type":"{kind}","message":{{"id":7,"body":[{list}{end}]}}}}"#)
        };
        let mut parser = Parser::default();

        for (end, is_shared) in [("2", true), ("3", false)] {
            let sent = parser.parse(&line("send", "2")).unwrap();
            assert!(parser.parse(&line("recv", "x")).is_err());

            let received = parser.parse(&line("recv", end)).unwrap();
            assert_eq!(received, any_line(&line("recv", end)).unwrap());
            assert_eq!(Arc::ptr_eq(&sent.line, &received.line), is_shared);
            assert_eq!((parser.in_flight.len(), parser.bytes_in_flight), (0, 0));
        }
    }
}
