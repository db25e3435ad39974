//! The property that replicas converge: they are equal once the cluster has recovered.
//!
//! The property takes a copy of each replica, because a reference could not leave a `RefCell`. That costs little, since
//! copies are made only until the replicas first differ, and again at the end. This first difference also proves that
//! there was a change to spread.

use std::{cmp::Reverse, fmt::Debug};

use maelstrom_check::__private::CompactSort;

use super::difference;
use crate::harness::checker::format;

/// The number of replicas that are compared with the most frequent one, and of the nodes that are named for each.
const MAX_COMPARED: usize = 2;
const MAX_NAMED: usize = 5;

/// The replicas of a cluster at one moment. Equal ones are one group.
pub(crate) struct Replicas(Vec<Group>);

struct Group {
    nodes: Vec<String>,
    replica: Box<dyn Debug>,
}

/// What the comparisons so far have shown.
#[derive(Default)]
pub(super) struct Convergence {
    /// Whether the replicas have ever differed. Nodes make their steps one at a time, so any change of a replica shows as a
    /// difference.
    pub(super) has_differed: bool,
    /// The greatest number of replicas that were compared at the end of a run or trace. `None` before the first end.
    compared_at_end: Option<usize>,
}

impl Replicas {
    pub(crate) fn of<'n, T: Debug + PartialEq + 'static>(
        replicas: impl Iterator<Item = (&'n str, T)>,
    ) -> Self {
        let mut groups: Vec<(Vec<String>, T)> = Vec::new();

        for (node, replica) in replicas {
            match groups.iter_mut().find(|(_, known)| *known == replica) {
                Some((nodes, _)) => nodes.push(node.to_owned()),
                None => groups.push((vec![node.to_owned()], replica)),
            }
        }
        Self(groups.into_iter().map(|(nodes, replica)| Group { nodes, replica: Box::new(replica) }).collect())
    }

    /// Describes which nodes' replicas differ, followed by lines that say how. Returns `None` if all are equal.
    fn difference(mut self) -> Option<String> {
        self.0.compact_sort_by_key(|group| Reverse(group.nodes.len()));
        let (most, others) = self.0.split_first().filter(|(_, others)| !others.is_empty())?;

        let differing: Vec<String> = others.iter().flat_map(|group| &group.nodes).cloned().collect();
        let verb = if differing.len() == 1 { "differs" } else { "differ" };
        let mut lines = vec![format!("{} {verb} from {}", named(&differing), named(&most.nodes))];

        let expected = format!("{:?}", most.replica);
        for other in others.iter().take(MAX_COMPARED) {
            let found = format!("{:?}", other.replica);
            lines.extend(difference::describe([&most.nodes[0], &other.nodes[0]], [&expected, &found]));
        }
        Some(lines.join("\n"))
    }
}

impl Convergence {
    pub(super) fn observe(&mut self, replicas: &Replicas) {
        self.has_differed |= replicas.0.len() > 1;
    }

    /// Returns the difference between the replicas of a cluster that has recovered, if they have one.
    pub(super) fn observe_end(&mut self, replicas: Replicas) -> Option<String> {
        let count = replicas.0.iter().map(|group| group.nodes.len()).sum();
        self.compared_at_end = self.compared_at_end.max(Some(count));

        self.observe(&replicas);
        replicas.difference()
    }

    /// Returns the reason why the equality of the replicas proves nothing, if there is one.
    pub(super) fn hollowness(&self) -> Option<&'static str> {
        if self.compared_at_end.is_some_and(|count| count < 2) {
            return Some("fewer than two nodes had a replica at the end");
        }
        (!self.has_differed).then_some("the replicas never differed, so nothing had to spread")
    }
}

/// Returns `n0 and n1`, or `n0, n1, n2, n3, n4 and 20 more`.
fn named(nodes: &[String]) -> String {
    let mut shown: Vec<String> = nodes.iter().take(MAX_NAMED).cloned().collect();
    shown.extend((nodes.len() > MAX_NAMED).then(|| format!("{} more", nodes.len() - MAX_NAMED)));

    format::list(&shown, "and")
}
