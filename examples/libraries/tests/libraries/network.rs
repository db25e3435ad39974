//! A cluster whose clocks and messages a test moves one by one.

use std::time::Duration;

use libraries::raft_kv::RaftKv;
use maelstrom::{Message, Node, testing::TestNode};
use serde_json::Value;

const NAMES: [&str; 3] = ["n0", "n1", "n2"];

pub(crate) type Packet = Message<Value>;

/// Three nodes, each with its own clock, and the messages in flight between them.
pub(crate) struct Network<N: Node> {
    pub(crate) nodes: [TestNode<N>; 3],
    in_flight: Vec<Packet>,
}

impl<N: Node<Config: Copy>> Network<N> {
    pub(crate) fn new(config: N::Config) -> Self {
        Self { nodes: NAMES.map(|name| TestNode::with_seed(config, 0, name, NAMES)), in_flight: Vec::new() }
    }

    /// Lets 25 ms pass at one node, and delivers what results.
    pub(crate) fn step(&mut self, node: usize, passes: impl Fn(&Packet) -> bool) {
        self.nodes[node].advance(Duration::from_millis(25));
        self.deliver(passes);
    }

    /// Lets time pass at one node, until it has reached a state.
    pub(crate) fn step_until(
        &mut self,
        node: usize,
        passes: impl Fn(&Packet) -> bool,
        goal: impl Fn(&N::State) -> bool,
    ) {
        while !goal(self.nodes[node].state()) {
            assert!(self.nodes[node].now() < Duration::from_secs(10), "n{node} does not get there");
            self.step(node, &passes);
        }
    }

    /// Makes a request, which has to succeed. Returns the reply.
    pub(crate) fn request(&mut self, node: usize, payload: Value, passes: impl Fn(&Packet) -> bool) -> Value {
        let request = self.nodes[node].start_request("c1", payload);
        self.deliver(passes);
        self.nodes[node].reply(request).unwrap().unwrap()
    }

    /// Delivers messages, and those that they cause, until none that passes is left.
    pub(crate) fn deliver(&mut self, passes: impl Fn(&Packet) -> bool) {
        while let Some(position) = self.in_flight().iter().position(&passes) {
            let packet = self.in_flight.remove(position);
            self.hand_over(packet);
        }
    }

    pub(crate) fn hand_over(&mut self, packet: Packet) {
        let receiver = NAMES.iter().position(|name| packet.dest == *name).unwrap();
        self.nodes[receiver].send(packet.src, packet.body.payload);
    }

    /// Restarts a node. Its messages in flight, and those to it, are lost.
    pub(crate) fn restart(&mut self, node: usize, config: N::Config) {
        self.in_flight().retain(avoids(NAMES[node]));
        self.nodes[node].restart_with(config);
    }

    fn in_flight(&mut self) -> &mut Vec<Packet> {
        self.in_flight.extend(self.nodes.iter_mut().flat_map(TestNode::sent));
        &mut self.in_flight
    }
}

impl Network<RaftKv> {
    pub(crate) fn elect(&mut self, node: usize, passes: impl Fn(&Packet) -> bool) {
        self.step_until(node, passes, |node| node.leads_in().is_some());
    }

    /// Returns a copy of a message in flight.
    pub(crate) fn find(&mut self, sender: &str, kind: &str) -> Packet {
        let matches = |packet: &&Packet| packet.src == sender && packet.body.payload["kind"] == kind;
        self.in_flight().iter().find(matches).unwrap().clone()
    }
}

/// Returns a filter that cuts a node off.
pub(crate) fn avoids(node: &'static str) -> impl Fn(&Packet) -> bool {
    move |packet| packet.src != node && packet.dest != node
}
