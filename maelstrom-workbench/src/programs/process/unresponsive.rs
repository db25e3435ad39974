//! Diagnoses why a node does not answer, as far as its pipes show that. The node is examined after the run,
//! before it is killed.
//!
//! The node's stdin stays open until the run is over, because Maelstrom never closes it.

use std::{thread, time::Duration};

use super::{
    activity::{ProgramTime, is_stopped_by_terminal},
    envelope,
    lines::{Fill, Line, excerpt},
    node::NodeProcess,
};
use crate::{
    base::layout::role_of,
    harness::{
        detectors::mistakes::{Mistake, Unresponsive},
        reply::{body_of, type_of},
    },
};

/// How long a node gets to show that it is only slow.
const SLOW_REPLY_TIMEOUT: Duration = Duration::from_millis(300);
/// How long a node gets to exit after its input is closed. Exiting flushes its output.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Returns the mistake that keeps a node from answering, if one shows. May close its input.
pub(super) fn examine(process: &mut NodeProcess, Unresponsive { node, f }: Unresponsive) -> Option<Mistake> {
    if let Some(mistake) = stop_by_terminal(process, node).or_else(|| unended_message(process, node)) {
        return Some(mistake.causing_timeout(f));
    }

    let is_in_handshake = f.is_none();
    let has_written = !process.last_output.is_empty();
    if next_reply(process, SLOW_REPLY_TIMEOUT).is_some() {
        return None;
    }
    let has_unread_input = process.has_unread_input();
    let logged_reply = process.last_errors.lines().into_iter().find(|line| is_reply(line));
    let logged_cause = process.stack_trace.cause().map(str::to_owned);

    process.stdin = None;
    let flushed = next_reply(process, EXIT_TIMEOUT).filter(|_| !has_unread_input);

    if let Some(line) = flushed {
        let description = "wrote its reply only when its input was closed after the run";
        let fix = "flush stdout after each message, and handle each line as it arrives instead of reading all input first";
        Some(Mistake::new(node, description, fix).with_line(&line))
    } else if let Some(cause) = logged_cause {
        let fix = "see its log, since a handler that fails sends no reply";
        Some(Mistake::new(node, "logged a stack trace", fix).with_line(&cause))
    } else if let Some(line) = logged_reply.filter(|_| !has_written) {
        let fix = "messages go to stdout, and only logs to stderr";
        Some(Mistake::new(node, "wrote its reply to stderr", fix).with_line(&line))
    } else if has_unread_input && has_written {
        let fix = "a handler that waits, as for a reply, must not block the loop that reads stdin";
        Some(Mistake::new(node, "stopped reading its input", fix))
    } else if has_unread_input {
        let fix =
            "read one message from each line of stdin, and start within ten seconds, without compiling first";
        Some(Mistake::new(node, "did not read its input", fix))
    } else if is_in_handshake && !has_written {
        let fix = "reply to `init` with `init_ok` on stdout, end the line with a newline, and flush";
        Some(Mistake::new(node, "read its `init`, but wrote nothing", fix))
    } else {
        None
    }
}

/// Returns the mistake if the operating system has stopped the node for using the terminal, which only the foreground process
/// group may do.
pub(super) fn stop_by_terminal(process: &NodeProcess, node: usize) -> Option<Mistake> {
    let description = "was stopped because it used the terminal";
    let fix = "a node can't ask for a password or any other input there, so do that before the test";

    is_stopped_by_terminal(process.group?).then(|| Mistake::new(node, description, fix))
}

/// Finds a whole message after the last line break of its output. This does not disturb the node.
pub(super) fn unended_message(process: &NodeProcess, node: usize) -> Option<Mistake> {
    let rest = process.unended_output();
    envelope::read(rest).ok()?;

    let description = "wrote a message without a line end";
    let fix = "end each message with a newline (\\n)";
    Some(Mistake::new(node, description, fix).with_line(&excerpt(rest)))
}

/// Waits for a successful reply to a client. Errors do not count, since the end of input makes pending calls fail.
fn next_reply(process: &mut NodeProcess, timeout: Duration) -> Option<String> {
    let mut time = ProgramTime::start(process.group);

    while time.elapsed() < timeout {
        // A full pipe would block the node. The log can fail to be written, which the run has reported.
        let _ = process.read_errors();
        let fill = process.read_output();

        while let Some(line) = process.next_line() {
            let Line::Whole(line) = line else { continue };
            if str::from_utf8(line).is_ok_and(is_reply) {
                return Some(excerpt(line));
            }
        }

        match fill {
            Fill::Bytes(_) => {}
            Fill::Nothing => thread::sleep(POLL_INTERVAL),
            Fill::End => break,
        }
    }
    None
}

fn is_reply(line: &str) -> bool {
    let Ok(message) = envelope::read(line.as_bytes()) else { return false };
    let is_success = |body| type_of(&body).is_some_and(|kind| kind != "error");

    role_of(&message.dest) == "c" && body_of(&message.line).is_some_and(is_success)
}
