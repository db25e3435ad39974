//! The table of rosters: which nodes are members, in which version, and how they can still change.

use std::collections::BTreeSet;

use crate::{
    base::layout::{NodeChange, Roster},
    model_check::{
        Bounds,
        bounds::CHANGES,
        hashing::FastMap,
        ids::{NodeIndex, RosterId},
        state::Allowance,
    },
};

pub(crate) struct Rosters {
    bounds: Bounds,
    /// The first entry is the roster of the initial state.
    all: Vec<Entry>,
    ids: FastMap<Key, RosterId>,
    after_change: FastMap<(RosterId, NodeChange, NodeIndex), RosterId>,
}

/// The budget for changes is here and not in each state, which keeps the states of other searches small.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    roster: Roster,
    left: [Allowance; CHANGES],
}

struct Entry {
    key: Key,
    /// The nodes that can be killed.
    targets: Vec<NodeIndex>,
    possible: Vec<(NodeChange, NodeIndex)>,
}

impl Rosters {
    pub(super) fn new(roster: Roster, bounds: Bounds) -> Self {
        let mut rosters =
            Self { bounds, all: Vec::new(), ids: FastMap::default(), after_change: FastMap::default() };

        let left = std::array::from_fn(|index| Allowance::new(bounds.of_change(NodeChange::ALL[index])));
        rosters.intern(Key { roster, left });
        rosters
    }

    #[inline]
    pub(crate) fn get(&self, id: RosterId) -> &Roster {
        &self.all[id.index()].key.roster
    }

    /// Returns the members that faults are aimed at.
    pub(crate) fn targets(&self, id: RosterId) -> &[NodeIndex] {
        &self.all[id.index()].targets
    }

    #[inline]
    pub(crate) fn possible_changes(&self, id: RosterId) -> &[(NodeChange, NodeIndex)] {
        &self.all[id.index()].possible
    }

    /// Returns the roster after a possible change.
    pub(crate) fn after(&mut self, id: RosterId, change: NodeChange, node: NodeIndex) -> RosterId {
        if let Some(known) = self.after_change.get(&(id, change, node)) {
            return *known;
        }

        let mut key = self.all[id.index()].key.clone();
        key.roster.apply(change, node.index());
        key.left[change as usize].spend();

        let next = self.intern(key);
        self.after_change.insert((id, change, node), next);
        next
    }

    /// Whether any state has allowed this change.
    pub(crate) fn was_possible(&self, change: NodeChange) -> bool {
        self.all.iter().flat_map(|entry| &entry.possible).any(|(possible, _)| *possible == change)
    }

    /// Returns the versions in which a node was a member in any state.
    pub(crate) fn versions_run_by(&self, node: usize) -> BTreeSet<usize> {
        let rosters = self.all.iter().map(|entry| &entry.key.roster);
        rosters.filter(|roster| roster.is_member(node)).map(|roster| roster.version(node)).collect()
    }

    fn intern(&mut self, key: Key) -> RosterId {
        if let Some(known) = self.ids.get(&key) {
            return *known;
        }

        let targets = key.roster.members().filter(|node| key.roster.has_role(*node, self.bounds.faults_at));
        let targets = targets.map(NodeIndex::new).collect();

        let mut possible = Vec::new();
        for &change in NodeChange::ALL.iter().filter(|change| key.left[**change as usize].is_left()) {
            let nodes = self.candidates(&key.roster, change);
            possible.extend(nodes.into_iter().map(|node| (change, NodeIndex::new(node))));
        }

        let id = RosterId::new(self.all.len());
        self.ids.insert(key.clone(), id);
        self.all.push(Entry { key, targets, possible });
        id
    }

    fn candidates(&self, roster: &Roster, change: NodeChange) -> Vec<usize> {
        if !self.bounds.has_careful_operator {
            return (0..roster.len()).filter(|node| roster.obstacle(change, *node).is_none()).collect();
        }

        // The test has said already which roles have versions and spare nodes.
        let is_aimed = matches!(change, NodeChange::DiskLoss | NodeChange::Leave);
        roster.candidates(change, self.bounds.faults_at.filter(|_| is_aimed))
    }
}
