//! The deadline of each node, and the earliest of them.

use std::time::Duration;

/// The deadlines of all nodes, in a tournament tree. Nearly every step of a node moves its deadline, which here takes no
/// allocation and no search.
pub(super) struct Deadlines {
    /// The tree as an array, whose second half holds one leaf per node. Each earlier entry `k` is the lesser of `2k` and `2k +
    /// 1`, so entry 1 is the least.
    entries: Vec<Entry>,
}

/// A node's deadline. The derived order is by time, then by node, and puts those without a deadline last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Entry {
    Due(Duration, usize),
    Never,
}

impl Deadlines {
    pub(super) fn new(nodes: usize) -> Self {
        Self { entries: vec![Entry::Never; 2 * nodes] }
    }

    /// Returns the earliest deadline with its node. Of equal ones, it is that of the first node.
    #[inline]
    pub(super) fn first(&self) -> Option<(Duration, usize)> {
        match *self.entries.get(1)? {
            Entry::Due(at, node) => Some((at, node)),
            Entry::Never => None,
        }
    }

    #[inline]
    pub(super) fn set(&mut self, node: usize, deadline: Option<Duration>) {
        let mut position = self.entries.len() / 2 + node;
        let mut entry = deadline.map_or(Entry::Never, |at| Entry::Due(at, node));

        // Above an entry that stays, all do.
        while position > 0 && self.entries[position] != entry {
            self.entries[position] = entry;
            entry = entry.min(self.entries[position ^ 1]);
            position /= 2;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, option, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn the_first_is_the_least_of_all(
            nodes in 1..12_usize,
            changes in vec((0..12_usize, option::of(0..6_u64)), 0..60),
        ) {
            let mut deadlines = Deadlines::new(nodes);
            let mut plain = vec![None; nodes];

            for (node, seconds) in changes {
                let (node, deadline) = (node % nodes, seconds.map(Duration::from_secs));
                deadlines.set(node, deadline);
                plain[node] = deadline.map(|at| (at, node));

                prop_assert_eq!(deadlines.first(), plain.iter().copied().flatten().min());
            }
        }
    }
}
