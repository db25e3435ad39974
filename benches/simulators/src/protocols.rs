//! What is simulated: two protocols, and the network between their nodes.

use std::{cell::Cell, env, sync::LazyLock, time::Duration};

/// The latency of a message. All simulators add up to about 1 ms at random, or by rounding.
pub const LATENCY: Duration = Duration::from_millis(10);

/// The node that replies. All others call it.
pub const SERVER: usize = 0;
pub const CALL_TIMEOUT: Duration = Duration::from_secs(1);

/// The nodes of the gossip form a square grid of this width.
const WIDTH: usize = 5;
const GRID_NODES: usize = WIDTH * WIDTH;
/// The time between two values of a node.
pub const PERIOD: Duration = Duration::from_millis(200);
/// The time in which the last value reaches all nodes.
pub const SPREADING_TIME: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// Four nodes add to a counter of a fifth. Each call has an id and a time-out.
    RequestReply,
    /// Each node of a grid publishes values. A node passes a new value on to all neighbours but the one that it came from.
    Gossip,
}

thread_local! {
    /// The messages that nodes have handled. Each simulator runs its nodes on the calling thread.
    pub static HANDLED: Cell<usize> = const { Cell::new(0) };
}

impl Protocol {
    pub const ALL: [Self; 2] = [Self::RequestReply, Self::Gossip];

    pub fn name(self) -> &'static str {
        match self {
            Self::RequestReply => "request/reply",
            Self::Gossip => "gossip",
        }
    }

    pub fn nodes(self) -> usize {
        match self {
            Self::RequestReply => 5,
            Self::Gossip => GRID_NODES,
        }
    }

    /// The number of messages between nodes, in whichever order they arrive.
    pub fn messages(self) -> usize {
        let nodes = self.nodes();

        match self {
            Self::RequestReply => (nodes - 1) * calls() as usize * 2,
            Self::Gossip => {
                let links: usize = (0..nodes).map(|node| neighbours(node).count()).sum();
                nodes * values() * (links - (nodes - 1))
            }
        }
    }
}

/// The number of calls of each node but the server, one after the other.
pub fn calls() -> u32 {
    if is_tiny() { 20 } else { 10_000 }
}

/// The number of values that each node publishes.
fn values() -> usize {
    if is_tiny() { 1 } else { 100 }
}

fn is_tiny() -> bool {
    // The nodes ask within the measured time.
    static IS_TINY: LazyLock<bool> = LazyLock::new(|| env::args().any(|argument| argument == "--tiny"));

    *IS_TINY
}

pub fn count_message() {
    HANDLED.set(HANDLED.get() + 1);
}

/// Checks that a simulator has the latency that it should, by the virtual time that all calls of a node took.
pub fn check_latency(calls_took: Duration) {
    let latency = calls_took / calls() / 2;
    assert!((LATENCY..=LATENCY * 6 / 5).contains(&latency), "a message took {latency:?}");
}

pub fn neighbours(node: usize) -> impl Iterator<Item = usize> {
    let (row, column) = (node / WIDTH, node % WIDTH);

    let left = (column > 0).then(|| node - 1);
    let right = (column + 1 < WIDTH).then(|| node + 1);
    let above = (row > 0).then(|| node - WIDTH);
    let below = (row + 1 < WIDTH).then(|| node + WIDTH);
    [left, right, above, below].into_iter().flatten()
}

/// The time before a node's first value, so that nodes take turns.
pub fn first_delay(node: usize) -> Duration {
    PERIOD * (node as u32 + 1) / GRID_NODES as u32
}

pub fn values_of(node: usize) -> impl Iterator<Item = usize> {
    (node..).step_by(GRID_NODES).take(values())
}

pub fn publisher_of(value: usize) -> usize {
    value % GRID_NODES
}
