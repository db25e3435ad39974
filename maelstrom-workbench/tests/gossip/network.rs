//! [`Network`], some nodes whose messages a test carries, loses or delays one by one.

use maelstrom::{
    Message, Node,
    testing::{TestNode, Value},
};
use test_support::time::ms;

const TICK_MS: u64 = 10;

/// The nodes `n0`, `n1` and so on.
pub(crate) struct Network<N: Node> {
    pub(crate) nodes: Vec<TestNode<N>>,
    /// The nodes from this index on are cut off from those before.
    pub(crate) split: usize,
    /// The size of all delivered messages.
    pub(crate) bytes: usize,
}

impl<N: Node> Network<N> {
    pub(crate) fn new(nodes: impl IntoIterator<Item = TestNode<N>>) -> Self {
        Self { nodes: nodes.into_iter().collect(), split: 0, bytes: 0 }
    }

    pub(crate) fn run(&mut self, millis: u64) {
        for _ in 0..millis / TICK_MS {
            self.tick();
        }
    }

    /// Carries the messages of all nodes over one hop.
    pub(crate) fn tick(&mut self) {
        let messages: Vec<_> = (0..self.nodes.len()).flat_map(|node| self.sent_by(node, TICK_MS)).collect();

        for message in &messages {
            self.deliver(message);
        }
    }

    /// Lets time pass at one node, and returns what it sends.
    pub(crate) fn sent_by(&mut self, node: usize, millis: u64) -> Vec<Message<Value>> {
        self.nodes[node].advance(ms(millis));
        self.nodes[node].sent()
    }

    pub(crate) fn deliver(&mut self, message: &Message<Value>) {
        let [from, to] =
            [&message.src, &message.dest].map(|name| name[1..].parse::<usize>().expect("it has a number"));

        if (from < self.split) == (to < self.split) {
            self.bytes += message.body.payload.to_string().len();
            self.nodes[to].send(&message.src, &message.body.payload);
        }
    }
}

/// Starts the node with this index, and tells it of the first `known` nodes.
pub(crate) fn start<N: Node>(config: N::Config, index: usize, known: usize, seed: u64) -> TestNode<N> {
    TestNode::with_seed(config, seed, format!("n{index}"), (0..known).map(|node| format!("n{node}")))
}

/// Lets two nodes of different types talk for five seconds.
pub(crate) fn exchange(one: &mut TestNode<impl Node>, other: &mut TestNode<impl Node>) {
    for _ in 0..50 {
        pass_on(one, other);
        pass_on(other, one);
    }
}

fn pass_on(from: &mut TestNode<impl Node>, to: &mut TestNode<impl Node>) {
    from.advance(ms(100));

    for message in from.sent() {
        to.send(message.src, message.body.payload);
    }
}
