//! The start of nodes: each gets an `init`, and then the workload's set-up request.

use super::{Cluster, phases::Phase, state::Requester};
use crate::{
    Value,
    harness::{
        handshake::{INIT_MSG_ID, SetUp, Stage, init_request},
        recovery::RECOVERY_TIME,
    },
    journal::summary,
    nemesis::FaultKind,
    network::Address,
};

impl Cluster<'_> {
    /// Sends an `init` to the nodes that are to be started by now. Returns whether there were any.
    pub(super) fn start_due_nodes(&mut self) -> bool {
        let mut any = false;
        while let Some(node) = self.nodes.take_due_start(self.now) {
            self.send_init(node);
            any = true;
        }
        any
    }

    /// Sends a node its `init`, from a new client.
    pub(super) fn send_init(&mut self, node: usize) {
        let client = self.network.open_client();
        let body = init_request(&self.options.nodes[node], &self.options.nodes);
        self.send_request(client, node, &body, Requester::Init(node), INIT_MSG_ID);
    }

    pub(super) fn handle_init_reply(&mut self, node: usize, reply: Option<Value>) {
        let is_restart = !matches!(self.phase, Phase::Handshake);

        match Stage::Init.check(&self.options.nodes[node], reply) {
            // The other nodes can go on without it.
            Err(error) if is_restart && error.is_timeout() => self.problem(error.to_string()),
            Err(error) => self.give_up(error.to_string()),
            Ok(()) => {
                self.nodes.up.insert(node);
                if is_restart && self.nodes.up.len() == self.options.nodes.len() {
                    self.main_phase.all_up_since = Some(self.main_elapsed());
                }
            }
        }
    }

    /// Gives the `init` of a restarted node more time, if faults may have delayed it: the node can be paused, or be waiting
    /// for others. Its time-out counts from the end of all faults. Returns whether the request is pending again.
    pub(super) fn extend_init(&mut self, client: Address, requester: Requester) -> bool {
        let can_delay = |kind: &FaultKind| !matches!(kind, FaultKind::Kill | FaultKind::Clock);
        if !matches!(requester, Requester::Init(_)) || !self.fault_kinds.iter().any(can_delay) {
            return false;
        }

        let timeout_at = match self.phase {
            Phase::Main | Phase::Draining => self.now + RECOVERY_TIME,
            Phase::Recovering { until } if self.now < until => until,
            _ => return false,
        };
        self.requests.insert(client, INIT_MSG_ID, requester, timeout_at);
        self.nodes.was_init_extended = true;
        true
    }

    /// Begins the phase in which nodes get the workload's set-up request. Without one it is over at once.
    pub(super) fn set_up(&mut self) {
        let nodes = self.options.nodes.len();
        let set_up = SetUp::of(self.workload, &self.options.nodes, self.options.topology);
        self.phase = Phase::SetUp { missing: if set_up.is_some() { nodes } else { 0 } };

        for node in 0..nodes {
            let client = self.network.open_client();
            if let Some(SetUp { request, stage }) = &set_up {
                self.send_request(client, node, request, Requester::SetUp(node, *stage), 1);
            }
        }
    }

    pub(super) fn handle_set_up_reply(&mut self, node: usize, stage: Stage, reply: Option<Value>) {
        if let Err(error) = stage.check(&self.options.nodes[node], reply) {
            self.give_up(error.to_string());
        } else if let Phase::SetUp { missing } = &mut self.phase {
            *missing -= 1;
        }
    }

    /// Whether a node or service does not exist yet. Services appear with the last node, which is as late as possible in
    /// Maelstrom.
    pub(super) fn is_not_started(&self, address: Address) -> bool {
        let mut missing = self.nodes.start_times.iter().map(|(_, node)| *node);
        missing.any(|node| node == address.0 || self.network.service(address).is_some())
    }

    /// Reports a message to a node or service that does not exist yet. It is not delivered.
    pub(super) fn handle_early_message(&mut self, node: usize, dest: Address, line: &str) {
        let (from, to, [kind, ..]) = (&self.options.nodes[node], self.network.name(dest), summary(line));
        let text = format!(
            "{from} sent `{kind}` to {to}, which does not exist yet. Maelstrom starts nodes and services in parallel; \
             it would stop reading the output of {from} and end the test. Send to others only after the first request \
             (`init` does not count), or half a second after `init`"
        );
        if self.options.compat {
            self.give_up(text);
        } else if self.nodes.early_senders.insert(node) {
            self.problem(text);
        }
    }
}
