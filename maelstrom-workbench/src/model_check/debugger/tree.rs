//! The tree of all steps that were tried.

use std::{fmt, ops::Index};

use crate::model_check::{Choice, State, Transition};

/// A state in the tree. Later points have greater ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PointId(usize);

/// A path from the root to a leaf. Each is saved in a file of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BranchId(pub(super) usize);

pub(super) struct Tree {
    points: Vec<Point>,
    /// The last point of each branch.
    leaves: Vec<PointId>,
}

pub(super) struct Point {
    pub(super) state: State,
    /// The step that leads to this point, or `None` for the root.
    pub(super) edge: Option<Edge>,
    /// The number of steps from the root to this point.
    pub(super) depth: usize,
    /// The first branch that passes through this point.
    pub(super) branch: BranchId,
}

pub(super) struct Edge {
    pub(super) from: PointId,
    pub(super) to: PointId,
    pub(super) transition: Transition,
}

impl PointId {
    pub(super) const ROOT: Self = Self(0);
}

impl BranchId {
    pub(super) const FIRST: Self = Self(0);
}

impl Tree {
    pub(super) fn new(initial: State) -> Self {
        let root = Point { state: initial, edge: None, depth: 0, branch: BranchId::FIRST };
        Self { points: vec![root], leaves: vec![PointId::ROOT] }
    }

    pub(super) fn len(&self) -> usize {
        self.points.len()
    }

    /// Returns the point with the number that an address names, if there is one.
    pub(super) fn find(&self, number: usize) -> Option<PointId> {
        (number < self.len()).then_some(PointId(number))
    }

    pub(super) fn leaves(&self) -> &[PointId] {
        &self.leaves
    }

    /// Returns the point after a choice, if that was tried before.
    pub(super) fn child(&self, parent: PointId, choice: Choice) -> Option<PointId> {
        let mut edges = self.points[parent.0..].iter().filter_map(|point| point.edge.as_ref());
        edges.find(|edge| edge.from == parent && edge.transition.choice == choice).map(|edge| edge.to)
    }

    /// Adds a point. If its parent has a child already, it begins a new branch.
    pub(super) fn add(&mut self, from: PointId, transition: Transition, state: State) -> PointId {
        let to = PointId(self.len());

        let mut branch = self[from].branch;
        if self.leaves[branch.0] == from {
            self.leaves[branch.0] = to;
        } else {
            branch = BranchId(self.leaves.len());
            self.leaves.push(to);
        }

        let depth = self[from].depth + 1;
        self.points.push(Point { state, edge: Some(Edge { from, to, transition }), depth, branch });
        to
    }

    /// Returns the edges from the root to a point.
    pub(super) fn path(&self, to: PointId) -> Vec<&Edge> {
        let backwards = std::iter::successors(self[to].edge.as_ref(), |edge| self[edge.from].edge.as_ref());

        let mut path: Vec<_> = backwards.collect();
        path.reverse();
        path
    }
}

impl Index<PointId> for Tree {
    type Output = Point;

    fn index(&self, id: PointId) -> &Point {
        &self.points[id.0]
    }
}

impl fmt::Display for PointId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
