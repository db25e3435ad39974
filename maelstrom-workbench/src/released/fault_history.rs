//! The faults of a history, in their released forms.

use std::{collections::BTreeMap, fmt, ops::RangeInclusive};

use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use super::fault::MessageFault;
use crate::{
    base::history::History,
    harness::nemesis::{self as inner, FaultLog, LinkFaultKind, NodeEvent},
};

/// What a fault does while it lasts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// No message gets from one group of nodes to the other. The smaller group comes first.
    Partition([Vec<String>; 2]),
    /// A node receives nothing from some others.
    Blocked {
        /// The node.
        receiver: String,
        /// The others.
        senders: Vec<String>,
    },
    /// The messages from some nodes to a node are held.
    Held {
        /// The receiver.
        receiver: String,
        /// The senders.
        senders: Vec<String>,
    },
    /// A node is down.
    Killed(String),
    /// A node does nothing.
    Paused(String),
    /// The wall clock of a node is wrong.
    WrongClock {
        /// The node.
        node: String,
        /// By how many milliseconds its clock is fast.
        ahead_ms: i64,
    },
    /// Something happens to messages on all links.
    Messages(LinkFaultKind),
}

/// All windows in which faults had the same effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultWindows {
    /// The effect.
    pub effect: Effect,
    /// The beginning and the end of each window, in ns by the history's clock. What nothing ended has no end.
    pub windows: Vec<(u64, Option<u64>)>,
}

/// A fault that has hit a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MessageEvent {
    /// When the message was sent, or when its copy arrived, in ns by the history's clock.
    pub time: u64,
    /// The message's id in the journal.
    pub id: u64,
    /// The fault. A copy has the exact age of the message.
    pub fault: MessageFault,
}

impl FaultWindows {
    /// Returns the faults of a history, in the order in which they began. `nodes` are the run's. Faults that are newer
    /// than [`Effect`] are left out.
    pub fn of(history: &History, nodes: &[String]) -> Vec<Self> {
        // Holds of a whole group and of single links can have the same effect on a receiver.
        let mut by_effect = BTreeMap::<_, Vec<_>>::new();
        for fault in FaultLog::read_back(history, nodes).windows(nodes).into_iter().flat_map(Self::of_inner) {
            by_effect.entry(fault.effect).or_default().extend(fault.windows);
        }

        let mut all: Vec<Self> =
            by_effect.into_iter().map(|(effect, windows)| Self { effect, windows }).collect();
        for fault in &mut all {
            fault.windows.compact_sort_by_key(|(start, _)| *start);
        }
        all.compact_sort_by_key(|fault| fault.windows[0].0);
        all
    }

    /// Returns the windows that overlap a time in ns, if there are any.
    pub fn during(&self, time: &RangeInclusive<u64>) -> Option<Self> {
        let windows = self.to_inner().during(time)?.windows;
        Some(Self { effect: self.effect.clone(), windows })
    }

    #[allow(
        unreachable_patterns,
        clippy::match_wildcard_for_single_variants,
        reason = "newer faults need no change here"
    )]
    pub(super) fn of_inner(fault: inner::FaultWindows) -> Vec<Self> {
        let with = |effect| Self { effect, windows: fault.windows.clone() };

        let effect = match fault.effect {
            inner::Effect::Partition(groups) => Effect::Partition(groups),
            inner::Effect::Blocked { receiver, senders } => Effect::Blocked { receiver, senders },
            inner::Effect::Held { receiver, senders } => Effect::Held { receiver, senders },
            inner::Effect::HeldBetween([here, there]) => {
                return held(&here, &there).chain(held(&there, &here)).map(with).collect();
            }
            inner::Effect::Killed(node) => Effect::Killed(node),
            inner::Effect::Paused(node) => Effect::Paused(node),
            inner::Effect::WrongClock { node, ahead_ms } => Effect::WrongClock { node, ahead_ms },
            inner::Effect::Messages(kind) => Effect::Messages(kind),
            _ => return Vec::new(),
        };

        vec![with(effect)]
    }

    pub(super) fn to_inner(&self) -> inner::FaultWindows {
        inner::FaultWindows { effect: self.effect.to_inner(), windows: self.windows.clone() }
    }
}

fn held(receivers: &[String], senders: &[String]) -> impl Iterator<Item = Effect> {
    receivers.iter().map(|receiver| Effect::Held { receiver: receiver.clone(), senders: senders.to_vec() })
}

impl Effect {
    fn to_inner(&self) -> inner::Effect {
        match self.clone() {
            Self::Partition(groups) => inner::Effect::Partition(groups),
            Self::Blocked { receiver, senders } => inner::Effect::Blocked { receiver, senders },
            Self::Held { receiver, senders } => inner::Effect::Held { receiver, senders },
            Self::Killed(node) => inner::Effect::Killed(node),
            Self::Paused(node) => inner::Effect::Paused(node),
            Self::WrongClock { node, ahead_ms } => inner::Effect::WrongClock { node, ahead_ms },
            Self::Messages(kind) => inner::Effect::Messages(kind),
        }
    }
}

impl MessageEvent {
    /// Returns the faults of single messages in a history, in order.
    pub fn of(history: &History) -> Vec<Self> {
        let events = FaultLog::read_back(history, &[]).messages;
        events
            .iter()
            .map(|event| Self { time: event.time, id: event.id, fault: (&event.fault).into() })
            .collect()
    }

    /// Describes the last faults of a history up to a time in ns in one sentence, if there are any.
    pub fn summary(history: &History, until: u64) -> Option<String> {
        FaultLog::read_back(history, &[]).summary_of_messages(until)
    }

    /// Describes it without its own time: `` `vote` from n1 to n0 was dropped ``.
    pub fn what(&self) -> String {
        self.to_inner().what()
    }

    fn to_inner(self) -> inner::MessageEvent {
        inner::MessageEvent { time: self.time, id: self.id, fault: self.fault.into(), carries: None }
    }
}

impl NodeEvent {
    /// Returns the changes of a history that took effect, in order.
    pub fn of(history: &History) -> Vec<Self> {
        FaultLog::read_back(history, &[]).changes
    }

    /// Describes the last changes of a history up to a time in ns in one sentence, if there are any.
    pub fn summary(history: &History, until: u64) -> Option<String> {
        FaultLog::read_back(history, &[]).summary_of_changes(until)
    }
}

/// `n1 received nothing from n0`.
impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_inner().fmt(f)
    }
}

/// `n1 was paused from 2.20 s to 9.80 s and from 12.00 s on`.
impl fmt::Display for FaultWindows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_inner().fmt(f)
    }
}

/// ``at 2.20 s `vote` from n1 to n0 was dropped``.
impl fmt::Display for MessageEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_inner().fmt(f)
    }
}
