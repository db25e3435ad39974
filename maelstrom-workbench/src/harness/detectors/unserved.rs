//! The liveness check after a run: once all faults have ended, the cluster has to serve each type of request again.
//!
//! Timeouts and refusals are legal during a fault, so a history can't show that a cluster is down for good. [`Unserved`] tracks how the
//! requests of the load end. At the end of the run it lists what the cluster still owes, the scheduler repeats those requests, and
//! their replies settle the list. A cluster can owe two things:
//!
//! - **Service.** A type of request that was served earlier, and not since, has to be served by some node. Any request of the type will do.
//! - **A reply.** A request that timed out has to get any reply from its node. In Maelstrom's workloads that holds for each node. With
//!   a model, backups may ignore clients, so it is enough that another node serves the request. Without a model, a request may block.
//!
//! A request that the model refuses may wait or be turned away, as one for a lock that is held.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{ErrorCode, driver_api::once::KEYED};
use maelstrom_check::__private::Cause;

use super::mistakes::shown_name;
use crate::{
    Value,
    base::history::History,
    harness::{
        checker::{CheckResult, Evidence, format},
        operation::op_of_call,
        reply::{ErrorClass, ErrorReply},
        workload::{Op, RequestBody, Workload, is_of_maelstrom},
    },
};

/// The outcomes of a load's requests and, after the run, what the cluster still owes.
pub(crate) struct Unserved<'w> {
    workload: &'w dyn Workload,
    /// The request that each worker is waiting for.
    current: Vec<Option<Request>>,
    by_type: BTreeMap<String, Outcomes>,
    owed: Vec<Owed>,
}

/// A request of a worker.
#[derive(Clone)]
pub(crate) struct Request {
    pub(crate) body: RequestBody,
    pub(crate) worker: usize,
    pub(crate) node: usize,
    pub(crate) timeout: Duration,
    /// The index of its operation in the history.
    pub(crate) invocation: usize,
}

/// How the requests of one type have ended in the run. Requests are identified by the indices of their invocations.
#[derive(Default)]
struct Outcomes {
    has_model: bool,
    /// The first and the last request that each node has served.
    served: BTreeMap<usize, (usize, usize)>,
    first_timeout: Option<usize>,
    /// The names of the errors that nodes have replied with.
    errors: BTreeSet<&'static str>,
    /// The last request, unless it was served.
    unserved: Option<Request>,
    /// The last request at each node, if it timed out.
    timed_out: BTreeMap<usize, Request>,
}

/// A request that has to be repeated.
pub(crate) struct Owed {
    pub(crate) kind: String,
    pub(crate) request: Request,
    pub(crate) need: Need,
    /// The last error with which each node has answered a repeated request of this type.
    errors: BTreeMap<usize, ErrorCode>,
    /// The text of the last of those errors.
    last_error: String,
}

/// What settles an [`Owed`] request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    /// Any node serves any request of the same type.
    Service,
    /// The node that received the request replies to a repetition of it.
    Reply,
    /// The node that received the request replies to a repetition of it, or any node serves such a repetition.
    ReplyOrService,
}

/// A request that is sent after the run.
pub(crate) struct Probe {
    pub(crate) kind: String,
    pub(crate) body: RequestBody,
    pub(crate) node: usize,
    /// The invocation of the request that it repeats, unless it is newly drawn from the load.
    pub(crate) repeats: Option<usize>,
}

impl<'w> Unserved<'w> {
    pub(crate) fn new(workload: &'w dyn Workload) -> Self {
        Self { workload, current: Vec::new(), by_type: BTreeMap::new(), owed: Vec::new() }
    }

    pub(crate) fn requested(&mut self, request: Request) {
        let worker = request.worker;
        if self.current.len() <= worker {
            self.current.resize_with(worker + 1, || None);
        }
        self.current[worker] = Some(request);
    }

    /// Records the reply to a worker's request, or `None` after a timeout. `type_of` returns the type of that request.
    pub(crate) fn ended<K: AsRef<str>>(
        &mut self,
        worker: usize,
        reply: Option<&Value>,
        type_of: impl FnOnce(&RequestBody) -> K,
    ) {
        let Some(request) = self.current.get_mut(worker).and_then(Option::take) else { return };
        let kind = type_of(&request.body);
        let kind = kind.as_ref();

        if let Some(outcomes) = self.by_type.get_mut(kind) {
            return outcomes.add(request, reply);
        }
        let mut outcomes = Outcomes { has_model: self.workload.has_model_of(kind), ..Outcomes::default() };
        outcomes.add(request, reply);
        self.by_type.insert(kind.to_owned(), outcomes);
    }

    /// Lists what the cluster owes at the end of the run, apart from the `exempt` types. Only the nodes for which `must_reply` holds
    /// can owe a reply.
    pub(crate) fn conclude_run(
        &mut self,
        exempt: &BTreeSet<String>,
        has_faults: bool,
        must_reply: impl Fn(usize) -> bool,
    ) {
        let is_of_maelstrom = is_of_maelstrom(self.workload);

        for (kind, outcomes) in self.by_type.iter().filter(|(kind, _)| !exempt.contains(*kind)) {
            let mut owe = |request: &Request, need| {
                self.owed.push(Owed {
                    kind: kind.clone(),
                    request: Request { body: without_key(&request.body, self.workload), ..*request },
                    need,
                    errors: BTreeMap::new(),
                    last_error: String::new(),
                });
            };

            for request in outcomes.timed_out.values().filter(|request| must_reply(request.node)) {
                // Without a fault, nothing but a deadlock silences one of several nodes that serve side by side.
                if is_of_maelstrom || outcomes.has_model && !has_faults && outcomes.has_shared(request.node) {
                    owe(request, Need::Reply);
                } else if outcomes.has_model && outcomes.unserved.is_some() {
                    owe(request, Need::ReplyOrService);
                }
            }
            if let Some(request) = outcomes.unserved.as_ref().filter(|_| !outcomes.served.is_empty()) {
                owe(request, Need::Service);
            }
        }
    }

    pub(crate) fn owed(&self) -> &[Owed] {
        &self.owed
    }

    /// Whether a probe is still worth sending: the request that it repeats may have been settled since it was planned.
    pub(crate) fn is_needed(&self, probe: &Probe) -> bool {
        probe.repeats.is_none_or(|repeated| self.owed.iter().any(|owed| owed.request.invocation == repeated))
    }

    /// Settles what the reply to a probe settles.
    pub(crate) fn probe_answered(&mut self, probe: &Probe, reply: &Value) {
        let Some(outcomes) = self.by_type.get(&probe.kind) else { return };
        let error = ErrorReply::of(reply);
        let is_served = counts_as_served(error, outcomes.has_model);

        self.owed.retain_mut(|owed| {
            if owed.kind != probe.kind {
                return true;
            }
            if let Some(error) = error {
                owed.errors.insert(probe.node, error.code);
                owed.last_error = shown_name(reply.get("text").and_then(Value::as_str).unwrap_or_default());
            }

            let is_same = probe.repeats == Some(owed.request.invocation);
            let is_own_reply = is_same && probe.node == owed.request.node;
            !match owed.need {
                Need::Service => is_served,
                Need::Reply => is_own_reply,
                Need::ReplyOrService => is_own_reply || is_same && is_served,
            }
        });
    }

    /// Handles a message from a node to a client that is not the reply to a probe, and drops the owed requests that it accounts
    /// for. The node is still working off a backlog, behind which the probes wait.
    pub(crate) fn late_reply(&mut self, node: usize, body: &Value) {
        let is_served = body.get("in_reply_to").is_some() && counts_as_served(ErrorReply::of(body), false);

        self.owed.retain(|owed| match owed.need {
            Need::Service => !is_served,
            Need::Reply => owed.request.node != node,
            Need::ReplyOrService => owed.request.node != node && !is_served,
        });
    }

    /// Drops the requests that the model may refuse, given the history and then the `probes`, each with its sender.
    pub(crate) fn consult_model(&mut self, history: &History, probes: &[(&Probe, &str)]) {
        let Self { workload, by_type, owed, .. } = self;
        let as_call = |&(probe, sender): &(&Probe, _)| (op_of_request(&probe.body), sender);
        let all: Vec<_> = probes.iter().map(as_call).collect();

        // The model refuses the second copy of a `create`. That can explain why one request waits, but not why its whole type is down.
        let drawn = || probes.iter().filter(|(probe, _)| probe.repeats.is_none());
        let first_node = drawn().next().map(|(probe, _)| probe.node);
        let without_copies: Vec<_> =
            drawn().filter(|(probe, _)| Some(probe.node) == first_node).map(as_call).collect();

        owed.retain(|owed| {
            // Nodes that have replied with an error of the model don't wait in its place. So a `cas` has to
            // be answered, but a request for a blocking lock need not be.
            let excuses = |error: &str| {
                owed.need != Need::Service
                    || owed.errors.values().any(|code| code.name() == error)
                    || !by_type[&owed.kind].errors.contains(error)
            };
            let probes = if owed.need == Need::Service { &without_copies } else { &all };
            !workload.model_refuses(history, probes, &owed.kind, &excuses)
        });
    }

    /// Returns the unknown result if something is still owed after a number of `tries`, which took this `time`.
    pub(crate) fn result(&self, nodes: &[String], tries: u32, time: Duration) -> Option<CheckResult> {
        let (of_service, of_replies): (Vec<_>, Vec<_>) =
            self.owed.iter().partition(|owed| owed.need == Need::Service);
        let is_of_maelstrom = is_of_maelstrom(self.workload);
        let is_hang = of_service.is_empty() || is_of_maelstrom && !of_replies.is_empty();

        let shown = if is_hang { of_replies } else { of_service };
        let first = shown.iter().min_by_key(|owed| owed.request.invocation)?;
        let mut evidence = vec![first.request.invocation];
        let effort = format!("{tries} more tries in {} s without faults", time.as_secs());

        let text = if is_hang {
            let describe = |owed: &&Owed| format!("`{}` at {}", owed.kind, nodes[owed.request.node]);
            format!(
                "a node seems to hang: after the run, {} got no reply to {effort}.\n\
                 Look for a deadlock, or for a lost message that is never sent again.",
                format::list(&shown.iter().map(describe).collect::<Vec<_>>(), "and"),
            )
        } else {
            evidence.extend(self.by_type[&first.kind].served.values().map(|(_, last)| *last).max());
            format!(
                "the cluster has stopped serving: after the run, no node served {} in {effort}.\n\
                 Look for a deadlock, for a flag or a lock that an error leaves set, or for a lost message that is never sent again.",
                format::list(&shown.iter().map(|owed| owed.describe_errors(nodes)).collect::<Vec<_>>(), "or"),
            )
        };

        let remedy = if is_of_maelstrom {
            "If a node may stay silent, say so with `.availability(RequiredAvailability::AtLeast(0.0))` or `--availability 0`"
                .to_owned()
        } else {
            exemption_advice(self.owed.iter().map(|owed| &*owed.kind))
        };

        // The result's `error` stays without the settings, for tests that can't change them.
        let explanation = format!("{text}\nIf the nodes need longer, raise `recovery_time`. {remedy}");
        Some(Cause::NoReply.unknown(text).explain(Some(explanation)).prove(Evidence::of(evidence)))
    }
}

impl Outcomes {
    fn add(&mut self, request: Request, reply: Option<&Value>) {
        let Request { node, invocation, .. } = request;

        let Some(reply) = reply else {
            self.first_timeout = Some(self.first_timeout.map_or(invocation, |first| first.min(invocation)));
            self.timed_out.insert(node, request.clone());
            self.unserved = Some(request);
            return;
        };
        let error = ErrorReply::of(reply);
        self.timed_out.remove(&node);
        self.errors.extend(error.map(|error| error.code.name()));

        if counts_as_served(error, self.has_model) {
            self.served.entry(node).or_insert((invocation, invocation)).1 = invocation;
            self.unserved = None;
        } else {
            self.unserved = Some(request);
        }
    }

    /// Whether this node has served requests concurrently with another node: both began before any timeout, and the other one did
    /// not just take over.
    fn has_shared(&self, node: usize) -> bool {
        let Some(&(first, last)) = self.served.get(&node) else { return false };
        let is_early = |invocation| self.first_timeout.is_none_or(|timeout| invocation < timeout);

        let mut others = self.served.iter().filter(|(other, _)| **other != node);
        is_early(first) && others.any(|(_, &(other, _))| is_early(other) && other < last)
    }
}

impl Owed {
    /// Returns the type of the request, and how the nodes have turned it away.
    fn describe_errors(&self, nodes: &[String]) -> String {
        let mut by_error: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (node, code) in &self.errors {
            by_error.entry((code.number(), code.name())).or_default().push(&nodes[*node]);
        }

        let errors: Vec<_> = by_error
            .iter()
            .map(|((number, name), nodes)| {
                format!("error {number}, {name}, at {}", format::list(nodes, "and"))
            })
            .collect();
        let replies = if errors.is_empty() { "no reply".to_owned() } else { errors.join("; ") };
        let text =
            if self.last_error.is_empty() { String::new() } else { format!(": {:?}", self.last_error) };
        format!("`{}` ({replies}{text})", self.kind)
    }
}

/// Returns the advice that exempts these types of request from the check.
fn exemption_advice<'k>(kinds: impl IntoIterator<Item = &'k str>) -> String {
    let kinds: BTreeSet<_> = kinds.into_iter().collect();
    let calls: Vec<_> = kinds.iter().map(|kind| format!(".allow_unanswered({kind:?})")).collect();

    format!(
        "If a request may wait or be refused for good, as with a long poll or a used-up quota, add `{}`",
        calls.concat()
    )
}

/// Whether a reply with this error, or with none, shows that a node serves. A model's further errors are known only after a replay.
fn counts_as_served(error: Option<ErrorReply<'_>>, has_model: bool) -> bool {
    error.is_none_or(|error| match error.code {
        ErrorCode::TemporarilyUnavailable => false,
        // The request does not fit the node, as after an upgrade.
        ErrorCode::NotSupported | ErrorCode::MalformedRequest => true,
        _ if has_model => error.class() == ErrorClass::Result,
        // A node's own code, such as one for "sold out", is a decision of its handler.
        ErrorCode::Other(0..) => true,
        code => code.is_definite(),
    })
}

/// Removes the idempotency key from a request. With its key, a repetition would only get the stored outcome of the first attempt.
fn without_key(body: &RequestBody, workload: &dyn Workload) -> RequestBody {
    if body.message_type() == KEYED { workload.request(&op_of_request(body)) } else { body.clone() }
}

/// Returns a request as an operation in the node's own types.
fn op_of_request(body: &RequestBody) -> Op {
    op_of_call(body.to_string().parse().unwrap_or_default())
}
