//! Detects *news*: messages that stand out from a cluster's routine traffic, such as those of an election.

use std::{collections::HashMap, time::Duration};

use foldhash::fast::FixedState;

use super::Controls;
use crate::base::{journal::message_kind, random::hash};

/// The time without a message of some type on a link after which the next such message counts as non-routine (news).
const PAUSE: Duration = Duration::from_millis(250);

/// A message between two nodes, when it is sent or when it arrives.
#[derive(Clone, Copy, Debug)]
pub(super) struct ObservedMessage {
    pub(super) time: Duration,
    /// The node at which it was seen, and the one at the other end.
    pub(super) node: usize,
    pub(super) peer: usize,
    kind: u64,
}

/// Distinguishes non-routine messages (news) from routine traffic. One instance watches either sent messages or arriving ones.
#[derive(Default)]
pub(super) struct News {
    /// The time of the last message of each link and type.
    last: HashMap<(usize, usize, u64), Duration, FixedState>,
    /// The non-routine messages that were seen at each node, oldest first.
    by_node: HashMap<usize, Vec<ObservedMessage>, FixedState>,
}

impl ObservedMessage {
    pub(super) fn new(time: Duration, node: usize, peer: usize, line: &str) -> Self {
        Self { time, node, peer, kind: hash(message_kind(line).as_bytes()) }
    }

    /// Whether both messages belong to one broadcast: one node has sent them at the same time, with the same type, to different
    /// peers.
    pub(super) fn is_broadcast_with(&self, other: &Self) -> bool {
        (self.time, self.node, self.kind) == (other.time, other.node, other.kind) && self.peer != other.peer
    }
}

impl News {
    /// Records a message. Returns whether it is non-routine: the first of its link and type after a pause.
    pub(super) fn add(&mut self, message: ObservedMessage, controls: &Controls<'_>) -> bool {
        let previous = self.last.insert((message.node, message.peer, message.kind), message.time);
        let is_news = previous.is_none_or(|previous| message.time > previous + controls.scaled(PAUSE));

        if is_news {
            self.by_node.entry(message.node).or_default().push(message);
        }
        is_news
    }

    /// Returns the earlier times at which a non-routine message of the same type was seen at the same node.
    pub(super) fn earlier_times(&self, message: &ObservedMessage) -> Vec<Duration> {
        let same = self.at(message.node).filter(|other| other.kind == message.kind);
        same.map(|other| other.time).filter(|time| *time < message.time).collect()
    }

    pub(super) fn at(&self, node: usize) -> impl Iterator<Item = &ObservedMessage> {
        self.by_node.get(&node).into_iter().flatten()
    }
}
