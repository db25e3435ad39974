//! Scenarios: operations and faults that a test performs by itself. The host runs the scenario; here it is one more client.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use super::{Cluster, phases::Phase, state::Request};
use crate::{
    Value,
    base::{
        history::Kind,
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

/// The client of a scenario. Its requests can overlap, so each is an operation of one of several processes.
#[derive(Debug)]
pub(super) struct ScenarioClient {
    address: Address,
    /// Operations without a reply by `msg_id`.
    pending: BTreeMap<u64, PendingCall>,
    /// The processes that can't begin another operation.
    busy: BTreeSet<u64>,
    /// The types of its messages that were administration.
    unrecorded: BTreeSet<String>,
    replies: Vec<Arc<str>>,
    has_ended: bool,
}

#[derive(Debug)]
struct PendingCall {
    process: u64,
    op: Op,
}

impl ScenarioClient {
    pub(super) fn new(address: Address) -> Self {
        Self {
            address,
            pending: BTreeMap::new(),
            busy: BTreeSet::new(),
            unrecorded: BTreeSet::new(),
            replies: Vec::new(),
            has_ended: false,
        }
    }
}

impl Cluster<'_> {
    pub(crate) fn scenario_client(&self) -> Option<&str> {
        self.scenario.as_ref().map(|scenario| &**self.network.name(scenario.address))
    }

    /// Sends a message of the scenario to a node. It is recorded as an operation, unless it is administration.
    pub(crate) fn send_of_scenario(&mut self, dest: &str, line: &str) {
        let dest = self.network.find(dest).expect("a scenario calls nodes that exist");
        let body = body_of(line).expect("an engine writes messages");
        let scenario = self.scenario.as_mut().expect("there is a scenario");
        let address = scenario.address;
        if self.config.layout.has_administration {
            scenario.unrecorded.insert(type_of(&body).unwrap_or_default().to_owned());
            return self.send_line(address, dest, line, None);
        }

        // Each node has one of the last workers, which have no other operations.
        let nodes = self.config.nodes.len();
        let workers = self.config.concurrency;
        let worker = (workers - nodes..workers).find(|worker| worker % nodes == dest.0);
        let mut processes = (worker.expect("each node has one") as u64..).step_by(workers);
        let process = processes.find(|process| scenario.busy.insert(*process)).expect("there are enough");
        self.run.client_names.insert(process, self.network.name(address).to_string());

        let (msg_id, op) = (integer(&body, "msg_id"), op_of_call(body));
        let Some(msg_id) = msg_id else {
            let invocation = self.recorder().one_way(process, &op);
            return self.send_line(address, dest, line, Some(Trigger::from(Cause::Operation(invocation))));
        };
        scenario.pending.insert(msg_id, PendingCall { process, op: op.clone() });

        let request = Request { node: dest.0, kind: op.f.to_string(), sent: self.now };
        self.silence.requested(address, msg_id, request);

        let invocation = self.recorder().invoke(process, &op, Further::new());
        self.send_line(address, dest, line, Some(Trigger::from(Cause::Operation(invocation))));
    }

    /// Handles a message to the scenario. Returns whether it was one.
    pub(super) fn handle_scenario_reply(&mut self, message: &InFlight) -> bool {
        let Some(scenario) = self.scenario.as_mut().filter(|scenario| scenario.address == message.dest)
        else {
            return false;
        };
        scenario.replies.push(Arc::clone(&message.line));

        let body = body_of(&message.line).unwrap_or_default();
        let pending = integer(&body, "in_reply_to").and_then(|msg_id| scenario.pending.remove(&msg_id));
        let Some(PendingCall { process, op }) = pending else { return true };

        let completion = Completion::of_call(body);
        if completion.kind() != Kind::Info {
            scenario.busy.remove(&process);
        }
        self.recorder().complete(process, &op, completion, Further::new());
        true
    }

    pub(crate) fn take_scenario_replies(&mut self) -> Vec<Arc<str>> {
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
