//! The beginning of a timed run, which the model checker can continue.

use crate::{
    base::layout::Roster,
    harness::{node::NodePast, properties::Memory, record::Run, recorder::NumberedLine},
};

/// A timed run up to some step.
pub(crate) struct Prefix {
    /// The run's history, schedule and journal.
    pub(crate) run: Run,
    pub(crate) nodes: Vec<NodePast>,
    pub(crate) roster: Roster,
    pub(crate) in_flight: Vec<NumberedLine>,
    /// Messages that wait for a node's disk, and are not in the journal yet.
    pub(crate) unsent: Vec<String>,
    /// The number of client names that it has used.
    pub(crate) clients: usize,
    /// The memory of each property.
    pub(crate) memories: Vec<Memory>,
}
