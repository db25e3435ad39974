//! The messages of the workloads, byte for byte as Maelstrom writes them.

use std::{
    io::{self, Write},
    ops::Range,
};

use tempfile::NamedTempFile;

/// The requests that a node and its reference both receive.
pub(crate) struct Workload {
    pub(crate) name: &'static str,
    /// Returns the body of a request between `init` and the measured ones, given its `msg_id`.
    setup: Option<fn(usize) -> String>,
    /// Returns the body of the request with this number, which is also its `msg_id`.
    request: fn(usize) -> String,
    /// The number of short messages that one request counts as, so that all workloads take a similar time.
    weight: usize,
    /// Whether the node calls itself, so that its own messages have to be sent back to it.
    has_calls: bool,
}

pub(crate) const ECHO: Workload =
    Workload { name: "echo", setup: None, request: echo, weight: 1, has_calls: false };

pub(crate) const BROADCAST: Workload =
    Workload { name: "9 broadcasts : 1 read", setup: Some(topology), request: broadcast_or_read, ..ECHO };

pub(crate) const LIST_REQUEST: Workload =
    Workload { name: "request of 1,000 integers", request: store, weight: 100, ..ECHO };

pub(crate) const LIST_REPLY: Workload =
    Workload { name: "reply of 1,000 integers", setup: Some(store), request: load, ..LIST_REQUEST };

pub(crate) const PAGE_REPLY: Workload =
    Workload { name: "reply of 100 entries", request: list, weight: 50, ..ECHO };

pub(crate) const PAGE_CALL: Workload =
    Workload { name: "call for 100 entries", setup: None, request: count, weight: 100, has_calls: true };

const INIT: &str = concat!(
    r#"{"id":0,"src":"c0","dest":"n0","body":{"type":"init","node_id":"n0","node_ids":["n0"],"msg_id":1}}"#,
    "\n"
);

fn echo(n: usize) -> String {
    format!(r#"{{"echo":"Please echo {}","type":"echo","msg_id":{n}}}"#, n * 37 % 128)
}

fn topology(n: usize) -> String {
    format!(r#"{{"type":"topology","topology":{{"n0":[]}},"msg_id":{n}}}"#)
}

/// Every tenth request is a read. There are a hundred different values.
fn broadcast_or_read(n: usize) -> String {
    if n.is_multiple_of(10) {
        format!(r#"{{"type":"read","msg_id":{n}}}"#)
    } else {
        format!(r#"{{"type":"broadcast","message":{},"msg_id":{n}}}"#, n * 37 % 100)
    }
}

/// The integers are unordered, and have up to four digits.
fn store(n: usize) -> String {
    let values: Vec<_> = (n..n + 1_000).map(|place| (place * 7_919 % 10_000).to_string()).collect();
    format!(r#"{{"type":"store","values":[{}],"msg_id":{n}}}"#, values.join(","))
}

fn load(n: usize) -> String {
    format!(r#"{{"type":"load","msg_id":{n}}}"#)
}

fn list(n: usize) -> String {
    format!(r#"{{"type":"list","msg_id":{n}}}"#)
}

fn count(n: usize) -> String {
    format!(r#"{{"type":"count","msg_id":{n}}}"#)
}

fn line(n: usize, body: fn(usize) -> String) -> String {
    format!(r#"{{"id":{},"src":"c2","dest":"n0","body":{}}}"#, 2 * n, body(n)) + "\n"
}

/// The lines of one run.
pub(crate) enum Input {
    File(NamedTempFile),
    /// Lines that are sent one at a time. A file can't hold the replies to calls, whose ids are random.
    Conversation(String),
}

impl Workload {
    /// Returns the number of requests that count as this many short messages.
    pub(crate) fn count(&self, messages: usize) -> usize {
        messages.div_ceil(self.weight)
    }

    /// Returns the lines before the first measured request. Each has a reply.
    pub(crate) fn handshake(&self) -> String {
        INIT.to_owned() + &self.setup.map_or_default(|setup| line(0, setup))
    }

    /// Returns the requests with these numbers.
    pub(crate) fn requests(&self, numbers: Range<usize>) -> String {
        numbers.map(|n| line(n, self.request)).collect()
    }

    /// Returns the handshake and `count` requests.
    pub(crate) fn lines(&self, count: usize) -> String {
        self.handshake() + &self.requests(1..count + 1)
    }

    /// Prepares the handshake and `count` requests for a run.
    pub(crate) fn input(&self, count: usize) -> io::Result<Input> {
        let lines = self.lines(count);
        if self.has_calls {
            return Ok(Input::Conversation(lines));
        }

        let mut file = NamedTempFile::new()?;
        file.write_all(lines.as_bytes())?;
        Ok(Input::File(file))
    }
}
