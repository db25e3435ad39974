//! Detects requests that got no reply at all, not even a late one.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom_check::__private::rule::MIN_SILENT_REQUESTS;

use crate::{
    Value,
    harness::{
        network::Address,
        record::{Diagnostic, DiagnosticKind},
        reply::body_of,
    },
};

/// The nodes and the types of requests that have been silent so far.
#[derive(Debug, Default)]
pub(crate) struct Silence {
    /// The nodes that have sent anything to a client since the set-up.
    repliers: BTreeSet<usize>,
    /// The types of requests that any node has answered.
    answered: BTreeSet<String>,
    /// The requests without a reply, by client and `msg_id`. Only those are kept whose node or type was still silent.
    unanswered: BTreeMap<(Address, u64), Request>,
    /// The type of each node's latest request, if that type was still silent.
    latest: BTreeMap<usize, String>,
    /// The first call of a service that has followed a request of each such type.
    calls: BTreeMap<String, ServiceCall>,
}

/// A node's request to a service, such as `lin-kv`.
#[derive(Debug)]
pub(crate) struct ServiceCall {
    pub(crate) node: usize,
    pub(crate) service: String,
}

/// A request of an operation.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) node: usize,
    /// The request's type.
    pub(crate) kind: String,
    pub(crate) sent: Duration,
}

/// Who or what was silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Silent<'s> {
    Node(usize),
    Kind(&'s str),
}

impl Silence {
    pub(crate) fn requested(&mut self, client: Address, msg_id: u64, request: Request) {
        if self.answered.contains(&request.kind) {
            self.latest.remove(&request.node);
        } else {
            self.latest.insert(request.node, request.kind.clone());
        }

        if !self.repliers.contains(&request.node) || !self.answered.contains(&request.kind) {
            self.unanswered.insert((client, msg_id), request);
        }
    }

    /// Records a message of a node to a client, which may no longer be waiting.
    pub(crate) fn replied(&mut self, node: usize, client: Address, line: &str) {
        self.repliers.insert(node);

        // Nearly all replies go to a client without an unanswered request, and need not be parsed.
        if self.unanswered.range((client, 0)..=(client, u64::MAX)).next().is_none() {
            return;
        }

        let msg_id = body_of(line).and_then(|body| body.get("in_reply_to").and_then(Value::as_i64));
        let msg_id = msg_id.and_then(|msg_id| u64::try_from(msg_id).ok());
        if let Some(request) = msg_id.and_then(|msg_id| self.unanswered.remove(&(client, msg_id))) {
            self.answered.insert(request.kind);
        }
    }

    /// Records a node's request to a service, which suggests that a handler has begun to serve the node's latest request.
    pub(crate) fn called_service(&mut self, node: usize, service: &str) {
        if let Some(kind) = self.latest.remove(&node) {
            self.calls.entry(kind).or_insert_with(|| ServiceCall { node, service: service.to_owned() });
        }
    }

    /// Returns a call of a service that has followed a request of this type.
    pub(crate) fn call_after(&self, kind: &str) -> Option<&ServiceCall> {
        self.calls.get(kind)
    }

    /// Returns the types of which there were requests, but no reply.
    pub(crate) fn unanswered_types(&self) -> BTreeSet<&str> {
        let kinds = self.unanswered.values().map(|request| request.kind.as_str());
        kinds.filter(|kind| !self.answered.contains(*kind)).collect()
    }

    /// Returns a problem for each node and each type of request that gave no reply to any of several requests.
    pub(crate) fn problems(&self, sent_by: Duration, nodes: &[String]) -> Vec<Diagnostic> {
        let problem = |(silent, count)| {
            let (failed_node, text) = match silent {
                Silent::Node(node) => {
                    let name = &nodes[node];
                    (Some(name.clone()), format!("{name} did not reply to any of {count} requests"))
                }
                Silent::Kind(kind) => (None, format!("no node replied to any of {count} `{kind}` requests")),
            };

            let text = format!("{text}, though there were no faults");
            Diagnostic { failed_node, ..Diagnostic::new(DiagnosticKind::Silence, text) }
        };
        self.silent(sent_by).into_iter().map(problem).collect()
    }

    /// Returns the nodes and request types that have never replied, each with its number of requests. One counts only if it has
    /// enough requests, of which the first was sent by `sent_by`.
    fn silent(&self, sent_by: Duration) -> Vec<(Silent<'_>, usize)> {
        let mut times: BTreeMap<Silent<'_>, Vec<Duration>> = BTreeMap::new();

        for request in self.unanswered.values() {
            if !self.repliers.contains(&request.node) {
                times.entry(Silent::Node(request.node)).or_default().push(request.sent);
            }
            // If no node has replied, their types say nothing more.
            if !self.answered.contains(&request.kind) && !self.repliers.is_empty() {
                times.entry(Silent::Kind(&request.kind)).or_default().push(request.sent);
            }
        }

        times.retain(|_, times| {
            times.len() >= MIN_SILENT_REQUESTS && times.iter().any(|sent| *sent <= sent_by)
        });
        times.into_iter().map(|(silent, times)| (silent, times.len())).collect()
    }
}
