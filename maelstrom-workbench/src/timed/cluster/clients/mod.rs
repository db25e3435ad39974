//! Clients: their requests and replies, and the operations of workers.
//!
//! | file | job |
//! | --- | --- |
//! | `worker.rs` | a client of the load, which performs one operation at a time |
//! | `call_with_options.rs` | the timeout, deadline and retries of a worker's call |
//! | `pending_requests.rs` | the requests of workers and handshakes that have no reply yet |
//! | `scenario.rs` | the clients of scenarios |
//! | `callers.rs`, `call.rs` | the clients of a live cluster, and their requests |

pub(super) mod call;
mod call_with_options;
pub(super) mod callers;
mod pending_requests;
mod scenario;
mod worker;

use std::{collections::BTreeSet, time::Duration};

pub(super) use self::{
    call_with_options::CallWithOptions,
    pending_requests::{Pending, Requester},
    worker::{NextMove, Worker},
};
use self::{callers::Callers, pending_requests::PendingRequests, scenario::ScenarioClients};
use super::{
    earlier,
    recording::Recording,
    transport::{Outgoing, Transport},
};
pub(super) use crate::harness::operation::RequestHeader;
use crate::{
    Value,
    base::layout::Roster,
    harness::{
        derived::Replies,
        detectors::mistakes::ClientState,
        handshake::Stage,
        network::{Address, InFlight, Network},
        operation::Completion,
        reply::body_of,
        schedule::Schedule,
        workload::{GeneratorContext, RequestBody, Workload},
    },
    timed::config::ClusterOptions,
};

/// The clients of a run. They prepare messages, which the cluster sends.
pub(crate) struct Clients<'w> {
    workload: &'w dyn Workload,
    pub(super) workers: Vec<Worker<'w>>,
    pub(super) requests: PendingRequests,
    /// Whether the nodes are processes that may start slowly.
    pub(super) allows_slow_starts: bool,
    /// The workers that pause before a retry, by the end of the pause.
    retries: BTreeSet<(Duration, usize)>,
    /// The replies to which the operations of a replayed schedule refer.
    pub(super) replies: Replies,
    pub(super) scenario: Option<ScenarioClients>,
    /// The clients for requests from outside, which only a live cluster has.
    pub(super) callers: Option<Callers>,
}

/// What a message to a client has turned out to be.
pub(crate) enum Receipt {
    /// A message for a scenario or a live cluster's caller, which the backend takes.
    ForHost,
    /// An error that has ended the request of such a caller, with its body.
    ErrorForCaller(Value),
    /// The reply to a request, with its body.
    Reply(Pending, Value),
    /// A message that completes no request, with its body if that can be read.
    Stray(Option<Value>),
}

impl<'w> Clients<'w> {
    pub(crate) fn new(
        config: &ClusterOptions,
        workload: &'w dyn Workload,
        transport: &mut Transport,
    ) -> Self {
        Self {
            workload,
            workers: (0..config.concurrency as u64).map(|process| Worker::new(process, workload)).collect(),
            requests: PendingRequests::default(),
            allows_slow_starts: false,
            retries: BTreeSet::new(),
            replies: Replies::default(),
            scenario: config.has_scripts().then(|| ScenarioClients::new(transport.network.open_client())),
            callers: None,
        }
    }

    #[inline]
    pub(crate) fn is_live(&self) -> bool {
        self.callers.is_some()
    }

    pub(crate) fn callers(&self) -> &Callers {
        self.callers.as_ref().expect("the cluster is live")
    }

    pub(crate) fn callers_mut(&mut self) -> &mut Callers {
        self.callers.as_mut().expect("the cluster is live")
    }

    /// Returns the time of the next timeout or retry.
    #[inline]
    pub(crate) fn deadline(&self) -> Option<Duration> {
        earlier(self.requests.deadline(), self.retries.first().map(|(due, _)| *due))
    }

    /// Prepares a request, and starts its timeout.
    pub(crate) fn request(
        &mut self,
        now: Duration,
        requester: Requester,
        header: RequestHeader,
        body: &RequestBody,
        config: &ClusterOptions,
        transport: &mut Transport,
    ) -> Outgoing {
        let RequestHeader { client, node, msg_id } = header;
        let (timeout, trigger) = match requester {
            Requester::Worker(k) => (self.workers[k].timeout(config), Some(self.workers[k].trigger())),
            Requester::Handshake(..) if self.allows_slow_starts => (Stage::Init.timeout(), None),
            Requester::Handshake(_, stage) => (stage.timeout(), None),
        };

        self.requests.insert(Pending { client, msg_id, requester, sent: now, timeout_at: now + timeout });
        transport.prepare_request(client, node, body.fields(), Some(msg_id), trigger)
    }

    /// Matches a message to a client with its request.
    pub(crate) fn receive(
        &mut self,
        message: &InFlight,
        network: &Network,
        recording: &mut Recording,
    ) -> Receipt {
        if let Some(scenario) = &mut self.scenario
            && scenario.receive(message, network, recording)
        {
            return Receipt::ForHost;
        }

        let pending = self.requests.get(message.dest);
        if let (Some(callers), None) = (&mut self.callers, pending) {
            return callers.receive(message, recording);
        }

        match (body_of(&message.line), pending) {
            (Some(body), Some(request)) if body.get("in_reply_to") == Some(&request.msg_id.into()) => {
                self.requests.remove(message.dest);
                Receipt::Reply(request, body)
            }
            (body, _) => Receipt::Stray(body),
        }
    }

    /// Ends a worker's attempt, and plans another if its call wants one. Returns the completion of its operation, unless that goes on.
    pub(crate) fn end_attempt(
        &mut self,
        worker: usize,
        completion: Completion,
        elapsed: Duration,
        config: &ClusterOptions,
        recording: &Recording,
    ) -> Option<Completion> {
        let end = self.workers[worker].end_attempt(completion, elapsed, config, recording);

        if let Some(pause) = end.pause {
            self.retries.insert((recording.now + pause, worker));
        }
        end.completion
    }

    /// Completes the open operations with an idempotency key of scenarios and callers. Only a further attempt could have decided
    /// their outcome.
    pub(crate) fn close_keyed_operations(&mut self, recording: &mut Recording) {
        if let Some(scenario) = &mut self.scenario {
            scenario.take_keyed().close(recording.recorder());
        }
        if let Some(callers) = &mut self.callers {
            callers.take_keyed().close(recording.recorder());
        }
    }

    /// Removes the next retry, with its worker, if it is due.
    #[inline]
    pub(crate) fn take_due_retry(&mut self, now: Duration) -> Option<(usize, CallWithOptions)> {
        let &(_, worker) = self.retries.first().filter(|(due, _)| *due <= now)?;
        self.retries.pop_first();

        Some((worker, self.workers[worker].take_call().expect("it is kept for its retry")))
    }

    /// Returns what a generator knows of a worker. It sees only the nodes that are for clients, and their workers.
    pub(crate) fn generator_context(
        &self,
        worker: usize,
        config: &ClusterOptions,
        roster: &Roster,
    ) -> GeneratorContext {
        GeneratorContext {
            worker: active_workers_before(worker, config, roster),
            process: self.workers[worker].process,
            nodes: active_workers_before(roster.len(), config, roster),
            concurrency: active_workers_before(self.workers.len(), config, roster),
            compat: config.compat,
        }
    }

    /// Returns the node that a requester asks, and the function of its operation if it has one.
    pub(crate) fn node_and_function(
        &self,
        requester: Requester,
        schedule: &Schedule,
    ) -> (usize, Option<&str>) {
        match requester {
            Requester::Handshake(node, _) => (node, None),
            Requester::Worker(worker) => {
                (self.workers[worker].node(schedule), self.workers[worker].function())
            }
        }
    }

    pub(crate) fn is_waiting(&self, client: Address) -> bool {
        self.requests.get(client).is_some()
            || self.callers.as_ref().is_some_and(|callers| callers.is_waiting(client))
    }

    /// Returns the worker that waits for a reply at this address.
    pub(crate) fn waiting_worker(&self, client: Address) -> Option<usize> {
        let Requester::Worker(worker) = self.requests.get(client)?.requester else { return None };
        Some(worker)
    }

    /// Whether the current operation of a worker changes nothing.
    pub(crate) fn is_reading(&self, worker: usize) -> bool {
        self.workers[worker].function().is_some_and(|f| self.workload.is_idempotent(f))
    }

    /// Returns the `msg_id` of a client's last request. The client of a handshake sends only one.
    fn last_msg_id(&self, client: Address) -> u64 {
        let of_worker = self.workers.iter().find_map(|worker| worker.last_msg_id(client));
        of_worker.or_else(|| self.callers.as_ref()?.last_msg_id(client)).unwrap_or(1)
    }

    pub(crate) fn state_of(&self, client: Address) -> ClientState {
        ClientState {
            is_waiting: self.is_waiting(client),
            last_msg_id: self.last_msg_id(client),
            is_live: self.is_live(),
        }
    }
}

/// Counts the workers before this one whose nodes are for clients.
fn active_workers_before(worker: usize, config: &ClusterOptions, roster: &Roster) -> usize {
    if config.layout.client_roles.is_empty() {
        return worker;
    }

    let nodes = roster.len();
    worker / nodes * client_nodes_before(nodes, roster) + client_nodes_before(worker % nodes, roster)
}

fn client_nodes_before(end: usize, roster: &Roster) -> usize {
    (0..end).filter(|node| roster.is_for_clients(*node)).count()
}
