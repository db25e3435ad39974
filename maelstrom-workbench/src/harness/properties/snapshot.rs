//! The snapshot of a cluster that a scheduler passes to properties.

use std::{any::Any, time::Duration};

use maelstrom::storage::Snapshot;

use crate::harness::{node::SimulatedNode, record::Run};

/// A cluster at one moment.
pub(crate) struct ClusterSnapshot<'s> {
    /// The members of the cluster, in the order of the test's node names.
    pub(crate) members: &'s [Member<'s>],
    /// The current time, or `None` if the nodes have no common clock.
    pub(crate) time: Option<Duration>,
    /// What clients have done: a timed run, a trace, or the one followed by the other.
    pub(crate) runs: &'s [&'s Run],
}

/// A node that has joined, or was there from the beginning, and has not left.
#[derive(Clone, Copy)]
pub(crate) struct Member<'s> {
    pub(crate) name: &'s str,
    /// The version that the node runs, from 0.
    pub(crate) version: usize,
    pub(crate) condition: Condition<'s>,
    /// The stored data that the node would find after a kill.
    pub(crate) storage: &'s Snapshot,
}

#[derive(Clone, Copy)]
pub(crate) enum Condition<'s> {
    Down,
    /// The node is running, but its `#[init]` has not returned.
    Starting,
    /// The node, and its state.
    Up(&'s dyn SimulatedNode, &'s dyn Any),
}

impl<'s> ClusterSnapshot<'s> {
    /// Returns the names of the members that are down or starting.
    pub(super) fn not_up(&self) -> impl Iterator<Item = &'s str> {
        self.members.iter().filter(|member| member.state().is_none()).map(|member| member.name)
    }
}

impl<'s> Condition<'s> {
    /// Returns that of a node in this process, which is `None` while it is down.
    #[inline]
    pub(crate) fn of(node: Option<&'s dyn SimulatedNode>) -> Self {
        node.map_or(Self::Down, |node| node.state().map_or(Self::Starting, |state| Self::Up(node, state)))
    }
}

impl<'s> Member<'s> {
    #[inline]
    pub(crate) fn state(&self) -> Option<&'s dyn Any> {
        match self.condition {
            Condition::Up(_, state) => Some(state),
            Condition::Down | Condition::Starting => None,
        }
    }
}
