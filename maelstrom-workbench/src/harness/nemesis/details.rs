//! The JSON form of a nemesis step's parameters: everything besides its name that a schedule needs to replay
//! it.

use super::{
    BlockedLinks, Fault, FaultKind, LinkFault, LinkFaultKind, MessageFault, PartitionKind, TimeJump,
};
use crate::{
    Value,
    base::input::{excerpt, listed},
};

/// The details of a step that are being read.
struct Reader<'r> {
    name: &'r str,
    details: &'r Value,
    nodes: &'r [String],
}

impl Fault {
    /// Returns its details, in a cluster whose nodes have these names.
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
            Self::SetClocks { ahead_ms: clocks } => {
                Value::object(clocks.iter().map(|(node, ms)| (nodes[*node].as_str(), (*ms).into())))
            }
            Self::End(_) => Value::Null,
            Self::Node(_, node) => nodes[*node].as_str().into(),
            Self::Message(fault) => fault.details(None),
            Self::TimeJump(length) => TimeJump::details(*length),
        }
    }

    /// Reads the step with this name and these [details](Self::details).
    pub(crate) fn from_details(name: &str, details: &Value, nodes: &[String]) -> Result<Self, String> {
        let reader = Reader { name, details, nodes };

        if MessageFault::NAMES.contains(&name) {
            let fault = MessageFault::from_details(name, details).map_err(|lack| reader.expected(&lack))?;
            return Ok(Self::Message(fault));
        }
        if let Some(kind) = FaultKind::all().find(|kind| kind.names().begin == name) {
            return reader.beginning(kind);
        }

        let ended = FaultKind::all().find(|kind| kind.names().end == name);
        ended.map(Self::End).ok_or_else(|| unknown_name(name))
    }
}

impl Reader<'_> {
    fn beginning(&self, kind: FaultKind) -> Result<Fault, String> {
        let fault = match kind {
            FaultKind::Partition => self.partition()?,
            FaultKind::OneWay => Fault::StartOneWay { blocked: self.links(self.details)? },
            FaultKind::Hold => Fault::StartHold { held: self.links(self.details)? },
            FaultKind::Kill => Fault::Kill { nodes: self.list(self.details)? },
            FaultKind::Pause => Fault::Pause { nodes: self.list(self.details)? },
            FaultKind::Messages(kind) => self.link_fault(kind)?,
            FaultKind::Clock => self.clocks()?,
            FaultKind::TimeJump => {
                let length = TimeJump::length_from(self.details);
                return length
                    .map(Fault::TimeJump)
                    .ok_or_else(|| self.expected(r#"`{"seconds": WHOLE_NUMBER}`"#));
            }
            FaultKind::Node(change) => {
                self.details.as_str().ok_or_else(|| self.expected("the name of a node"))?;
                return Ok(Fault::Node(change, self.node(self.details)?));
            }
        };

        Ok(fault)
    }

    fn partition(&self) -> Result<Fault, String> {
        let blocked = self.links(self.details.get("isolated").unwrap_or(&Value::Null))?;

        let name = self.details.get("kind").and_then(Value::as_str);
        let kind = PartitionKind::ALL.into_iter().find(|known| Some(known.name()) == name);

        Ok(Fault::StartPartition { kind: kind.ok_or_else(|| self.expected("a `kind`"))?, blocked })
    }

    fn link_fault(&self, kind: LinkFaultKind) -> Result<Fault, String> {
        // `1` is an integer.
        let probability = self.details.get("probability").and_then(|it| it.to_string().parse().ok());
        let probability = probability.ok_or_else(|| self.expected("a `probability`"))?;
        let services = self.details.get("services") == Some(&true.into());

        Ok(Fault::StartLinkFault(LinkFault { kind, probability, services }))
    }

    fn clocks(&self) -> Result<Fault, String> {
        let Value::Object(members) = self.details else {
            return Err(self.expected("nodes with their clocks"));
        };

        let mut clocks = Vec::new();
        for (node, ms) in members {
            let ms = ms.as_i64().ok_or_else(|| self.expected("whole milliseconds"))?;
            clocks.push((self.node(&node.as_str().into())?, ms));
        }
        Ok(Fault::SetClocks { ahead_ms: clocks })
    }

    fn links(&self, value: &Value) -> Result<BlockedLinks, String> {
        let Value::Object(members) = value else {
            let form = if self.name == FaultKind::Partition.names().begin {
                r#"`{"kind": "one", "isolated": {RECEIVER: [SENDER, …]}}`"#
            } else {
                "`{RECEIVER: [SENDER, …]}`"
            };
            return Err(self.expected(form));
        };

        let mut links = BlockedLinks::new();
        for (receiver, senders) in members {
            links.push((self.node(&receiver.as_str().into())?, self.list(senders)?));
        }
        Ok(links)
    }

    fn list(&self, value: &Value) -> Result<Vec<usize>, String> {
        let names = value.as_list().ok_or_else(|| self.expected("a list of nodes"))?;
        names.iter().map(|name| self.node(name)).collect()
    }

    fn node(&self, name: &Value) -> Result<usize, String> {
        let index = self.nodes.iter().position(|node| node == name.as_str().unwrap_or_default());

        index.ok_or_else(|| {
            format!("there is no node {}; there are {}", excerpt(&name.to_string()), listed(self.nodes))
        })
    }

    fn expected(&self, what: &str) -> String {
        format!("`{}` needs {what}, not {}", self.name, excerpt(&self.details.to_string()))
    }
}

pub(crate) fn links_to_json(links: &BlockedLinks, nodes: &[String]) -> Value {
    let names = |list: &[usize]| list.iter().map(|node| nodes[*node].as_str()).collect::<Value>();
    Value::object(links.iter().map(|(receiver, senders)| (nodes[*receiver].as_str(), names(senders))))
}

fn unknown_name(name: &str) -> String {
    let of_kinds = FaultKind::all().flat_map(|kind| [kind.names().begin, kind.names().end]);
    let mut known: Vec<&str> = of_kinds.chain(MessageFault::NAMES).collect();
    known.dedup();

    format!("there is no fault `{}`; there are {}", excerpt(name), known.join(", "))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::harness::nemesis::{Fate, NodeChange};

    #[test]
    fn every_fault_is_read_back_as_it_was_written() {
        let nodes: Vec<String> = (0..12).map(|k| format!("n{k}")).collect();
        let link_fault = |kind| Fault::StartLinkFault(LinkFault { kind, probability: 0.25, services: true });
        let blocked: BlockedLinks = vec![(0, vec![1, 11]), (1, vec![0])];
        let lasting = [
            Fault::StartPartition { kind: PartitionKind::MajoritiesRing, blocked: blocked.clone() },
            Fault::StartPartition { kind: PartitionKind::MinorityThird, blocked: Vec::new() },
            Fault::StartOneWay { blocked: blocked.clone() },
            Fault::StartHold { held: blocked },
            Fault::Kill { nodes: vec![1, 10] },
            Fault::Pause { nodes: vec![] },
            Fault::SetClocks { ahead_ms: vec![(0, -5), (3, 70_000)] },
        ];

        let mut faults: Vec<_> = lasting.into_iter().chain(LinkFaultKind::ALL.map(link_fault)).collect();
        faults.extend(FaultKind::all().filter(|kind| kind.is_lasting()).map(Fault::End));
        faults.push(Fault::TimeJump(Duration::from_hours(24)));
        faults.extend(NodeChange::ALL.iter().map(|change| Fault::Node(*change, 11)));
        for fate in [
            Fate::Drop,
            Fate::Delay(Duration::from_nanos(7)),
            Fate::Copy(Duration::from_secs(2)),
            Fate::Hold { latency: Duration::from_nanos(9) },
        ] {
            let fault = MessageFault::new("n1", "lin-kv", "raft/Vote", fate);
            faults.extend([fault.clone(), MessageFault { skip: 2, ..fault }].map(Fault::Message));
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
