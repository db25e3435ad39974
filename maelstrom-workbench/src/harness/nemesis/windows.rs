//! Fault windows: what each fault did, and from when to when.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeInclusive,
};

use maelstrom_check::__private::{CompactCollect, CompactSort, format};
use serde::{Deserialize, Serialize};

use super::{BlockedLinks, Fault, LinkFaultKind};

/// How many windows of a fault are listed; further ones are counted.
const MAX_LISTED_WINDOWS: usize = 4;
/// How many nodes are named; more are counted.
const MAX_NAMED_NODES: usize = 8;

/// What a fault does while it lasts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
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
    /// All messages between two groups of nodes are held. The smaller group comes first.
    HeldBetween([Vec<String>; 2]),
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
#[non_exhaustive]
pub struct FaultWindows {
    /// The effect.
    pub effect: Effect,
    /// The beginning and the end of each window, in ns by the history's clock. What nothing ended has no end.
    pub windows: Vec<(u64, Option<u64>)>,
}

impl FaultWindows {
    /// Returns the effects of steps with their times, in the order in which they began.
    pub(super) fn of_steps(steps: &[(u64, Fault)], nodes: &[String]) -> Vec<Self> {
        let mut by_effect: BTreeMap<Effect, Vec<(u64, Option<u64>)>> = BTreeMap::new();
        for (step, start, end) in windows(steps.iter().map(|(time, step)| (*time, step))) {
            for effect in Effect::of(step, nodes) {
                by_effect.entry(effect).or_default().push((start, end));
            }
        }
        let mut all: Vec<Self> =
            by_effect.into_iter().map(|(effect, windows)| Self { effect, windows }).collect();
        all.compact_sort_by_key(|fault| fault.windows[0].0);
        all
    }

    /// Returns a copy with only the windows for which `is_kept` holds, or `None` if there are none.
    pub(crate) fn filter(&self, is_kept: impl Fn(u64, Option<u64>) -> bool) -> Option<Self> {
        let windows: Vec<_> =
            self.windows.iter().copied().filter(|(start, end)| is_kept(*start, *end)).collect();
        (!windows.is_empty()).then(|| Self { effect: self.effect.clone(), windows })
    }

    /// Returns the windows that overlap a time in ns, if there are any.
    pub fn during(&self, time: &RangeInclusive<u64>) -> Option<Self> {
        self.filter(|start, end| start <= *time.end() && end.is_none_or(|end| end >= *time.start()))
    }
}

/// Pairs each step that begins a fault with the step that ends it, if one does. Other steps stand alone.
pub(crate) fn windows<'f, T: Copy>(
    steps: impl IntoIterator<Item = (T, &'f Fault)>,
) -> Vec<(&'f Fault, T, Option<T>)> {
    let mut windows: Vec<(&Fault, T, Option<T>)> = Vec::new();
    // The positions of the windows that have not ended.
    let mut open = Vec::new();

    for (at, step) in steps {
        let Fault::End(kind) = step else {
            open.extend(step.is_beginning().then_some(windows.len()));
            windows.push((step, at, None));
            continue;
        };

        open.retain(|&position: &usize| {
            let (beginning, _, end) = &mut windows[position];
            *end = (beginning.kind() == *kind).then_some(at);
            end.is_none()
        });
    }
    windows
}

impl Effect {
    /// Returns the effects that a step begins.
    pub(super) fn of(fault: &Fault, nodes: &[String]) -> Vec<Self> {
        let name = |node: &usize| nodes[*node].clone();
        let names = |list: &[usize]| -> Vec<String> { list.iter().map(name).collect() };
        match fault {
            Fault::StartPartition { blocked, .. } | Fault::StartOneWay { blocked } => match groups(blocked) {
                Some(groups) => vec![Self::Partition(groups.map(|group| names(&group)))],
                None => blocked
                    .iter()
                    .filter(|(_, senders)| !senders.is_empty())
                    .map(|(receiver, senders)| Self::Blocked {
                        receiver: name(receiver),
                        senders: names(senders),
                    })
                    .collect(),
            },
            Fault::StartHold { held } => match groups(held) {
                Some(groups) => vec![Self::HeldBetween(groups.map(|group| names(&group)))],
                None => held
                    .iter()
                    .map(|(receiver, senders)| Self::Held {
                        receiver: name(receiver),
                        senders: names(senders),
                    })
                    .collect(),
            },
            Fault::Kill { nodes } => names(nodes).into_iter().map(Self::Killed).collect(),
            Fault::Pause { nodes } => names(nodes).into_iter().map(Self::Paused).collect(),
            Fault::SetClocks { ahead_ms } => ahead_ms
                .iter()
                .map(|(node, ahead_ms)| Self::WrongClock { node: name(node), ahead_ms: *ahead_ms })
                .collect(),
            Fault::StartLinkFault(fault) => vec![Self::Messages(fault.kind)],
            Fault::End(_) | Fault::Node(..) | Fault::Message(_) | Fault::TimeJump(_) => Vec::new(),
        }
    }

    /// Describes it briefly, for a picture that shows its [node](Self::node): `paused`.
    pub(crate) fn label(&self) -> String {
        match self {
            Self::Partition([fewer, others]) => {
                format!("partition: {} from {}", format::list(fewer, "and"), named(others, "other nodes"))
            }
            Self::HeldBetween([fewer, others]) => {
                format!("hold: {} from {}", format::list(fewer, "and"), named(others, "other nodes"))
            }
            Self::Blocked { senders, .. } => format!("nothing from {}", named(senders, "nodes")),
            Self::Killed(_) => "killed".to_owned(),
            Self::Paused(_) => "paused".to_owned(),
            Self::Held { .. } | Self::WrongClock { .. } | Self::Messages(_) => self.to_string(),
        }
    }

    /// Describes its beginning: `n1 was killed`.
    pub(crate) fn beginning(&self) -> String {
        match self {
            Self::Killed(node) => format!("{node} was killed"),
            effect => effect.to_string(),
        }
    }

    /// Describes its end.
    pub(crate) fn end(&self) -> String {
        match self {
            Self::Killed(node) => format!("{node} restarted after it was killed"),
            effect => format!("a fault ended ({effect})"),
        }
    }

    /// Whether it drops or holds all messages from one node to another.
    pub(crate) fn blocks(&self, src: &String, dest: &String) -> bool {
        match self {
            Self::Partition(groups) | Self::HeldBetween(groups) => {
                groups.iter().all(|group| group.contains(src) != group.contains(dest))
            }
            Self::Blocked { receiver, senders } | Self::Held { receiver, senders } => {
                receiver == dest && senders.contains(src)
            }
            _ => false,
        }
    }

    /// Returns the node that it concerns, if it is only one.
    pub(crate) fn node(&self) -> Option<&str> {
        match self {
            Self::Blocked { receiver: node, .. }
            | Self::Held { receiver: node, .. }
            | Self::Killed(node)
            | Self::Paused(node)
            | Self::WrongClock { node, .. } => Some(node),
            Self::Partition(_) | Self::HeldBetween(_) | Self::Messages(_) => None,
        }
    }
}

/// Returns the two groups, the smaller one first, if no node of either receives anything from the other, and everything
/// from its own.
fn groups(blocked: &BlockedLinks) -> Option<[Vec<usize>; 2]> {
    let blocked: BTreeMap<usize, BTreeSet<usize>> = blocked
        .iter()
        .filter(|(_, senders)| !senders.is_empty())
        .map(|(receiver, senders)| (*receiver, senders.iter().copied().collect()))
        .compact_collect();
    let there = blocked.values().next()?;
    let here: BTreeSet<usize> = blocked.keys().copied().filter(|node| !there.contains(node)).collect();
    let is_clean = there.iter().all(|node| blocked.contains_key(node))
        && blocked.iter().all(|(node, senders)| senders == if there.contains(node) { &here } else { there });
    let mut groups = [&here, there].map(|group| group.iter().copied().collect::<Vec<_>>());
    groups.compact_sort_by_key(Vec::len);
    is_clean.then_some(groups)
}

/// Lists nodes, or counts them if they are many.
fn named(nodes: &[String], of_many: &str) -> String {
    if nodes.len() > MAX_NAMED_NODES {
        format!("{} {of_many}", nodes.len())
    } else {
        format::list(nodes, "and")
    }
}

/// `n1 received nothing from n0`.
impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Partition([fewer, others]) => {
                let fewer = format::list(fewer, "and");
                write!(f, "a partition separated {fewer} from {}", named(others, "other nodes"))
            }
            Self::Blocked { receiver, senders } => {
                write!(f, "{receiver} received nothing from {}", named(senders, "nodes"))
            }
            Self::Held { receiver, senders } => {
                write!(f, "messages from {} to {receiver} were held", named(senders, "nodes"))
            }
            Self::HeldBetween([fewer, others]) => {
                let fewer = format::list(fewer, "and");
                write!(f, "all messages of {fewer} to and from {} were held", named(others, "other nodes"))
            }
            Self::Killed(node) => write!(f, "{node} was killed and stayed down"),
            Self::Paused(node) => write!(f, "{node} was paused"),
            Self::WrongClock { node, ahead_ms } => {
                let direction = if *ahead_ms < 0 { "slow" } else { "fast" };
                write!(f, "the clock of {node} was {} ms {direction}", ahead_ms.unsigned_abs())
            }
            Self::Messages(kind) => f.write_str(match kind {
                LinkFaultKind::Loss => "messages were dropped",
                LinkFaultKind::Duplicate => "messages were duplicated",
                LinkFaultKind::Reorder => "messages were reordered",
                LinkFaultKind::Slow => "messages were delayed",
            }),
        }
    }
}

/// `n1 was paused from 2.20 s to 9.80 s and from 12.00 s on`.
impl fmt::Display for FaultWindows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let listed = self.windows.iter().take(MAX_LISTED_WINDOWS);
        let mut times: Vec<String> = listed
            .map(|(start, end)| match end {
                Some(end) => format::from_to(*start, *end, format::seconds),
                None => format!("from {} on", format::seconds(*start)),
            })
            .collect();
        let further = self.windows.len().saturating_sub(MAX_LISTED_WINDOWS);
        times.extend((further > 0).then(|| format!("{further} more times")));
        let times = format::list(&times, "and");

        // In a trace, a kill and its restart are one step.
        let are_instants = self.windows.iter().all(|(start, end)| *end == Some(*start));
        match &self.effect {
            Effect::Killed(node) if are_instants => write!(f, "{node} was killed and restarted {times}"),
            effect => write!(f, "{effect} {times}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        base::history::{History, Kind, Operation, Process},
        harness::nemesis::{FaultLog, PartitionKind},
    };

    const SECOND: u64 = 1_000_000_000;

    /// The faults of a history with these steps: the second, the name, and what was done.
    fn faults(steps: &[(u64, &'static str, &str)]) -> Vec<FaultWindows> {
        let mut history = History::new();
        for (time, f, value) in steps {
            let kind = format!("\"{}\"", PartitionKind::One.name());
            for value in [&*kind, value] {
                let (index, value) = (history.len(), value.parse().unwrap());
                let operation = Operation::new(index, time * SECOND, Process::Nemesis, Kind::Info, *f, value);
                history.push(operation).unwrap();
            }
        }
        let nodes: Vec<String> = (0..12).map(|k| format!("n{k}")).collect();
        FaultLog::read_back(&history, &nodes).windows(&nodes)
    }

    fn sentences(steps: &[(u64, &'static str, &str)]) -> Vec<String> {
        faults(steps).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn faults_during_a_time_are_those_that_overlap_it() {
        let faults = faults(&[
            (1, "kill", r#"["n1"]"#),
            (2, "start", "null"),
            (4, "start-loss", r#"{"probability": 0.2}"#),
            (5, "stop-loss", "null"),
            (6, "pause", r#"["n2"]"#),
        ]);
        let during = |from: u64, to: u64| {
            faults.iter().filter_map(|fault| fault.during(&(from * SECOND..=to * SECOND))).count()
        };
        assert_eq!(
            [during(0, 0), during(1, 1), during(2, 3), during(3, 3), during(0, 4), during(6, 9)],
            [0, 1, 1, 0, 2, 1]
        );
    }

    #[test]
    fn a_partition_has_two_groups_and_all_its_windows() {
        let partition = r#"["isolated", {"n0": ["n2"], "n1": ["n2"], "n2": ["n0", "n1"]}]"#;
        let steps = [
            (1, "start-partition", partition),
            (4, "stop-partition", "null"),
            (5, "start-partition", r#"["isolated", {}]"#),
            (6, "stop-partition", "null"),
            (7, "start-partition", partition),
        ];
        assert_eq!(
            sentences(&steps),
            ["a partition separated n2 from n0 and n1 from 1.00 s to 4.00 s and from 7.00 s on"]
        );
    }

    /// In a ring, where every node receives from a majority, or where only one direction is blocked.
    #[test]
    fn without_two_groups_each_node_has_the_nodes_that_it_received_nothing_from() {
        let path = r#"["ring", {"n0": ["n1"], "n1": ["n0", "n2"], "n2": ["n1"]}]"#;
        let one_way = r#"["one link", {"n2": ["n0"]}]"#;
        let steps =
            [(1, "start-partition", path), (4, "stop-partition", "null"), (5, "start-one-way", one_way)];
        assert_eq!(
            sentences(&steps),
            [
                "a partition separated n1 from n0 and n2 from 1.00 s to 4.00 s",
                "n2 received nothing from n0 from 5.00 s on"
            ]
        );
        let ring = r#"["ring", {"n0": ["n1"], "n1": ["n2"], "n2": ["n0"]}]"#;
        assert_eq!(
            sentences(&[(1, "start-partition", ring)])[1],
            "n1 received nothing from n2 from 1.00 s on"
        );
    }

    #[test]
    fn many_nodes_and_windows_are_counted() {
        let names = (1..12).map(|k| format!("\"n{k}\"")).collect::<Vec<_>>().join(", ");
        let of_all: Vec<String> = (1..12).map(|k| format!("\"n{k}\": [\"n0\"]")).collect();
        let partition = format!(r#"["isolated", {{"n0": [{names}], {}}}]"#, of_all.join(", "));
        let one_way = format!(r#"["one link", {{"n0": [{names}]}}]"#);
        let steps = [
            (1, "start-partition", partition.as_str()),
            (2, "stop-partition", "null"),
            (3, "start-one-way", one_way.as_str()),
        ];
        assert_eq!(
            sentences(&steps),
            [
                "a partition separated n0 from 11 other nodes from 1.00 s to 2.00 s",
                "n0 received nothing from 11 nodes from 3.00 s on"
            ]
        );
        let slow = |k| (k, if k % 2 == 0 { "start-slow" } else { "stop-slow" }, r#"{"probability": 1.0}"#);
        let sentences = sentences(&(0..12).map(slow).collect::<Vec<_>>());
        assert!(sentences[0].ends_with("from 6.00 s to 7.00 s and 2 more times"), "{sentences:?}");
    }

    #[test]
    fn every_other_fault_has_a_sentence() {
        let steps = [
            (1, "kill", r#"["n1"]"#),
            (2, "start", "null"),
            (3, "pause", r#"["n0"]"#),
            (4, "resume", "null"),
            (5, "start-loss", r#"{"probability": 0.2, "services": false}"#),
            (6, "stop-loss", "null"),
            (7, "start-clock", r#"{"n1": -300}"#),
            (8, "start-hold", r#"{"n1": ["n0", "n2"]}"#),
            (9, "stop-hold", "null"),
            (10, "start-hold", r#"{"n0": ["n1"], "n1": ["n0", "n2"], "n2": ["n1"]}"#),
        ];
        assert_eq!(
            sentences(&steps),
            [
                "n1 was killed and stayed down from 1.00 s to 2.00 s",
                "n0 was paused from 3.00 s to 4.00 s",
                "messages were dropped from 5.00 s to 6.00 s",
                "the clock of n1 was 300 ms slow from 7.00 s on",
                "messages from n0 and n2 to n1 were held from 8.00 s to 9.00 s",
                "all messages of n1 to and from n0 and n2 were held from 10.00 s on",
            ]
        );
    }
}
