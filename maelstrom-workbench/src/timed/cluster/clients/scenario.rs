//! Scenarios: operations and faults that a test performs by itself. The backend runs them; here each is one more client.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::RequestHeader;
use crate::{
    Value,
    base::{
        history::{History, Kind, NO_REPLY},
        journal::Cause,
        keyed::KeyedCall,
    },
    harness::{
        attempts::KeyedOperations,
        network::{Address, InFlight, Network},
        operation::{Completion, op_of_call},
        recorder::Further,
        reply::body_of,
        workload::Op,
    },
    timed::{
        cluster::{
            recording::Recording,
            transport::{Outgoing, Transport},
        },
        config::ClusterOptions,
    },
};

/// The clients of the scenarios. The requests of one can overlap, so each is an operation of one of several processes.
#[derive(Debug)]
pub(crate) struct ScenarioClients {
    /// The address of each scenario.
    addresses: Vec<Address>,
    /// Operations without a reply, by scenario and `msg_id`.
    pending: BTreeMap<(usize, u64), PendingCall>,
    keyed: KeyedOperations,
    /// The scenario to which each process belongs.
    owners: BTreeMap<u64, usize>,
    /// The processes that can't begin another operation.
    busy: BTreeSet<u64>,
    /// The types of the scenarios' requests that were not recorded in the history, because the scenarios run beside a workload.
    unrecorded: BTreeSet<String>,
    /// The replies that the backend has yet to take, each with its scenario.
    replies: Vec<(usize, Arc<str>)>,
    pub(crate) has_ended: bool,
}

/// A message of a scenario that is ready to be sent.
pub(crate) struct ScenarioMessage {
    pub(crate) message: Outgoing,
    /// The message's header and type, if it is an operation that awaits a reply.
    pub(crate) request: Option<(RequestHeader, String)>,
}

#[derive(Debug)]
struct PendingCall {
    node: Address,
    awaited: Awaited,
}

/// What a pending call belongs to: a plain operation, or one attempt of an operation with an idempotency key.
#[derive(Debug)]
enum Awaited {
    Operation { process: u64, op: Op },
    Attempt(KeyedCall),
}

impl ScenarioClients {
    pub(super) fn new(address: Address) -> Self {
        Self {
            addresses: vec![address],
            owners: BTreeMap::new(),
            pending: BTreeMap::new(),
            keyed: KeyedOperations::default(),
            busy: BTreeSet::new(),
            unrecorded: BTreeSet::new(),
            replies: Vec::new(),
            has_ended: false,
        }
    }

    /// Gives each of the given number of scenarios a client. Returns their names.
    pub(crate) fn connect(
        &mut self,
        count: usize,
        config: &ClusterOptions,
        transport: &mut Transport,
    ) -> Vec<Arc<str>> {
        if !config.rules().scenarios_share_client {
            self.addresses.resize_with(count, || transport.network.open_client());
        }

        self.addresses.iter().map(|address| Arc::clone(transport.network.name(*address))).collect()
    }

    /// Prepares a message of a scenario to a node. It is recorded as an operation, unless the scenario runs beside a workload.
    pub(crate) fn prepare(
        &mut self,
        client: usize,
        dest: &str,
        line: &str,
        config: &ClusterOptions,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> ScenarioMessage {
        let dest = transport.network.find(dest).expect("a scenario calls nodes that exist");
        let body = body_of(line).expect("an engine writes messages");
        let address = self.addresses[client];
        if config.layout.has_administration {
            self.unrecorded.insert(op_of_call(body).f.into_owned());
            return ScenarioMessage {
                message: transport.prepare([address, dest], line, None),
                request: None,
            };
        }

        let msg_id = integer(&body, "msg_id");
        let keyed = KeyedCall::of(&body)
            .filter(|call| !config.layout.reads.contains(transport.network.name(dest), call));
        let op = op_of_call(body);
        let request =
            msg_id.map(|msg_id| (RequestHeader { client: address, node: dest.0, msg_id }, op.f.to_string()));

        let name = transport.network.name(address);
        let claim = |this: &mut Self, recording: &mut Recording| {
            let process = this.claim_process(client, dest.0, config);
            recording.recorder().name_client(process, name);
            recording.record_sender(process, name);
            process
        };

        let invocation = if let Some(msg_id) = msg_id {
            let (invocation, awaited) = self.invoke(op, keyed, recording, claim);
            self.pending.insert((client, msg_id), PendingCall { node: dest, awaited });
            invocation
        } else {
            let process = claim(self, recording);
            recording.recorder().one_way(process, &op)
        };

        let message = transport.prepare([address, dest], line, Some(Cause::Operation(invocation).into()));
        ScenarioMessage { message, request }
    }

    /// Handles a message to a scenario. Returns whether it was one.
    pub(super) fn receive(
        &mut self,
        message: &InFlight,
        network: &Network,
        recording: &mut Recording,
    ) -> bool {
        let Some(client) = self.addresses.iter().position(|address| *address == message.dest) else {
            return false;
        };

        let body = body_of(&message.line).unwrap_or_default();
        let pending = integer(&body, "in_reply_to").and_then(|msg_id| self.pending.remove(&(client, msg_id)));

        // Like every client, it takes a reply from another node than it has asked. Its engine would not.
        let line = match pending.as_ref().filter(|call| call.node != message.src) {
            None => Arc::clone(&message.line),
            Some(call) => {
                let [src, dest] = [call.node, message.dest].map(|address| network.name(address));
                format!(r#"{{"src":"{src}","dest":"{dest}","body":{body}}}"#).into()
            }
        };
        self.replies.push((client, line));

        if let Some(call) = pending {
            self.complete(call, Completion::of_call(body), recording);
        }
        true
    }

    /// Records a timeout for each call whose scenario no longer `waits` for the reply to its `msg_id`.
    pub(crate) fn time_out_calls(&mut self, waits: impl Fn(usize, u64) -> bool, recording: &mut Recording) {
        let abandoned: Vec<_> =
            self.pending.keys().copied().filter(|(client, msg_id)| !waits(*client, *msg_id)).collect();
        let calls: Vec<_> = abandoned.iter().filter_map(|call| self.pending.remove(call)).collect();

        for call in calls {
            let timeout = Completion::Info { error: Some(NO_REPLY.into()) };
            self.complete(call, timeout, recording);
        }
    }

    pub(super) fn take_keyed(&mut self) -> KeyedOperations {
        std::mem::take(&mut self.keyed)
    }

    pub(crate) fn take_replies(&mut self) -> Vec<(usize, Arc<str>)> {
        std::mem::take(&mut self.replies)
    }

    pub(crate) fn end(&mut self) {
        self.has_ended = true;
        // Nobody will see the replies to a scenario that was cut short.
        self.pending.clear();
    }

    /// Returns a warning for each type of workload operation that a scenario has sent without recording it, so that the checker
    /// can't see it.
    pub(crate) fn unrecorded_operations(
        &self,
        history: &History,
        config: &ClusterOptions,
    ) -> impl Iterator<Item = String> {
        let sender = if config.setup.is_some() { "the setup or a scenario" } else { "the scenario" };
        let operations = self
            .unrecorded
            .iter()
            .filter(|kind| history.outline().invocations().any(|(it, _)| *it.f == ***kind));

        operations.map(move |kind| {
            format!("{sender} sent `{kind}`, but beside a workload its calls are not in the history, so the checker does not know of it")
        })
    }

    /// Records the invocation of a request on a process from `claim`, unless an earlier attempt with the same key has recorded
    /// it. Returns the invocation's index, and what the reply will complete.
    fn invoke(
        &mut self,
        op: Op,
        keyed: Option<KeyedCall>,
        recording: &mut Recording,
        claim: impl FnOnce(&mut Self, &mut Recording) -> u64,
    ) -> (usize, Awaited) {
        if let Some(call) = &keyed
            && let Some(invocation) = self.keyed.join(call)
        {
            return (invocation, Awaited::Attempt(call.clone()));
        }

        let process = claim(self, recording);
        let invocation = recording.recorder().invoke(process, &op, Further::new());
        let Some(call) = keyed else { return (invocation, Awaited::Operation { process, op }) };

        self.keyed.begin(call.clone(), process, invocation);
        (invocation, Awaited::Attempt(call))
    }

    fn complete(&mut self, call: PendingCall, completion: Completion, recording: &mut Recording) {
        let freed = match call.awaited {
            Awaited::Attempt(call) => self.keyed.end_attempt(&call, completion, recording.recorder()),
            Awaited::Operation { process, op } => {
                let is_definite = completion.kind() != Kind::Info;
                recording.recorder().complete(process, &op, completion, Further::new());
                is_definite.then_some(process)
            }
        };

        if let Some(process) = freed {
            self.busy.remove(&process);
        }
    }

    /// Returns a process of this scenario and this node that has no operation, and makes it busy.
    fn claim_process(&mut self, client: usize, node: usize, config: &ClusterOptions) -> u64 {
        // Each node has one of the last workers, which have no other operations.
        let nodes = config.nodes.len();
        let workers = config.concurrency;
        let worker = (workers - nodes..workers).find(|worker| worker % nodes == node);
        let mut processes = (worker.expect("each node has one") as u64..).step_by(workers);

        let claimed = processes.find(|process| {
            *self.owners.entry(*process).or_insert(client) == client && self.busy.insert(*process)
        });
        claimed.expect("there are enough")
    }
}

fn integer(body: &Value, name: &str) -> Option<u64> {
    body.get(name).and_then(Value::as_i64).and_then(|number| number.try_into().ok())
}
