//! Detects mistakes in a node's use of Maelstrom's protocol, which would otherwise show only as timeouts, or
//! not at all.
//!
//! A mistake is a warning, as Maelstrom tolerates it. It is a problem only where it explains why the set-up failed, or why a
//! kind of operation never succeeded.
//!
//! | file | what it finds |
//! | --- | --- |
//! | `invalid_line.rs` | lines that are not messages |
//! | `messages.rs` | messages that can't mean what their sender wanted |
//! | `peers.rs` | messages between nodes without a type, and replies that can't complete their calls |
//! | `replies.rs`, `strays.rs` | replies to clients that reach no request |
//! | `silence.rs` | requests that are never answered |
//! | `symptoms.rs` | what only a whole run shows: nothing but crashes, mostly timeouts |
//!
//! `mistake.rs` has the description of a mistake, and its weight in the verdict.
//!
//! `Mistakes` is a group of detectors, each of which keeps its own state private. Three of them are visible fields of the
//! group, because the cluster calls them directly.

mod excerpts;
mod invalid_line;
mod messages;
mod mistake;
mod peers;
mod replies;
mod silence;
mod strays;
pub(crate) mod symptoms;

use std::{mem, time::Duration};

use maelstrom_check::WORKLOAD_CHECKERS;

pub(crate) use self::{
    excerpts::{MAX_SHOWN, shown_name},
    invalid_line::InvalidLine,
    mistake::Mistake,
    replies::{ClientMessage, ClientState},
    symptoms::Unresponsive,
};
use self::{
    invalid_line::InvalidLines,
    peers::PeerCalls,
    replies::Replies,
    silence::{Request, ServiceCall, Silence},
};
use super::unreadable::Unreadable;
use crate::{
    Value,
    base::layout::Layout,
    harness::{
        network::{InFlight, Network},
        operation::RequestHeader,
        record::{Diagnostic, Run},
        reply::type_of,
        workload::Workload,
    },
};

/// The detectors of mistakes, and what they have found. They change nothing of a run but its problems and warnings.
pub(crate) struct Mistakes {
    /// Whether the workload is one of Maelstrom's, in which clients get nothing but one reply to each request.
    has_maelstroms_workload: bool,
    /// The mistakes so far, one of each kind.
    pub(crate) found: Vec<Mistake>,
    /// The node that ended the run by not answering its `init` or the set-up request.
    pub(crate) timed_out_in_handshake: Option<usize>,
    pub(crate) invalid_lines: InvalidLines,
    peer_calls: PeerCalls,
    pub(crate) replies: Replies,
    silence: Silence,
    pub(crate) unreadable: Unreadable,
}

/// What the detectors are shown during a run.
impl Mistakes {
    pub(crate) fn new(nodes: &[String], layout: &Layout, workload: &dyn Workload) -> Self {
        Self {
            has_maelstroms_workload: WORKLOAD_CHECKERS.iter().any(|(name, _)| *name == workload.name()),
            found: Vec::new(),
            timed_out_in_handshake: None,
            invalid_lines: InvalidLines::default(),
            peer_calls: PeerCalls::default(),
            replies: Replies::default(),
            silence: Silence::default(),
            unreadable: Unreadable::new(nodes, layout),
        }
    }

    /// Records a mistake, unless one of its kind is known.
    pub(crate) fn add(&mut self, now: Duration, mistake: Mistake) {
        if !self.found.iter().any(|known| known.is_same_kind(&mistake)) {
            self.found.push(mistake.at(now));
        }
    }

    /// Notes a request of this type, which a correct node answers.
    pub(crate) fn note_request(&mut self, now: Duration, header: RequestHeader, kind: String) {
        self.silence.requested(header.client, header.msg_id, Request { node: header.node, kind, sent: now });
    }

    /// Notes a message to a client after the set-up, though the client may no longer be waiting.
    #[inline]
    pub(crate) fn note_reply(&mut self, message: ClientMessage<'_>) {
        self.silence.replied(message.node, message.client, message.line);
    }

    /// Examines a message to a client that has completed no request. Its body is `None` if it can't be read.
    pub(crate) fn check_stray(
        &mut self,
        message: ClientMessage<'_>,
        body: Option<&Value>,
        network: &Network,
        client: ClientState,
    ) {
        // In other protocols than Maelstrom's, nodes may send clients messages of their own.
        let is_reply = body.and_then(type_of).is_some_and(|kind| kind.ends_with("_ok") || kind == "error");
        // The caller of a live cluster takes nothing but its reply, whatever the type of that is.
        let has_id = body.is_some_and(|body| body.get("in_reply_to").is_some());
        let is_for_caller = client.is_live && (has_id || client.is_waiting);

        if self.has_maelstroms_workload || is_reply || is_for_caller {
            self.replies.check_stray(message, body, network, client);
        }
    }

    /// Examines a reply that has completed a request.
    pub(crate) fn check_error_code(&mut self, message: ClientMessage<'_>, body: &Value) {
        if let Some(mistake) = messages::check_error_code(message.node, body) {
            self.add(message.time, mistake.with_line(message.line));
        }
    }

    pub(crate) fn check_service_request(
        &mut self,
        now: Duration,
        message: &InFlight,
        body: &Value,
        network: &Network,
    ) {
        if !network.is_node(message.src) {
            return;
        }

        let (node, service) = (message.src.0, network.name(message.dest));
        self.silence.called_service(node, service);
        if let Some(mistake) = messages::check_service_request(node, service, body) {
            self.add(now, mistake.with_line(&message.line));
        }
    }

    pub(crate) fn check_peer_message(
        &mut self,
        now: Duration,
        node: usize,
        dest: usize,
        line: &str,
        names: &[String],
    ) {
        if let Some(mistake) = self.peer_calls.check(node, dest, line, names) {
            self.add(now, mistake.with_line(line));
        }
    }
}

/// What the detectors report.
impl Mistakes {
    /// Turns the mistakes into problems and warnings, when the run has ended.
    pub(crate) fn take_diagnostics(&mut self, run: &Run, is_like_maelstrom: bool) -> Vec<Diagnostic> {
        let mut mistakes = mem::take(&mut self.found);

        // A repeated id can also be a wrong one, which has a mistake of its own then.
        if mistakes.is_empty() {
            mistakes.extend(self.replies.take_second_reply());
        }
        mistake::diagnostics(mistakes, run, is_like_maelstrom)
    }

    /// Returns a problem for each node and each type of request that has given no reply for longer than `timeout`, in a run
    /// without faults.
    pub(crate) fn silent(&self, now: Duration, timeout: Duration, nodes: &[String]) -> Vec<Diagnostic> {
        // Outside Maelstrom's workloads a request may rightly block, as one for a lock does.
        let sent_by = now.checked_sub(timeout).filter(|_| self.has_maelstroms_workload);
        sent_by.map_or_default(|sent_by| self.silence.problems(sent_by, nodes))
    }

    /// Warns of the types of requests that got no reply in a whole run without faults, unless something else explains it.
    pub(crate) fn unanswered_types(&self, run: &Run) -> Vec<Diagnostic> {
        let is_explained = !self.found.is_empty() || !run.problems.is_empty();
        if is_explained || !self.has_maelstroms_workload {
            return Vec::new();
        }

        let warning = |kind| {
            let advice = match self.silence.call_after(kind) {
                Some(ServiceCall { node, service }) => format!(
                    ", although {} called {service} after it got one: check that the handler gets that reply, and then replies `{kind}_ok`. \
                     It deadlocks if it waits while it holds a lock that the reply needs",
                    run.schedule.nodes[*node]
                ),
                None => format!(": add a handler that replies `{kind}_ok`, if there is none"),
            };
            Diagnostic::remark(format!("no node replied to any `{kind}` request{advice}"))
        };
        self.silence.unanswered_types().into_iter().map(warning).collect()
    }

    pub(crate) fn unresponsive_node(&self, run: &Run, may_have_stopped: bool) -> Option<Unresponsive> {
        match self.timed_out_in_handshake {
            Some(node) => Some(Unresponsive { node, f: None }),
            None if may_have_stopped => None,
            None => symptoms::mostly_timeouts(run),
        }
    }
}
