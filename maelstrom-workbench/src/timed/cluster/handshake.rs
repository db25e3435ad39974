//! The start of nodes: each gets an `init`, and then the workload's set-up request.

use super::{
    Cluster, excerpt,
    mistakes::MAX_SHOWN,
    phases::Phase,
    state::{EarlyMessage, Requester},
};
use crate::{
    Value,
    base::journal::summary,
    harness::{
        handshake::{HandshakeError, INIT_MSG_ID, SetUp, Stage, init_request_of},
        nemesis::FaultKind,
        network::Address,
        record::{ProblemKind, WarningKind},
    },
};

/// How a node avoids messages to nodes that are not ready.
const WAIT_FOR_THE_CLUSTER: &str =
    "send to other nodes only after the first request (`init` does not count), or half a second after `init`";

impl Cluster<'_> {
    /// Sends an `init` to the nodes that are to be started by now. Returns whether there were any.
    pub(super) fn start_due_nodes(&mut self) -> bool {
        let mut any = false;
        while let Some(node) = self.nodes.take_due_start(self.now) {
            self.send_init(node);
            self.send_early_messages(node);
            any = true;
        }
        any
    }

    /// Sends a node its `init`, from a new client.
    pub(super) fn send_init(&mut self, node: usize) {
        let client = self.network.open_client();
        let body = init_request_of(node, &self.config.nodes, &self.roster);
        self.send_request(client, node, &body, Requester::Init(node), INIT_MSG_ID);
    }

    pub(super) fn handle_init_reply(&mut self, node: usize, reply: Option<Value>) {
        let is_restart = !matches!(self.phase, Phase::Handshake);

        match Stage::Init.check(&self.config.nodes[node], reply) {
            // The other nodes can go on without it.
            Err(error) if is_restart && (error.is_timeout() || self.outbox.is_some()) => {
                self.node_failure(node, (&error).into(), error.to_string());
            }
            Err(error) => self.fail_handshake(node, &error),
            Ok(()) => {
                self.nodes.up.insert(node);
                self.watch_start(node);
                if is_restart {
                    self.note_if_all_are_up();
                }
            }
        }
    }

    /// Whether all members have answered their last `init`.
    pub(super) fn are_all_up(&self) -> bool {
        self.nodes.up.len() == self.roster.members().count()
    }

    pub(super) fn note_if_all_are_up(&mut self) {
        if self.are_all_up() {
            self.main_phase.set_all_up_since(Some(self.main_elapsed()));
        }
    }

    /// Gives the `init` of a restarted node more time, if faults may have delayed it: the node can be paused, or be waiting
    /// for others. Its time-out counts from the end of all faults. Returns whether the request is pending again.
    pub(super) fn extend_init(&mut self, client: Address, requester: Requester) -> bool {
        let can_delay = |kind: &FaultKind| !matches!(kind, FaultKind::Kill | FaultKind::Clock);
        if !matches!(requester, Requester::Init(_)) || !self.fault_kinds.iter().any(can_delay) {
            return false;
        }

        // A short time to recover does not shorten the time to start.
        let to_start = Stage::Init.timeout();
        let after_faults = self.config.time_to_recover().max(to_start);

        let timeout_at = match self.phase {
            Phase::Main | Phase::Draining => self.now + to_start,
            Phase::Recovering { since } if self.now < since + after_faults => since + after_faults,
            _ => return false,
        };
        self.requests.insert(client, INIT_MSG_ID, requester, timeout_at);
        true
    }

    /// Begins the phase in which the nodes that have clients get the workload's set-up request. Without one it is over at once.
    pub(super) fn set_up(&mut self) {
        let nodes: Vec<usize> = self.roster.members().filter(|node| self.roster.has_clients(*node)).collect();
        let names: Vec<String> = nodes.iter().map(|node| self.config.nodes[*node].clone()).collect();
        let set_up = SetUp::of(self.workload, &names, self.config.topology);
        self.phase = Phase::SetUp { missing: if set_up.is_some() { nodes.len() } else { 0 } };

        for node in nodes {
            let client = self.network.open_client();
            if let Some(SetUp { request, stage }) = &set_up {
                self.send_request(client, node, request, Requester::SetUp(node, *stage), 1);
            }
        }
    }

    pub(super) fn handle_set_up_reply(&mut self, node: usize, stage: Stage, reply: Option<Value>) {
        if let Err(error) = stage.check(&self.config.nodes[node], reply) {
            self.fail_handshake(node, &error);
        } else if let Phase::SetUp { missing } = &mut self.phase {
            *missing -= 1;
        }
    }

    fn fail_handshake(&mut self, node: usize, error: &HandshakeError) {
        // Other nodes can time out in the same instant.
        if self.is_done() {
            return;
        }

        self.nodes.timed_out_in_handshake = error.is_timeout().then_some(node);
        self.node_failure(node, error.into(), error.to_string());
        self.abort();
    }

    /// Whether a node has answered its last `init`.
    pub(crate) fn is_up(&self, node: usize) -> bool {
        self.nodes.up.contains(&node)
    }

    /// Keeps a message until its receiver is started. With `compat` it ends the run instead, as it can in Maelstrom.
    pub(super) fn handle_early_message(&mut self, message: EarlyMessage) {
        let [kind, ..] = summary(&message.line);
        let (kind, to) = (excerpt(&kind, MAX_SHOWN), &self.config.nodes[message.dest]);

        if self.config.compat {
            let from = &self.config.nodes[message.src];
            return self.give_up(ProblemKind::RefusedByMaelstrom, format!(
                "{from} sent `{kind}` to {to}, which does not exist yet. Maelstrom starts nodes in parallel; it would stop \
                 reading the output of {from} and end the test: {WAIT_FOR_THE_CLUSTER}"
            ));
        }

        let deed = format!(
            "sent `{kind}` to {to} before {to} was started. It waited here, but can end a test in Maelstrom"
        );
        if self.config.has_maelstroms_habits() {
            self.warn_of_early_message(message.src, &deed);
        }
        self.nodes.early_bytes += message.line.len() as u64;
        self.nodes.early_messages.push(message);
    }

    /// Warns of the first message to a node that was not ready for it. It explains no failure, since it has waited.
    pub(crate) fn warn_of_early_message(&mut self, node: usize, deed: &str) {
        if self.warnings.iter().all(|warning| warning.kind != WarningKind::EarlyMessage) {
            self.warn_of(
                WarningKind::EarlyMessage,
                format!("{} {deed}: {WAIT_FOR_THE_CLUSTER}", self.config.nodes[node]),
            );
        }
    }

    fn send_early_messages(&mut self, to: usize) {
        let messages: Vec<_> =
            self.nodes.early_messages.extract_if(.., |message| message.dest == to).collect();

        for EarlyMessage { src, dest, line, trigger } in messages {
            self.nodes.early_bytes -= line.len() as u64;
            self.send_line(Address(src), Address(dest), &line, trigger);
        }
    }
}
