//! The output of an engine: messages, stored records, log lines and failures.
//!
//! Every payload is written through `Serialize`, and the message's ids are added afterwards. So generated enums,
//! handwritten enums and raw payloads all use the same code.

#![expect(
    clippy::inline_always,
    reason = "on the path of each message, a call costs as much as a short copy"
)]

use std::{any::Any, fmt, ops::Range, time::Duration};

use super::{
    observed::{notice::Notice, rules::Rule},
    tokio_limitation::TokioLimitation,
};
use crate::{
    base::{
        logging::one_line::OneLine,
        wire::{NodeId, write_integer, write_string},
    },
    storage::Batch,
};

/// The maximum capacity of a buffer that is kept for reuse.
pub(super) const MAX_KEPT_BYTES: usize = 1 << 20;

/// The output of an [`Engine`](crate::engine::Engine) since its driver last took it.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Output {
    /// Records to make durable before the messages are sent: see [`storage`](crate::storage).
    pub writes: Batch,
    /// Messages, one line of JSON each, with newlines. A program writes them to stdout.
    pub bytes: Vec<u8>,
    /// The position and the receiver of each line in [`bytes`](Self::bytes).
    pub lines: Vec<OutputLine>,
    /// Log lines, unless [`EngineOptions::log`](crate::engine::EngineOptions::log) receives them.
    pub logs: Vec<LogLine>,
    /// Bugs in the node that the engine caught.
    pub failures: Vec<Failure>,
    /// The differences from tokio that a simulated node has met for the first time.
    pub(crate) limitations: Vec<TokioLimitation>,
    pub(crate) notices: Vec<Notice>,
}

/// One line of an [`Output`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OutputLine {
    /// The receiver.
    pub dest: NodeId,
    /// The position in [`Output::bytes`], newline included.
    pub range: Range<usize>,
    /// The index, from 0, of the input line whose handler sent this message, even if that handler was
    /// suspended in between. `None` for timers and injected events.
    pub handled: Option<u64>,
}

/// A log line. Displayed as `14:19:56.123456 n1 the text`, with the time in UTC.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogLine {
    /// The time since the Unix epoch.
    pub time: Duration,
    /// The node; `None` before `init`.
    pub node: Option<NodeId>,
    /// The text. Its line breaks are displayed as escapes, such as `\n`, so a client's text can't begin a line of the log.
    pub text: String,
}

/// A bug in the node that the engine caught: a panic, a message that could not be serialized, or in a test a broken invariant.
///
/// A program logs it, a [`TestNode`](crate::testing::TestNode) panics, and a simulated run becomes invalid.
pub struct Failure {
    /// What the node was doing, with the message and its sender.
    pub doing: String,
    /// What went wrong.
    pub text: String,
    /// The payload of the panic, if it was one.
    pub panic: Option<Box<dyn Any + Send>>,
    /// The rule that the node has broken, if a check has found the bug.
    pub(crate) rule: Option<Rule>,
}

impl Failure {
    /// Returns a failure without a panic.
    pub fn new(doing: impl Into<String>, text: impl Into<String>) -> Self {
        Self { doing: doing.into(), text: text.into(), panic: None, rule: None }
    }

    /// Returns the failure as text, with a note after what the node was doing.
    pub(super) fn with_note(&self, note: impl fmt::Display) -> impl fmt::Display {
        let verb = if self.panic.is_some() { "panicked" } else { "failed" };
        fmt::from_fn(move |f| write!(f, "{verb} while {}{note}: {}", self.doing, self.text))
    }
}

impl OutputLine {
    /// Returns a line that answers no input.
    pub fn new(dest: NodeId, range: Range<usize>) -> Self {
        Self { dest, range, handled: None }
    }
}

impl LogLine {
    /// Returns a line of this node, at this time since the Unix epoch.
    pub fn new(time: Duration, node: NodeId, text: impl Into<String>) -> Self {
        Self { time, node: Some(node), text: text.into() }
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.with_note("").fmt(f)
    }
}

impl fmt::Display for LogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (secs, micros) = (self.time.as_secs(), self.time.subsec_micros());
        let (hour, minute, second) = (secs / 3600 % 24, secs / 60 % 60, secs % 60);
        let node = self.node.as_deref().unwrap_or("-");
        write!(f, "{hour:02}:{minute:02}:{second:02}.{micros:06} {node} {}", OneLine(&self.text))
    }
}

impl Output {
    /// Removes all content. Keeps the buffers for messages, up to 1 MiB.
    #[inline]
    pub fn clear(&mut self) {
        self.writes = Batch::default();
        self.bytes.clear();
        self.bytes.shrink_to(MAX_KEPT_BYTES);
        self.lines.clear();
        self.lines.shrink_to(MAX_KEPT_BYTES / 64);
        self.logs.clear();
        self.failures.clear();
        self.limitations.clear();
        self.notices.clear();
    }

    /// Returns the messages with their receivers, without newlines.
    #[expect(clippy::missing_panics_doc, reason = "the lines are JSON, and thus UTF-8")]
    pub fn messages(&self) -> impl Iterator<Item = (&NodeId, &str)> {
        self.lines.iter().map(|line| {
            let text = &self.bytes[line.range.start..line.range.end - 1];
            (&line.dest, std::str::from_utf8(text).expect("serde_json writes UTF-8"))
        })
    }

    /// Appends the messages of another output.
    pub(crate) fn append(&mut self, other: &Self) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(&other.bytes);
        self.lines.extend(other.lines.iter().map(|line| {
            let range = start + line.range.start..start + line.range.end;
            OutputLine { range, ..line.clone() }
        }));
    }

    /// Removes and returns all messages but the first `kept`.
    pub(crate) fn split_off(&mut self, kept: usize) -> Self {
        let mut lines = self.lines.split_off(kept);
        let start = lines.first().map_or(self.bytes.len(), |line| line.range.start);

        for line in &mut lines {
            line.range = line.range.start - start..line.range.end - start;
        }
        Self { lines, bytes: self.bytes.split_off(start), ..Self::default() }
    }

    /// Writes a message to each receiver. For `handled` see [`OutputLine::handled`].
    #[inline(always)]
    pub(crate) fn write(&mut self, from: &Sender, to: &[NodeId], body: &[u8], handled: Option<u64>) {
        for dest in to {
            let start = self.bytes.len();
            self.bytes.extend_from_slice(&from.0);
            write_string(&mut self.bytes, dest);
            self.bytes.extend_from_slice(br#","body":"#);
            // Reserve space for the closing bytes too. Otherwise those two bytes would double the buffer of a
            // very long message.
            self.bytes.reserve(body.len() + 2);
            self.bytes.extend_from_slice(body);
            self.bytes.extend_from_slice(b"}\n");
            self.lines.push(OutputLine { dest: dest.clone(), range: start..self.bytes.len(), handled });
        }
    }
}

/// The text with which each message of one sender begins: the envelope up to the value of `dest`.
pub(crate) struct Sender(Vec<u8>);

impl Sender {
    pub(crate) fn new(id: &NodeId) -> Self {
        let mut text = br#"{"src":"#.to_vec();
        write_string(&mut text, id);
        text.extend_from_slice(br#","dest":"#);
        Self(text)
    }
}

/// The ids of a message.
#[derive(Clone, Copy)]
pub(crate) struct Ids {
    pub(crate) msg_id: Option<u64>,
    pub(crate) in_reply_to: Option<u64>,
}

/// Turns the JSON text of a payload into a message body: prepends a part's `prefix` to the type, and appends the ids after the
/// fields.
#[inline(always)]
pub(super) fn complete_body(text: &mut Vec<u8>, prefix: &str, ids: Ids) -> serde_json::Result<()> {
    const TYPE: &[u8] = br#"{"type":""#;
    if !text.starts_with(b"{") {
        return Err(serde::ser::Error::custom("a payload must be a JSON object with a `type`"));
    }
    if !prefix.is_empty() {
        if !text.starts_with(TYPE) {
            return Err(serde::ser::Error::custom("the payload of a part must begin with its `type`"));
        }
        text.splice(TYPE.len()..TYPE.len(), prefix.bytes());
    }
    text.pop();
    if let Some(id) = ids.msg_id {
        write_id(text, br#""msg_id":"#, id);
    }
    if let Some(id) = ids.in_reply_to {
        write_id(text, br#""in_reply_to":"#, id);
    }
    text.push(b'}');
    Ok(())
}

/// Adds an id to an open object.
#[inline]
fn write_id<const N: usize>(text: &mut Vec<u8>, key: &[u8; N], id: u64) {
    if text.len() > 1 {
        text.push(b',');
    }
    text.extend_from_slice(key);
    write_integer(text, id);
}
