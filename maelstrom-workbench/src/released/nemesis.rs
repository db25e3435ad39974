//! Fault injection: the kinds of faults, when they happen, and which nodes they hit.
//!
//! Add a [`Nemesis`] to a test with [`Simulation::nemesis`](crate::Simulation::nemesis).
//! `docs/guide/faults.md` in the repository describes each fault.

pub use super::{
    fault::{Fault, FaultKind, MessageFault, NewerFault},
    fault_history::{Effect, FaultWindows, MessageEvent},
};
pub use crate::harness::nemesis::{
    BlockedLinks, Fate, INTERVAL, LinkFault, LinkFaultKind, Nemesis, NodeChange, NodeEvent, PartitionKind,
    Targets, blocked_links,
};
use crate::{
    base::{layout::Layout, random::Stream},
    harness::nemesis as inner,
};

#[doc(hidden)]
pub fn check_fitness(nodes: &[String], layout: &Layout, nemeses: &[Nemesis]) -> Result<(), String> {
    inner::check_fitness(nodes, layout, nemeses).map_err(|unfit| unfit.to_string())
}

#[doc(hidden)]
#[deprecated(note = "use `BlockedLinks`")]
pub type Cuts = BlockedLinks;

#[doc(hidden)]
#[deprecated(note = "use `blocked_links`")]
pub fn cuts(kind: PartitionKind, nodes: usize, random: &mut Stream) -> BlockedLinks {
    blocked_links(kind, nodes, random)
}
