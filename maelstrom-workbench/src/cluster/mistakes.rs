//! Mistakes in the use of the protocol, which would otherwise show as time-outs or not at all.
//!
//! A mistake is a warning, as Maelstrom tolerates it. It is a problem only where it explains why the set-up failed, or why a
//! kind of operation never succeeded.

use std::time::Duration;

use super::{
    Cluster, Problem, excerpt,
    state::{Flaw, Requester, Stray, TimedOut},
};
use crate::{
    Value,
    checker::format,
    harness::{recorder::NumberedLine, reply::type_of},
    history::{Kind, NO_REPLY, Process},
    nemesis::FaultKind,
    network::Address,
};

/// The length of a message in the description of a mistake, in characters.
pub(crate) const MAX_SHOWN: usize = 300;

/// The number of messages between nodes up to which timers can explain them.
const MIN_FLOOD: u64 = 50_000;

const COPY_THE_ID: &str = "copy the `msg_id` of the request's body to `in_reply_to` in the reply's body";

/// What a node did wrong.
#[derive(Clone, Debug)]
pub(crate) struct Mistake {
    node: usize,
    /// What it did, as the rest of a sentence: `replied without an id`.
    deed: String,
    /// What to do instead. Of the mistakes with the same fix, the first is reported.
    fix: &'static str,
    /// The beginning of a line that shows it.
    line: Option<String>,
    /// The function of an operation that certainly got no reply because of it.
    unanswered: Option<String>,
    time: Duration,
}

/// A node that did not answer its handshake, or let most of its operations time out.
#[derive(Clone, Debug)]
pub(crate) struct Unresponsive {
    pub(crate) node: usize,
    /// The function of the last of these operations; `None` in the handshake.
    pub(crate) f: Option<String>,
}

impl Mistake {
    pub(crate) fn new(node: usize, deed: impl Into<String>, fix: &'static str) -> Self {
        Self { node, deed: deed.into(), fix, line: None, unanswered: None, time: Duration::ZERO }
    }

    pub(crate) fn shown_by(self, line: &str) -> Self {
        Self { line: Some(as_written(line)), ..self }
    }

    /// Marks it as the certain cause of an operation's time-out.
    pub(crate) fn cause_of(self, f: Option<String>) -> Self {
        Self { unanswered: f, ..self }
    }

    /// Returns the deed and the fix, as the rest of a sentence about the node.
    pub(crate) fn advice(&self) -> String {
        format!("{}: {}", self.deed, self.fix)
    }

    fn text(&self, nodes: &[String]) -> String {
        let line = self.line.as_ref().map(|line| format!("\n{line}")).unwrap_or_default();
        format!("{} {}{line}", nodes[self.node], self.advice())
    }
}

impl Cluster<'_> {
    /// Records a mistake, unless one of its kind is known.
    pub(crate) fn mistake(&mut self, mistake: Mistake) {
        let is_same = |known: &Mistake| known.fix == mistake.fix && known.unanswered == mistake.unanswered;
        if !self.mistakes.iter().any(is_same) {
            self.mistakes.push(Mistake { time: self.now, ..mistake });
        }
    }

    /// Turns the mistakes into problems and warnings, when the run has ended.
    pub(crate) fn report_mistakes(&mut self) {
        let mut mistakes = std::mem::take(&mut self.mistakes);
        // A repeated id can also be a wrong one, which has a mistake of its own then.
        if mistakes.is_empty() {
            mistakes.extend(self.second_reply.take());
        }

        let operations = self.run.history.operations();
        let never_succeeded = |f: &String| !operations.iter().any(|it| it.kind == Kind::Ok && it.f == *f);
        let is_fatal = |mistake: &Mistake| {
            self.run.set_up_failed
                || !self.options.compat && mistake.unanswered.as_ref().is_some_and(never_succeeded)
        };
        let (fatal, others): (Vec<Mistake>, Vec<Mistake>) = mistakes.into_iter().partition(is_fatal);

        let mut fixes = Vec::new();
        let mut is_new = |mistake: &&Mistake| {
            let is_new = !fixes.contains(&mistake.fix);
            fixes.push(mistake.fix);
            is_new
        };
        let nodes = &self.options.nodes;
        let problem = |mistake: &Mistake| Problem { time: mistake.time, text: mistake.text(nodes) };

        // The cause comes before the time-out that it led to.
        self.run.problems.splice(0..0, fatal.iter().filter(&mut is_new).map(problem));
        self.warnings.extend(others.iter().filter(&mut is_new).map(|mistake| mistake.text(nodes)));
    }

    /// Returns the first node that seems not to answer, though it was neither killed nor paused.
    pub(crate) fn unresponsive_node(&self) -> Option<Unresponsive> {
        if let Some(node) = self.nodes.timed_out_in_handshake {
            return Some(Unresponsive { node, f: None });
        }
        if self.fault_kinds.iter().any(|kind| matches!(kind, FaultKind::Kill | FaultKind::Pause)) {
            return None;
        }

        // For each node, by how many its time-outs outnumber its replies, and the function of the last time-out.
        let mut balances: Vec<(i64, Option<&str>)> = vec![(0, None); self.options.nodes.len()];
        for completion in self.run.history.operations().iter().filter(|it| it.kind != Kind::Invoke) {
            let Process::Client(process) = completion.process else { continue };
            let Some(node) = self.run.schedule.node_of(process) else { continue };
            let (balance, last) = &mut balances[node];

            if completion.error.as_ref().and_then(Value::as_str) == Some(NO_REPLY) {
                *balance += 1;
                *last = Some(&completion.f);
            } else {
                *balance -= 1;
            }
        }

        let node = balances.iter().position(|(balance, _)| *balance > 0)?;
        Some(Unresponsive { node, f: balances[node].1.map(str::to_owned) })
    }

    /// Records a message to a client that has completed no request. Its body is `None` if it can't be read.
    pub(super) fn handle_stray(&mut self, node: usize, client: Address, body: Option<&Value>, line: &str) {
        // In other protocols than Maelstrom's, nodes may send clients messages of their own.
        let is_reply = |kind: &str| kind.ends_with("_ok") || kind == "error";
        if !self.has_maelstroms_workload() && !body.and_then(type_of).is_some_and(is_reply) {
            return;
        }

        let flaw = Flaw::of(body);
        if self.strays.is_late_reply(client, &flaw) {
            return;
        }

        if self.is_second_reply(client, &flaw) && self.second_reply.is_none() {
            let deed = format!("replied to a request of {} that had its reply", self.network.name(client));
            let fix = "only the first reply counts, so return after sending it";
            self.second_reply = Some(Mistake::new(node, deed, fix).shown_by(line));
        }

        self.strays.insert(Stray { node, client, time: self.now, flaw, line: as_written(line) });
    }

    /// Records a message of a node as a stray if its `src` is a client.
    pub(crate) fn check_for_unswapped_reply(&mut self, now: Duration, node: usize, src: &str, line: &str) {
        let Some(client) = self.network.find(src).filter(|src| self.network.is_client(*src)) else { return };

        self.strays.insert(Stray { node, client, time: now, flaw: Flaw::Unswapped, line: as_written(line) });
    }

    /// Looks for a message that was meant as the reply to a request that has timed out.
    pub(super) fn explain_timeout(&mut self, TimedOut { client, msg_id, requester, at }: TimedOut) {
        self.strays.abandon(client, msg_id);

        let (node, f) = match requester {
            Requester::Init(node) | Requester::SetUp(node, _) => (node, None),
            Requester::Worker(worker) => (self.node_of_worker(worker), self.workers[worker].function()),
        };
        let requested = at.saturating_sub(self.timeout_of(requester));
        let Some(stray) = self.strays.meant_for(client, node, requested) else { return };

        let (deed, fix) = self.describe(stray, client, msg_id);
        let mistake = Mistake { line: Some(stray.line.clone()), ..Mistake::new(stray.node, deed, fix) };

        // An id that is merely another one can be that of a repeated reply, while this request had no reply for a good reason.
        let may_be_repeated = matches!(stray.flaw, Flaw::OtherId(id) if id > 0 && id.unsigned_abs() < msg_id)
            || stray.client != client;
        if !may_be_repeated {
            self.mistake(mistake.cause_of(f.map(str::to_owned)));
        } else if self.fault_kinds.is_empty() {
            self.mistake(mistake);
        }
    }

    /// Returns the deed and the fix for a stray that was meant as the reply to a request.
    fn describe(&self, stray: &Stray, client: Address, msg_id: u64) -> (String, &'static str) {
        let (name, receiver) = (self.network.name(client), self.network.name(stray.client));

        match &stray.flaw {
            Flaw::Unswapped => (
                format!("sent its reply from {receiver} instead of to it"),
                "a reply swaps `src` and `dest` of its request",
            ),
            Flaw::Unreadable => (
                format!("sent {receiver} a reply that can't be read"),
                "nest values at most 128 levels deep, and keep numbers within the range of a 64-bit float",
            ),
            Flaw::NoId { similar: Some(similar) } => {
                (format!("replied to {receiver} with {similar} instead of \"in_reply_to\""), COPY_THE_ID)
            }
            Flaw::NoId { similar: None } => {
                (format!("replied to {receiver} without `in_reply_to`"), COPY_THE_ID)
            }
            Flaw::NotAnInteger(id) => (
                format!("replied to {receiver} with `in_reply_to` {id}, which is not an integer"),
                COPY_THE_ID,
            ),
            Flaw::OtherId(_) if stray.client != client => (
                format!("replied to {receiver}, which was not waiting, and not to {name}, which was"),
                "send each reply to the `src` of its own request",
            ),
            Flaw::OtherId(id) => (
                format!(
                    "replied to {name} with `in_reply_to` {id}, but its request had the `msg_id` {msg_id}"
                ),
                COPY_THE_ID,
            ),
        }
    }

    /// Whether a stray repeats the id of a request that was answered, though no fault has repeated a message.
    fn is_second_reply(&self, client: Address, flaw: &Flaw) -> bool {
        let Flaw::OtherId(id) = flaw else { return false };
        let last_id = || self.workers.iter().find_map(|worker| worker.last_msg_id_of(client)).unwrap_or(1);

        self.fault_kinds.is_empty() && *id > 0 && id.unsigned_abs() <= last_id()
    }

    /// Warns of a request to a service that lacks a field. Services take a missing field for null.
    pub(super) fn check_service_request(&mut self, node: usize, service: Address, body: &Value, line: &str) {
        let kind = type_of(body).unwrap_or_default();
        let (names, fix): (&[&str], _) = match kind {
            "read" => {
                (&["key", "msg_id"], "a `read` has a `key`, and a `msg_id` by which to match the reply")
            }
            "write" => (&["key", "value"], "a `write` has a `key` and a `value`"),
            "cas" => (&["key", "from", "to"], "a `cas` has a `key`, `from` and `to`"),
            "ts" => (&["msg_id"], "a `ts` has a `msg_id` by which to match the reply"),
            _ => return,
        };

        if let Some(missing) = names.iter().find(|name| body.get(name).is_none()) {
            let deed = format!("sent {} a `{kind}` without `{missing}`", self.network.name(service));
            self.mistake(Mistake::new(node, deed, fix).shown_by(line));
        }
    }

    /// Warns of the types of requests that no node has replied to, unless something else explains it. Programs often ignore
    /// a type that they have no handler for.
    pub(crate) fn warn_of_unanswered_types(&mut self) {
        let is_explained = !self.mistakes.is_empty() || !self.run.problems.is_empty();
        if is_explained
            || self.is_interrupted()
            || !self.fault_kinds.is_empty()
            || !self.has_maelstroms_workload()
        {
            return;
        }

        let texts = self.silence.unanswered_types().into_iter().map(|kind| {
            format!("no node replied to any `{kind}` request: add a handler that replies `{kind}_ok`, if there is none")
        });
        self.warnings.extend(texts);
    }

    /// Warns if nodes have sent each other far more messages than any protocol needs for the operations.
    pub(crate) fn check_for_flood(&mut self) {
        let nodes = self.options.nodes.len() as u64;
        let operations = self.run.history.invocations().count() as u64;
        let sent = self.run.servers.sent;

        // Flooding each value once over all links takes two messages for each pair of nodes.
        let plausible = (1_000 + 20 * nodes * nodes).saturating_mul(operations);
        if operations > 0 && sent > plausible.max(MIN_FLOOD) {
            self.warn(format!(
                "nodes sent each other {sent} messages for {}: forward only what is new to a node, and do not reply to \
                 replies",
                format::count(self.run.history.invocations().count(), "operation")
            ));
        }
    }

    /// Warns of an error reply whose code no client can read.
    pub(super) fn check_error_code(&mut self, node: usize, body: &Value, line: &str) {
        if type_of(body) == Some("error") && body.get("code").and_then(Value::as_integer).is_none() {
            let deed = "replied with an error that has no integer `code`, so its operation may have happened";
            let fix = "add one of Maelstrom's error codes, such as 20 for a key that does not exist";
            self.mistake(Mistake::new(node, deed, fix).shown_by(line));
        }
    }
}

/// Returns the beginning of a line, without the id that the network may have added.
fn as_written(line: &str) -> String {
    let beginning = excerpt(line, MAX_SHOWN);
    NumberedLine::parse(&beginning).map_or_else(|| beginning.into_owned(), |numbered| numbered.line)
}
