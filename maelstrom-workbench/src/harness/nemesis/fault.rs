//! One step of a nemesis: the beginning or the end of a fault, in histories and schedules.

use super::{BlockedLinks, FaultKind, LinkFault, LinkFaultKind, MessageFault, NodeChange, PartitionKind};
use crate::{
    Value,
    base::{
        history::Operation,
        input::{excerpt, listed},
    },
};

/// The beginning or the end of a fault. Nodes are given by their indices.
#[derive(Clone, Debug, PartialEq)]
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
}

impl Fault {
    /// Returns the change of a node. Ask for it with [`node_change`](Self::node_change), before matching variants.
    pub fn of_node(change: NodeChange, node: usize) -> Self {
        Self::End(FaultKind::OfNode(change, node))
    }

    /// Returns the change and its node, if it is [one](Self::of_node).
    pub fn node_change(&self) -> Option<(NodeChange, usize)> {
        match self {
            Self::End(FaultKind::OfNode(change, node)) => Some((*change, *node)),
            _ => None,
        }
    }

    /// Returns the fault of a single message. Ask for it with [`message_fault`](Self::message_fault), before matching variants.
    pub fn of_message(fault: MessageFault) -> Self {
        Self::End(FaultKind::OfMessage(fault))
    }

    /// Returns the fault of a single message, if it is [one](Self::of_message).
    pub fn message_fault(&self) -> Option<MessageFault> {
        match self {
            Self::End(FaultKind::OfMessage(fault)) => Some(*fault),
            _ => None,
        }
    }

    /// Whether it is complete in itself, and neither begins nor ends a window.
    pub(crate) fn is_instant(&self) -> bool {
        matches!(self, Self::End(FaultKind::OfNode(..) | FaultKind::OfMessage(_)))
    }

    /// The kind of fault that this begins or ends.
    pub fn kind(&self) -> FaultKind {
        match self {
            Self::StartPartition { .. } => FaultKind::Partition,
            Self::StartOneWay { .. } => FaultKind::OneWay,
            Self::StartHold { .. } => FaultKind::Hold,
            Self::Kill { .. } => FaultKind::Kill,
            Self::Pause { .. } => FaultKind::Pause,
            Self::StartLinkFault(fault) => FaultKind::Messages(fault.kind),
            Self::SetClocks { .. } => FaultKind::Clock,
            Self::End(FaultKind::OfNode(change, _)) => FaultKind::Node(*change),
            Self::End(FaultKind::OfMessage(fault)) => FaultKind::Messages(fault.link_fault()),
            Self::End(kind) => *kind,
        }
    }

    /// The name in histories, which is Jepsen's where it has the same fault.
    pub fn name(&self) -> &'static str {
        match self {
            Self::End(kind) => names(*kind)[1],
            _ => self.kind().start_name(),
        }
    }

    /// The value of its first entry in the history: what was requested.
    pub(crate) fn invocation(&self) -> Value {
        match self {
            Self::StartPartition { kind, .. } => kind.name().into(),
            _ => Value::Null,
        }
    }

    /// The value of its second entry in the history: the result.
    pub(crate) fn completion(&self, nodes: &[String]) -> Value {
        let isolated =
            |blocked: &BlockedLinks| Value::List(vec!["isolated".into(), links_to_json(blocked, nodes)]);
        match self {
            Self::StartPartition { blocked, .. } | Self::StartOneWay { blocked } => isolated(blocked),
            Self::End(FaultKind::Partition | FaultKind::OneWay) => "network-healed".into(),
            _ => self.details(nodes),
        }
    }

    /// Everything that is needed to repeat it, as in schedules.
    pub(crate) fn details(&self, nodes: &[String]) -> Value {
        match self {
            Self::StartPartition { kind, blocked } => Value::object([
                ("kind", Value::from(kind.name())),
                ("isolated", links_to_json(blocked, nodes)),
            ]),
            Self::StartOneWay { blocked: links } | Self::StartHold { held: links } => {
                links_to_json(links, nodes)
            }
            Self::Kill { nodes: hit } | Self::Pause { nodes: hit } => {
                hit.iter().map(|node| nodes[*node].as_str()).collect()
            }
            Self::StartLinkFault(LinkFault { probability, services, .. }) => {
                Value::object([("probability", Value::from(*probability)), ("services", (*services).into())])
            }
            Self::SetClocks { ahead_ms } => {
                Value::object(ahead_ms.iter().map(|(node, ms)| (nodes[*node].as_str(), (*ms).into())))
            }
            Self::End(FaultKind::OfNode(_, node)) => nodes[*node].as_str().into(),
            Self::End(FaultKind::OfMessage(fault)) => fault.details(None),
            Self::End(_) => Value::Null,
        }
    }

    /// Reads a fault of a history: the value of its first entry, which says what was asked for, and its second entry.
    pub(super) fn from_history(asked: &Value, done: &Operation, nodes: &[String]) -> Result<Self, String> {
        let isolated = || done.value.as_list().and_then(|value| value.get(1)).cloned().unwrap_or_default();
        let details = match &*done.f {
            "start-partition" => Value::object([("kind", asked.clone()), ("isolated", isolated())]),
            "start-one-way" => isolated(),
            _ => done.value.clone(),
        };
        Self::from_details(&done.f, &details, nodes)
    }

    /// Reads a fault of a schedule.
    pub(crate) fn from_details(name: &str, details: &Value, nodes: &[String]) -> Result<Self, String> {
        let expected = |what: &str| format!("`{name}` needs {what}, not {}", excerpt(&details.to_string()));
        if MessageFault::NAMES.contains(&name) {
            return MessageFault::from_details(name, details)
                .map(Self::of_message)
                .map_err(|lack| expected(&lack));
        }

        let number = |value: &Value| {
            let name = value.as_str().unwrap_or_default();
            let unknown =
                || format!("there is no node {}; there are {}", excerpt(&value.to_string()), listed(nodes));
            nodes.iter().position(|node| node == name).ok_or_else(unknown)
        };
        let list = |value: &Value| -> Result<Vec<usize>, String> {
            value.as_list().ok_or_else(|| expected("a list of nodes"))?.iter().map(number).collect()
        };
        let links_form = if name == "start-partition" {
            r#"`{"kind": "one", "isolated": {RECEIVER: [SENDER, …]}}`"#
        } else {
            "`{RECEIVER: [SENDER, …]}`"
        };
        let links = |value: &Value| {
            let Value::Object(links) = value else { return Err(expected(links_form)) };
            let of_receiver = |(receiver, senders): (&String, &Value)| {
                Ok((number(&receiver.as_str().into())?, list(senders)?))
            };
            links.iter().map(of_receiver).collect::<Result<BlockedLinks, String>>()
        };
        let kind = FaultKind::all().find(|kind| names(*kind).contains(&name));
        let kind = kind.ok_or_else(|| {
            let mut known: Vec<&str> = FaultKind::all().flat_map(names).chain(MessageFault::NAMES).collect();
            known.dedup();
            format!("there is no fault `{}`; there are {}", excerpt(name), known.join(", "))
        })?;
        if name != names(kind)[0] {
            return Ok(Self::End(kind));
        }
        Ok(match kind {
            FaultKind::Partition => {
                let kind = details.get("kind").and_then(Value::as_str);
                let kind = PartitionKind::ALL.into_iter().find(|known| Some(known.name()) == kind);
                let blocked = links(details.get("isolated").unwrap_or(&Value::Null))?;
                Self::StartPartition { kind: kind.ok_or_else(|| expected("a `kind`"))?, blocked }
            }
            FaultKind::OneWay => Self::StartOneWay { blocked: links(details)? },
            FaultKind::Hold => Self::StartHold { held: links(details)? },
            FaultKind::Kill => Self::Kill { nodes: list(details)? },
            FaultKind::Pause => Self::Pause { nodes: list(details)? },
            FaultKind::Node(change) | FaultKind::OfNode(change, _) => {
                details.as_str().ok_or_else(|| expected("the name of a node"))?;
                Self::of_node(change, number(details)?)
            }
            FaultKind::OfMessage(fault) => Self::of_message(fault),
            FaultKind::Clock => {
                let Value::Object(clocks) = details else { return Err(expected("nodes with their clocks")) };
                let ahead = |(node, ms): (&String, &Value)| {
                    let ms = ms.as_i64().ok_or_else(|| expected("whole milliseconds"))?;
                    Ok((number(&node.as_str().into())?, ms))
                };
                Self::SetClocks { ahead_ms: clocks.iter().map(ahead).collect::<Result<_, String>>()? }
            }
            FaultKind::Messages(kind) => {
                // `1` is an integer.
                let Some(probability) = details.get("probability").and_then(|it| it.to_string().parse().ok())
                else {
                    return Err(expected("a `probability`"));
                };
                let services = details.get("services") == Some(&true.into());
                Self::StartLinkFault(LinkFault { kind, probability, services })
            }
        })
    }
}

impl FaultKind {
    /// The name of its beginning in histories and schedules.
    pub(crate) fn start_name(self) -> &'static str {
        names(self)[0]
    }
}

/// Returns the names of the beginning and the end of a fault.
fn names(kind: FaultKind) -> [&'static str; 2] {
    match kind {
        FaultKind::Partition => ["start-partition", "stop-partition"],
        FaultKind::OneWay => ["start-one-way", "stop-one-way"],
        FaultKind::Hold => ["start-hold", "stop-hold"],
        FaultKind::Kill => ["kill", "start"],
        FaultKind::Pause => ["pause", "resume"],
        FaultKind::Messages(LinkFaultKind::Loss) => ["start-loss", "stop-loss"],
        FaultKind::Messages(LinkFaultKind::Duplicate) => ["start-duplicate", "stop-duplicate"],
        FaultKind::Messages(LinkFaultKind::Reorder) => ["start-reorder", "stop-reorder"],
        FaultKind::Messages(LinkFaultKind::Slow) => ["start-slow", "stop-slow"],
        FaultKind::OfMessage(fault) => [fault.name(); 2],
        FaultKind::Clock => ["start-clock", "stop-clock"],
        FaultKind::Node(change) | FaultKind::OfNode(change, _) => [change.name(); 2],
    }
}

fn links_to_json(blocked: &BlockedLinks, nodes: &[String]) -> Value {
    let names = |list: &[usize]| list.iter().map(|node| nodes[*node].as_str()).collect::<Value>();
    Value::object(blocked.iter().map(|(receiver, senders)| (nodes[*receiver].as_str(), names(senders))))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::harness::nemesis::Fate;

    #[test]
    fn every_fault_is_read_back_as_it_was_written() {
        let nodes: Vec<String> = (0..12).map(|k| format!("n{k}")).collect();
        let link_fault = |kind| Fault::StartLinkFault(LinkFault { kind, probability: 0.25, services: true });
        let blocked: BlockedLinks = vec![(0, vec![1, 11]), (1, vec![0])];
        let mut faults = vec![
            Fault::StartPartition { kind: PartitionKind::MajoritiesRing, blocked: blocked.clone() },
            Fault::StartPartition { kind: PartitionKind::MinorityThird, blocked: Vec::new() },
            Fault::StartOneWay { blocked: blocked.clone() },
            Fault::StartHold { held: blocked },
            Fault::Kill { nodes: vec![1, 10] },
            Fault::Pause { nodes: vec![] },
            Fault::SetClocks { ahead_ms: vec![(0, -5), (3, 70_000)] },
        ];
        faults.extend(LinkFaultKind::ALL.map(link_fault));
        faults.extend(FaultKind::ALL.map(Fault::End));
        faults.extend(NodeChange::ALL.iter().map(|change| Fault::of_node(*change, 11)));
        for fate in [Fate::Drop, Fate::Delay(Duration::from_nanos(7)), Fate::Copy(Duration::from_secs(2))] {
            let fault = MessageFault::new("n1", "lin-kv", "raft/Vote", fate);
            faults.extend([fault, MessageFault { skip: 2, ..fault }].map(Fault::of_message));
        }
        for fault in faults {
            let text = fault.details(&nodes).to_string();
            let read = Fault::from_details(fault.name(), &text.parse().unwrap(), &nodes);
            assert_eq!(read, Ok(fault), "{text}");
        }
    }

    #[test]
    fn errors_in_faults_are_described() {
        let nodes = ["n0".to_owned()];
        let read = |name, text: &str| Fault::from_details(name, &text.parse().unwrap(), &nodes).unwrap_err();
        assert_eq!(read("kill", r#"["n1"]"#), r#"there is no node "n1"; there are n0"#);
        assert_eq!(read("kill", "3"), "`kill` needs a list of nodes, not 3");
        assert_eq!(
            read("start-partition", r#"{"isolated":{}}"#),
            r#"`start-partition` needs a `kind`, not {"isolated":{}}"#
        );
        assert_eq!(
            read("start-partition", r#"[["n0"]]"#),
            r#"`start-partition` needs `{"kind": "one", "isolated": {RECEIVER: [SENDER, …]}}`, not [["n0"]]"#
        );
        assert!(
            read("explode", "null").starts_with("there is no fault `explode`; there are start-partition, ")
        );
    }
}
