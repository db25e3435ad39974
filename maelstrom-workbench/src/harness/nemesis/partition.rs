//! Partitions, and the links that they block.

use crate::base::{layout::Roster, random::Stream};

/// How a partition divides the nodes, as in Maelstrom.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionKind {
    /// One node is isolated from all others.
    One,
    /// Half of the nodes (rounded down) are separated from the rest.
    Majority,
    /// At most a third of the nodes are separated from the rest. With up to three nodes that is none, so only
    /// Maelstrom draws it there.
    MinorityThird,
    /// Every node is connected to a majority, but no two to the same one.
    MajoritiesRing,
}

impl PartitionKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::One, Self::Majority, Self::MinorityThird, Self::MajoritiesRing];

    /// The name in histories.
    pub fn name(self) -> &'static str {
        match self {
            Self::One => "one",
            Self::Majority => "majority",
            Self::MinorityThird => "minority-third",
            Self::MajoritiesRing => "majorities-ring",
        }
    }
}

/// The links that a partition blocks: the receivers in order, each with the senders that it is cut off from.
pub type BlockedLinks = Vec<(usize, Vec<usize>)>;

/// Draws the links that a partition blocks in a cluster of `n` nodes.
pub fn blocked_links(kind: PartitionKind, n: usize, random: &mut Stream) -> BlockedLinks {
    let mut nodes: Vec<usize> = (0..n).collect();
    random.shuffle(&mut nodes);
    let minority = match kind {
        PartitionKind::One => n.min(1),
        PartitionKind::Majority => n / 2,
        PartitionKind::MinorityThird => n.saturating_sub(1) / 3,
        PartitionKind::MajoritiesRing if n > 5 => return grown_ring(n, random),
        PartitionKind::MajoritiesRing => return exact_ring(&nodes),
    };
    separation(&nodes[..minority], n)
}

/// Returns the links between these nodes and all others, in a cluster of `n` nodes.
pub(crate) fn separation(separated: &[usize], n: usize) -> BlockedLinks {
    let mut is_separated = vec![false; n];
    for node in separated {
        is_separated[*node] = true;
    }
    links(n, |receiver, sender| is_separated[receiver] != is_separated[sender])
}

/// Returns all links from and to these nodes, also those among them, in a cluster of `n` nodes.
pub(crate) fn isolation(isolated: &[usize], n: usize) -> BlockedLinks {
    links(n, |receiver, sender| {
        receiver != sender && (isolated.contains(&receiver) || isolated.contains(&sender))
    })
}

/// Returns the receiver and the sender of those links whose ends are both members. No others carry messages.
pub(crate) fn links_among_members(links: &BlockedLinks, roster: &Roster) -> impl Iterator<Item = [usize; 2]> {
    let all = links.iter().flat_map(|(receiver, senders)| senders.iter().map(|sender| [*receiver, *sender]));
    all.filter(|[receiver, sender]| {
        receiver != sender && roster.is_member(*receiver) && roster.is_member(*sender)
    })
}

/// Returns the blocked links of `n` nodes.
fn links(n: usize, is_blocked: impl Fn(usize, usize) -> bool) -> BlockedLinks {
    let senders = |to: usize| (0..n).filter(|from| is_blocked(to, *from)).collect::<Vec<_>>();
    (0..n).map(|to| (to, senders(to))).filter(|(_, senders)| !senders.is_empty()).collect()
}

/// Draws links in one direction: all from one node, all to one node, or a single link. That node is one for which `is_aimed_at`
/// holds, if there is any.
pub(super) fn one_way(n: usize, is_aimed_at: impl Fn(usize) -> bool, random: &mut Stream) -> BlockedLinks {
    let mut nodes: Vec<usize> = (0..n).collect();
    random.shuffle(&mut nodes);
    if let Some(first) = nodes.iter().position(|node| is_aimed_at(*node)) {
        nodes.swap(0, first);
    }

    let [a, others @ ..] = &nodes[..] else { return BlockedLinks::new() };
    let mut others = others.to_vec();
    let kind = random.index(3);
    let Some(b) = others.first().copied() else { return BlockedLinks::new() };
    others.sort_unstable();
    match kind {
        0 => others.into_iter().map(|receiver| (receiver, vec![*a])).collect(),
        1 => vec![(*a, others)],
        _ => vec![(b, vec![*a])],
    }
}

/// Arranges up to five nodes in a ring. Each receives only from the majority around it.
fn exact_ring(nodes: &[usize]) -> BlockedLinks {
    let n = nodes.len();
    let majority = n / 2 + 1;
    let place =
        |node: usize| nodes.iter().position(|other| *other == node).expect("all nodes are in the ring");
    links(n, |receiver, sender| (n + place(sender) + majority / 2 - place(receiver)) % n >= majority)
}

/// Connects six or more nodes, always those with the fewest connections, until each has a majority.
fn grown_ring(n: usize, random: &mut Stream) -> BlockedLinks {
    let majority = n / 2 + 1;
    let mut connected = vec![vec![false; n]; n];
    for (k, row) in connected.iter_mut().enumerate() {
        row[k] = true;
    }
    let mut degree = vec![1; n];
    loop {
        let least = *degree.iter().min().expect("there are nodes");
        if least >= majority {
            break;
        }
        let candidates: Vec<usize> = (0..n).filter(|node| degree[*node] == least).collect();
        let a = random.one_of(&candidates);
        let mut others: Vec<usize> = (0..n).filter(|node| !connected[a][*node]).collect();
        random.shuffle(&mut others);
        let b = others
            .into_iter()
            .min_by_key(|node| degree[*node])
            .expect("a node without a majority is not connected to all");
        connected[a][b] = true;
        connected[b][a] = true;
        degree[a] += 1;
        degree[b] += 1;
    }
    links(n, |receiver, sender| !connected[receiver][sender])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::random::Streams;

    fn draw(kind: PartitionKind, n: usize, seed: u64) -> BlockedLinks {
        blocked_links(kind, n, &mut Streams::new(seed).stream("test"))
    }

    #[test]
    fn one_node_is_isolated_in_both_directions() {
        let cuts = draw(PartitionKind::One, 5, 1);
        assert_eq!(cuts.len(), 5);
        let (lonely, senders) = cuts.iter().find(|cut| cut.1.len() == 4).unwrap();
        assert!(!senders.contains(lonely));
        assert!(cuts.iter().filter(|cut| cut.0 != *lonely).all(|cut| cut.1 == [*lonely]));
    }

    #[test]
    fn a_majority_partition_separates_half_rounded_down() {
        let cuts = draw(PartitionKind::Majority, 5, 1);
        assert_eq!(cuts.iter().filter(|cut| cut.1.len() == 3).count(), 2);
        assert_eq!(cuts.iter().filter(|cut| cut.1.len() == 2).count(), 3);
    }

    #[test]
    fn a_third_of_three_nodes_is_empty() {
        assert!(draw(PartitionKind::MinorityThird, 3, 1).is_empty());
        assert_eq!(draw(PartitionKind::MinorityThird, 4, 1).len(), 4);
    }

    #[test]
    fn small_rings_equal_maelstroms() {
        assert!(draw(PartitionKind::MajoritiesRing, 1, 1).is_empty());
        assert!(draw(PartitionKind::MajoritiesRing, 2, 1).is_empty());
        // Three nodes: a one-way ring.
        let three = draw(PartitionKind::MajoritiesRing, 3, 1);
        assert!(three.len() == 3 && three.iter().all(|cut| cut.1.len() == 1));
        assert!(three.iter().all(|(to, from)| !three.contains(&(from[0], vec![*to]))));
        // Four: each node and its opposite drop each other.
        let four = draw(PartitionKind::MajoritiesRing, 4, 1);
        assert!(four.iter().all(|(to, from)| from.len() == 1 && four.contains(&(from[0], vec![*to]))));
        // Five: each node receives from its two neighbours.
        let five = draw(PartitionKind::MajoritiesRing, 5, 1);
        assert!(five.len() == 5 && five.iter().all(|cut| cut.1.len() == 2));
    }

    #[test]
    fn in_large_rings_every_node_is_connected_to_a_majority_in_both_directions() {
        for n in 6..=25 {
            let cuts = draw(PartitionKind::MajoritiesRing, n, n as u64);
            for (to, from) in &cuts {
                assert!(n - from.len() > n / 2);
                assert!(
                    from.iter().all(|other| cuts.iter().any(|cut| cut.0 == *other && cut.1.contains(to)))
                );
            }
        }
    }
}
