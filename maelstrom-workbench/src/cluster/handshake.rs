//! The start of nodes: each gets an `init`, and then the workload's set-up request.

use std::time::Duration;

use maelstrom::ErrorCode;

use super::{Cluster, error_of, phases::Phase, state::Requester, type_of};
use crate::{Value, journal::summary, network::Address};

const INIT_TIMEOUT: Duration = Duration::from_secs(10);
const SET_UP_TIMEOUT: Duration = Duration::from_secs(5);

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
        let name = &self.nodes.quoted_names[node];
        let node_ids = self.nodes.quoted_names.join(",");
        let body = format!(r#""type":"init","node_id":{name},"node_ids":[{node_ids}]"#);
        self.send_request(client, node, &body, Requester::Init(node), 1, INIT_TIMEOUT);
    }

    pub(super) fn handle_init_reply(&mut self, node: usize, reply: Option<Value>) {
        let name = &self.options.nodes[node];
        let Some(body) = reply else {
            // Maelstrom's words.
            let text = format!(
                "expected node {name} to respond to an init message, but it did not within {} s",
                INIT_TIMEOUT.as_secs()
            );
            let is_first = matches!(self.phase, Phase::Handshake);
            return if is_first { self.give_up(text) } else { self.problem(text) };
        };
        if type_of(&body) != Some("init_ok") {
            return self.give_up(format!("{name} replied to its `init` with {body}, expected an `init_ok`"));
        }
        self.nodes.up.insert(node);
        if self.nodes.up.len() == self.options.nodes.len() && !matches!(self.phase, Phase::Handshake) {
            self.main_phase.all_up_since = Some(self.main_elapsed());
        }
    }

    /// Begins the phase in which nodes get the workload's set-up request. Without one it is over at once.
    pub(super) fn set_up(&mut self) {
        let nodes = self.options.nodes.len();
        let (body, reply) = self.workload.set_up(&self.options.nodes, self.options.topology).unzip();
        self.phase = Phase::SetUp { missing: if body.is_some() { nodes } else { 0 }, reply };
        for node in 0..nodes {
            let client = self.network.open_client();
            if let Some(body) = &body {
                self.send_request(client, node, body.fields(), Requester::SetUp(node), 1, SET_UP_TIMEOUT);
            }
        }
    }

    pub(super) fn handle_set_up_reply(&mut self, node: usize, reply: Option<Value>) {
        let name = &self.options.nodes[node];
        let Some(body) = reply else {
            let limit = SET_UP_TIMEOUT.as_secs();
            let text = format!("{name} did not reply to the workload's set-up request within {limit} s");
            return self.give_up(text);
        };
        let Phase::SetUp { missing, reply: expected } = &mut self.phase else { return };
        if type_of(&body) == *expected {
            *missing -= 1;
            return;
        }
        let request = expected.and_then(|reply| reply.strip_suffix("_ok")).unwrap_or("?");
        self.give_up(if error_of(&body).0 == ErrorCode::NotSupported {
            format!(
                "{name} does not support `{request}`, which each node gets before all other requests: add a handler \
                 that replies `{request}_ok`"
            )
        } else {
            format!("{name} replied to `{request}` with {body}")
        });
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
