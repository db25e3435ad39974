//! Topologies: the neighbours that the broadcast workload proposes to each node, as in Maelstrom.

use std::{fmt, str::FromStr};

use crate::{UnknownName, Value};

/// A graph that determines the neighbours of each node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Topology {
    /// The neighbours are the previous node and the next one.
    Line,
    /// A grid that is as square as possible. The neighbours are those beside, above and below.
    #[default]
    Grid,
    /// A tree in which each node has up to this many children: 2, 3 or 4. The neighbours are the parent and the
    /// children.
    Tree(u8),
    /// All other nodes are neighbours.
    Total,
}

impl Topology {
    /// All topologies by their names on the command line.
    pub const NAMES: [(&'static str, Self); 7] = [
        ("line", Self::Line),
        ("grid", Self::Grid),
        ("tree", Self::Tree(2)),
        ("tree2", Self::Tree(2)),
        ("tree3", Self::Tree(3)),
        ("tree4", Self::Tree(4)),
        ("total", Self::Total),
    ];

    /// Returns the neighbours of node `k` of `n`, in Maelstrom's order.
    pub fn neighbours(self, k: usize, n: usize) -> Vec<usize> {
        match self {
            Self::Line => k.checked_sub(1).into_iter().chain((k + 1 < n).then_some(k + 1)).collect(),
            Self::Grid => {
                let side = n.isqrt() + usize::from(n.isqrt().pow(2) < n);
                let below = Some(k + side).filter(|below| *below < n);
                let right = Some(k + 1).filter(|right| right % side > 0 && *right < n);
                let left = k.checked_sub(1).filter(|_| !k.is_multiple_of(side));
                [below, k.checked_sub(side), right, left].into_iter().flatten().collect()
            }
            Self::Tree(children) => {
                let b = usize::from(children);
                let parent = k.checked_sub(1).map(|k| k / b);
                parent.into_iter().chain((b * k + 1..=b * k + b).filter(|child| *child < n)).collect()
            }
            Self::Total => (0..n).filter(|other| *other != k).collect(),
        }
    }

    /// Returns the `topology` field of the request: the neighbours of each node.
    pub fn to_json<S: AsRef<str>>(self, nodes: &[S]) -> Value {
        let n = nodes.len();
        // In Maelstrom, the line of one node is empty.
        let count = if self == Self::Line && n < 2 { 0 } else { n };
        let name = |k: usize| nodes[k].as_ref().to_owned();
        Value::object((0..count).map(|k| (name(k), self.neighbours(k, n).into_iter().map(name).collect())))
    }
}

impl fmt::Display for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line => f.write_str("line"),
            Self::Grid => f.write_str("grid"),
            Self::Tree(children) => write!(f, "tree{children}"),
            Self::Total => f.write_str("total"),
        }
    }
}

impl FromStr for Topology {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Self, UnknownName> {
        let found = Self::NAMES.iter().find(|(known, _)| *known == name).map(|(_, topology)| *topology);
        found.ok_or_else(|| UnknownName::new("topology", name, Self::NAMES.map(|(known, _)| known)))
    }
}
