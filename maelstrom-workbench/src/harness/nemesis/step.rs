//! One step of a nemesis, as schedules have it.

use std::time::Duration;

use super::{BlockedLinks, FaultKind, LinkFault, MessageFault, NodeChange, PartitionKind};

/// One step of a nemesis. Nodes are given by their indices.
#[derive(Clone, Debug, PartialEq)]
pub enum FaultStep {
    /// Begins a fault that lasts.
    Begin(Fault),
    /// Ends all faults of a kind: heals links, restarts killed nodes, resumes paused ones, or corrects clocks.
    End(FaultKind),
    /// Changes a node.
    Node(NodeChange, usize),
    /// Hits a single message.
    Message(MessageFault),
    /// Lets this time pass on all nodes. It is a whole number of seconds.
    TimeJump(Duration),
}

/// A fault that lasts until a step ends it.
#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    /// A partition of this kind blocks these links.
    Partition(PartitionKind, BlockedLinks),
    /// These links are blocked in one direction.
    OneWay(BlockedLinks),
    /// The messages of these links are held.
    Hold(BlockedLinks),
    /// These nodes are down.
    Kill(Vec<usize>),
    /// These nodes are paused.
    Pause(Vec<usize>),
    /// Something happens to the messages of all links.
    Links(LinkFault),
    /// The wall clocks of these nodes are fast, each by this many milliseconds.
    Clocks(Vec<(usize, i64)>),
}

impl FaultStep {
    /// The kind of fault that it belongs to. For a single message, it is the kind that does the same at random.
    pub(crate) fn kind(&self) -> FaultKind {
        match self {
            Self::Begin(fault) => fault.kind(),
            Self::End(kind) => *kind,
            Self::Node(change, _) => FaultKind::Node(*change),
            Self::Message(fault) => FaultKind::Messages(fault.fate.link_fault()),
            Self::TimeJump(_) => FaultKind::TimeJump,
        }
    }

    /// The name in histories and schedules.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Begin(fault) => fault.kind().names().begin,
            Self::End(kind) => kind.names().end,
            Self::Node(change, _) => change.name(),
            Self::Message(fault) => fault.fate.name(),
            Self::TimeJump(_) => FaultKind::TimeJump.name(),
        }
    }
}

impl Fault {
    pub(crate) fn kind(&self) -> FaultKind {
        match self {
            Self::Partition(..) => FaultKind::Partition,
            Self::OneWay(_) => FaultKind::OneWay,
            Self::Hold(_) => FaultKind::Hold,
            Self::Kill(_) => FaultKind::Kill,
            Self::Pause(_) => FaultKind::Pause,
            Self::Links(fault) => FaultKind::Messages(fault.kind),
            Self::Clocks(_) => FaultKind::Clock,
        }
    }

    /// Returns it with new numbers of nodes, and without the nodes that have none.
    pub(crate) fn renumbered(&self, number: &dyn Fn(usize) -> Option<usize>) -> Self {
        let nodes =
            |nodes: &[usize]| -> Vec<usize> { nodes.iter().filter_map(|node| number(*node)).collect() };
        let links = |links: &BlockedLinks| -> BlockedLinks {
            let kept =
                links.iter().filter_map(|(receiver, senders)| Some((number(*receiver)?, nodes(senders))));
            kept.filter(|(_, senders)| !senders.is_empty()).collect()
        };

        match self {
            Self::Partition(kind, blocked) => Self::Partition(*kind, links(blocked)),
            Self::OneWay(blocked) => Self::OneWay(links(blocked)),
            Self::Hold(held) => Self::Hold(links(held)),
            Self::Kill(killed) => Self::Kill(nodes(killed)),
            Self::Pause(paused) => Self::Pause(nodes(paused)),
            Self::Links(fault) => Self::Links(*fault),
            Self::Clocks(clocks) => {
                Self::Clocks(clocks.iter().filter_map(|(node, ms)| Some((number(*node)?, *ms))).collect())
            }
        }
    }
}
