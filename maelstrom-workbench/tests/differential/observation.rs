//! What properties and scenarios can see of a trace.

use crate::differential::protocol::Grains;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Observation {
    /// The nodes after a step, as an invariant sees them.
    Nodes(Vec<NodeView>),
    /// All replies that a client has received so far.
    Replies { client: usize, values: Vec<u8> },
    /// The nodes at the end of a recovery, as a liveness property sees them.
    Recovered(Vec<NodeView>),
}

/// The true state of a node, whatever its `Debug` shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct NodeView {
    pub(crate) field: u8,
    pub(crate) hidden: u8,
    pub(crate) stamp: Grains,
    pub(crate) deferred: usize,
}
