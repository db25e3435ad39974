//! Scenarios: operations and faults that a test performs by itself. The host runs them; here each is one more client.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use super::{Cluster, phases::Phase, state::Request};
use crate::{
    Value,
    base::{
        history::{Kind, NO_REPLY},
        journal::{Cause, Trigger},
    },
    harness::{
        network::{Address, InFlight},
        operation::{Completion, op_of_call},
        record::{Limit, ProblemKind},
        recorder::Further,
        reply::{body_of, type_of},
        workload::Op,
    },
};

/// The clients of the scenarios. The requests of one can overlap, so each is an operation of one of several processes.
#[derive(Debug)]
pub(super) struct ScenarioClients {
    /// That of each scenario.
    addresses: Vec<Address>,
    /// Operations without a reply, by scenario and `msg_id`.
    pending: BTreeMap<(usize, u64), PendingCall>,
    /// The scenario to which each process belongs.
    owners: BTreeMap<u64, usize>,
    /// The processes that can't begin another operation.
    busy: BTreeSet<u64>,
    /// The types of their messages that were administration.
    unrecorded: BTreeSet<String>,
    /// Each with its scenario.
    replies: Vec<(usize, Arc<str>)>,
    has_ended: bool,
}

#[derive(Debug)]
struct PendingCall {
    process: u64,
    node: Address,
    op: Op,
}

impl ScenarioClients {
    pub(super) fn new(address: Address) -> Self {
        Self {
            addresses: vec![address],
            owners: BTreeMap::new(),
            pending: BTreeMap::new(),
            busy: BTreeSet::new(),
            unrecorded: BTreeSet::new(),
            replies: Vec::new(),
            has_ended: false,
        }
    }
}

impl Cluster<'_> {
    /// Gives each of so many scenarios a client. Returns their names, if the run has scenarios.
    pub(crate) fn connect_scenarios(&mut self, count: usize) -> Option<Vec<Arc<str>>> {
        let addresses = &mut self.scenario.as_mut()?.addresses;
        if !self.config.layout.has_former_rules {
            addresses.resize_with(count, || self.network.open_client());
        }

        Some(addresses.iter().map(|address| Arc::clone(self.network.name(*address))).collect())
    }

    /// Sends a message of a scenario to a node. It is recorded as an operation, unless it is administration.
    pub(crate) fn send_of_scenario(&mut self, client: usize, dest: &str, line: &str) {
        let dest = self.network.find(dest).expect("a scenario calls nodes that exist");
        let body = body_of(line).expect("an engine writes messages");
        let scenario = self.scenario.as_mut().expect("there is a scenario");
        let address = scenario.addresses[client];
        if self.config.layout.has_administration {
            scenario.unrecorded.insert(type_of(&body).unwrap_or_default().to_owned());
            return self.send_line(address, dest, line, None);
        }

        // Each node has one of the last workers, which have no other operations.
        let nodes = self.config.nodes.len();
        let workers = self.config.concurrency;
        let worker = (workers - nodes..workers).find(|worker| worker % nodes == dest.0);
        let mut processes = (worker.expect("each node has one") as u64..).step_by(workers);
        let claim = |process: &u64| {
            *scenario.owners.entry(*process).or_insert(client) == client && scenario.busy.insert(*process)
        };
        let process = processes.find(claim).expect("there are enough");

        let (msg_id, op) = (integer(&body, "msg_id"), op_of_call(body));
        if let Some(msg_id) = msg_id {
            scenario.pending.insert((client, msg_id), PendingCall { process, node: dest, op: op.clone() });
        }

        let name = self.network.name(address).to_string();
        self.recorder().name_client(process, &name);
        self.record_sender(process, address);

        let Some(msg_id) = msg_id else {
            let invocation = self.recorder().one_way(process, &op);
            return self.send_line(address, dest, line, Some(Trigger::from(Cause::Operation(invocation))));
        };

        let request = Request { node: dest.0, kind: op.f.to_string(), sent: self.now };
        self.silence.requested(address, msg_id, request);

        let invocation = self.recorder().invoke(process, &op, Further::new());
        self.send_line(address, dest, line, Some(Trigger::from(Cause::Operation(invocation))));
    }

    /// Handles a message to a scenario. Returns whether it was one.
    pub(super) fn handle_scenario_reply(&mut self, message: &InFlight) -> bool {
        let Some(scenario) = &mut self.scenario else { return false };
        let Some(client) = scenario.addresses.iter().position(|address| *address == message.dest) else {
            return false;
        };

        let body = body_of(&message.line).unwrap_or_default();
        let pending =
            integer(&body, "in_reply_to").and_then(|msg_id| scenario.pending.remove(&(client, msg_id)));

        // Like every client, it takes a reply from another node than it has asked. Its engine would not.
        let line = match pending.as_ref().filter(|call| call.node != message.src) {
            None => Arc::clone(&message.line),
            Some(call) => {
                let [src, dest] = [call.node, message.dest].map(|address| self.network.name(address));
                format!(r#"{{"src":"{src}","dest":"{dest}","body":{body}}}"#).into()
            }
        };
        scenario.replies.push((client, line));

        let Some(PendingCall { process, op, .. }) = pending else { return true };
        let completion = Completion::of_call(body);
        if completion.kind() != Kind::Info {
            scenario.busy.remove(&process);
        }
        self.recorder().complete(process, &op, completion, Further::new());
        true
    }

    /// Records a time-out for each call whose scenario no longer `waits` for the reply to its `msg_id`.
    pub(crate) fn time_out_calls(&mut self, waits: impl Fn(usize, u64) -> bool) {
        let Some(scenario) = &mut self.scenario else { return };

        let abandoned: Vec<_> =
            scenario.pending.keys().copied().filter(|(client, msg_id)| !waits(*client, *msg_id)).collect();
        let calls: Vec<_> = abandoned.iter().filter_map(|call| scenario.pending.remove(call)).collect();

        for PendingCall { process, op, .. } in calls {
            let timeout = Completion::Info { error: Some(NO_REPLY.into()) };
            self.recorder().complete(process, &op, timeout, Further::new());
        }
    }

    pub(crate) fn take_scenario_replies(&mut self) -> Vec<(usize, Arc<str>)> {
        self.scenario.as_mut().map(|scenario| std::mem::take(&mut scenario.replies)).unwrap_or_default()
    }

    /// Whether a scenario has to be started or continued.
    pub(crate) fn is_scenario_running(&self) -> bool {
        matches!(self.phase, Phase::Main)
            && self.scenario.as_ref().is_some_and(|scenario| !scenario.has_ended)
    }

    /// Ends the scenario, and with it the main phase if there are no other operations.
    pub(crate) fn end_scenario(&mut self) {
        if let Some(scenario) = &mut self.scenario {
            scenario.has_ended = true;
            // Nobody will see the replies to a scenario that was cut short.
            scenario.pending.clear();
        }
        if self.config.rate <= 0.0 {
            let elapsed = self.main_elapsed();
            self.main_phase.end(elapsed);
        }
    }

    /// Returns a warning for each operation of the workload that the scenario has performed behind its checker's back.
    pub(super) fn unrecorded_operations(&self) -> impl Iterator<Item = String> {
        let kinds = self.scenario.iter().flat_map(|scenario| &scenario.unrecorded);
        let is_operation =
            |kind: &&String| self.run.history.outline().invocations().any(|(it, _)| *it.f == ***kind);

        kinds.filter(is_operation).map(|kind| {
            format!("the scenario sent `{kind}`, but beside a workload its calls are not in the history, so the checker does not know of it")
        })
    }

    /// Whether the main phase has to go on for the scenario. At the time limit that is a problem.
    pub(super) fn waits_for_scenario(&mut self, elapsed: Duration) -> bool {
        let is_running = self.is_scenario_running();
        if is_running && elapsed >= self.config.time_limit {
            let limit = self.config.time_limit;
            self.problem(
                ProblemKind::Limit(Limit::ScenarioTime),
                format!("the scenario did not end within the time limit of {limit:?}"),
            );
            self.end_scenario();
            return false;
        }
        is_running
    }
}

fn integer(body: &Value, name: &str) -> Option<u64> {
    body.get(name).and_then(Value::as_i64).and_then(|number| number.try_into().ok())
}
