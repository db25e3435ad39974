//! The table of rosters: which nodes are members, in which version, and how they can still change.

use std::collections::BTreeSet;

use crate::{
    base::layout::{NodeChange, Roster},
    harness::nemesis::{FaultKind, Nemesis},
    model_check::{
        Bounds,
        bounds::{CHANGES, FaultBounds},
        hashing::FastMap,
        ids::{NodeIndex, RosterId},
        state::Allowance,
    },
};

pub(crate) struct Rosters {
    bounds: Bounds,
    /// The test's declared faults, if the bounds were derived from them. Otherwise empty.
    declared: Vec<Nemesis>,
    /// The first entry is the roster of the initial state.
    all: Vec<Entry>,
    ids: FastMap<Key, RosterId>,
    after_change: FastMap<(RosterId, NodeChange, NodeIndex), RosterId>,
}

/// A roster with the remaining budget for node changes. The budget is here and not in each state, which keeps states small in
/// searches without such changes.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    roster: Roster,
    left: [Allowance; CHANGES],
    may_kill: bool,
}

struct Entry {
    key: Key,
    /// The nodes that can be killed.
    targets: Vec<NodeIndex>,
    possible: Vec<(NodeChange, NodeIndex)>,
}

impl Rosters {
    pub(super) fn new(roster: Roster, bounds: Bounds, faults: &[Nemesis]) -> Self {
        let declared =
            if let FaultBounds::Declared { .. } = bounds.faults { faults.to_vec() } else { Vec::new() };
        let mut rosters = Self {
            bounds,
            declared,
            all: Vec::new(),
            ids: FastMap::default(),
            after_change: FastMap::default(),
        };

        let left = std::array::from_fn(|index| Allowance::new(bounds.of_change(NodeChange::ALL[index])));
        rosters.intern(Key { roster, left, may_kill: true });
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

        if self.bounds.has_single_outage() {
            key.may_kill = false;
            let is_outage = |change| matches!(change, NodeChange::DiskLoss | NodeChange::Leave);

            for &other in NodeChange::ALL.iter().filter(|other| is_outage(change) || is_outage(**other)) {
                key.left[other as usize] = Allowance::new(0);
            }
        }

        let next = self.intern(key);
        self.after_change.insert((id, change, node), next);
        next
    }

    /// Returns the roster after the test's setup has started a spare node, which counts towards no bound.
    pub(crate) fn after_join_in_setup(&mut self, id: RosterId, node: NodeIndex) -> RosterId {
        let mut key = self.all[id.index()].key.clone();
        key.roster.apply(NodeChange::Join, node.index());
        self.intern(key)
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
        let targets = targets.filter(|node| self.may_hit(FaultKind::Kill, &key.roster, *node));

        let targets = targets.filter(|_| key.may_kill).map(NodeIndex::new).collect();

        let mut possible = Vec::new();
        for &change in NodeChange::ALL.iter().filter(|change| key.left[**change as usize].is_left()) {
            let nodes = self.candidates(&key.roster, change).into_iter();
            let nodes = nodes.filter(|node| self.may_hit(FaultKind::Node(change), &key.roster, *node));
            possible.extend(nodes.map(|node| (change, NodeIndex::new(node))));
        }

        let id = RosterId::new(self.all.len());
        self.ids.insert(key.clone(), id);
        self.all.push(Entry { key, targets, possible });
        id
    }

    /// Whether a fault of this kind may hit a node. It may hit any node unless the test declares such faults and aims them at
    /// roles.
    fn may_hit(&self, kind: FaultKind, roster: &Roster, node: usize) -> bool {
        let mut faults = self.declared.iter().filter(|fault| fault.kind == kind).peekable();
        faults.peek().is_none() || faults.any(|fault| roster.has_role(node, fault.aimed_at()))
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
