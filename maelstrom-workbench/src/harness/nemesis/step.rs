//! One step of a nemesis, as it is stored in a schedule.

use std::time::Duration;

use super::{BlockedLinks, FaultKind, LinkFault, MessageFault, NodeChange, PartitionKind};

/// One step of a nemesis, such as the beginning or the end of a fault. Nodes are given by their indices.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Fault {
    /// Starts a partition.
    StartPartition {
        /// The kind of partition.
        kind: PartitionKind,
        /// The links that it blocks.
        blocked: BlockedLinks,
    },
    /// Blocks links in one direction.
    StartOneWay {
        /// The links.
        blocked: BlockedLinks,
    },
    /// Holds the messages of links.
    StartHold {
        /// The links.
        held: BlockedLinks,
    },
    /// Kills nodes.
    Kill {
        /// The nodes.
        nodes: Vec<usize>,
    },
    /// Pauses nodes.
    Pause {
        /// The nodes.
        nodes: Vec<usize>,
    },
    /// Starts a fault of all links.
    StartLinkFault(LinkFault),
    /// Sets wall clocks wrong.
    SetClocks {
        /// The nodes, each with the milliseconds by which its clock is fast.
        ahead_ms: Vec<(usize, i64)>,
    },
    /// Ends all faults of a kind: heals links, restarts killed nodes, resumes paused ones, or corrects clocks.
    End(FaultKind),
    /// Changes a node.
    Node(NodeChange, usize),
    /// Hits a single message.
    Message(MessageFault),
    /// Lets this time pass on all nodes. It is a whole number of seconds.
    TimeJump(Duration),
}

impl Fault {
    /// Returns the change of a node.
    pub fn of_node(change: NodeChange, node: usize) -> Self {
        Self::Node(change, node)
    }

    /// Returns the change and its node, if it is one.
    pub fn node_change(&self) -> Option<(NodeChange, usize)> {
        if let Self::Node(change, node) = self { Some((*change, *node)) } else { None }
    }

    /// Returns the fault of a single message.
    pub fn of_message(fault: MessageFault) -> Self {
        Self::Message(fault)
    }

    /// Returns the fault of a single message, if it is one.
    pub fn message_fault(&self) -> Option<MessageFault> {
        if let Self::Message(fault) = self { Some(fault.clone()) } else { None }
    }

    /// The kind of fault that it belongs to. For a single message, it is the kind that does the same at random.
    pub fn kind(&self) -> FaultKind {
        match self {
            Self::StartPartition { .. } => FaultKind::Partition,
            Self::StartOneWay { .. } => FaultKind::OneWay,
            Self::StartHold { .. } => FaultKind::Hold,
            Self::Kill { .. } => FaultKind::Kill,
            Self::Pause { .. } => FaultKind::Pause,
            Self::StartLinkFault(fault) => FaultKind::Messages(fault.kind),
            Self::SetClocks { .. } => FaultKind::Clock,
            Self::End(kind) => *kind,
            Self::Node(change, _) => FaultKind::Node(*change),
            Self::Message(fault) => FaultKind::Messages(fault.fate.link_fault()),
            Self::TimeJump(_) => FaultKind::TimeJump,
        }
    }

    /// The name in histories and schedules, which is Jepsen's where it has the same fault.
    pub fn name(&self) -> &'static str {
        match self {
            Self::End(kind) => kind.names().end,
            Self::Message(fault) => fault.fate.name(),
            other => other.kind().names().begin,
        }
    }

    /// Whether it begins a fault that lasts until a step ends it.
    pub(crate) fn is_beginning(&self) -> bool {
        self.kind().is_lasting() && !matches!(self, Self::End(_) | Self::Message(_))
    }

    /// Returns this beginning of a fault with its nodes renumbered, leaving out the nodes for which `number` returns `None`.
    pub(crate) fn renumbered(&self, number: &dyn Fn(usize) -> Option<usize>) -> Self {
        let nodes =
            |nodes: &[usize]| -> Vec<usize> { nodes.iter().filter_map(|node| number(*node)).collect() };
        let links = |links: &BlockedLinks| -> BlockedLinks {
            let kept =
                links.iter().filter_map(|(receiver, senders)| Some((number(*receiver)?, nodes(senders))));
            kept.filter(|(_, senders)| !senders.is_empty()).collect()
        };

        match self {
            Self::StartPartition { kind, blocked } => {
                Self::StartPartition { kind: *kind, blocked: links(blocked) }
            }
            Self::StartOneWay { blocked } => Self::StartOneWay { blocked: links(blocked) },
            Self::StartHold { held } => Self::StartHold { held: links(held) },
            Self::Kill { nodes: killed } => Self::Kill { nodes: nodes(killed) },
            Self::Pause { nodes: paused } => Self::Pause { nodes: nodes(paused) },
            Self::SetClocks { ahead_ms: clocks } => Self::SetClocks {
                ahead_ms: clocks.iter().filter_map(|(node, ms)| Some((number(*node)?, *ms))).collect(),
            },
            Self::StartLinkFault(_)
            | Self::End(_)
            | Self::Node(..)
            | Self::Message(_)
            | Self::TimeJump(_) => self.clone(),
        }
    }
}
