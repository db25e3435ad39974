//! A topological order that is maintained while edges are added and removed.
//!
//! Source: Pearce and Kelly, "A dynamic topological sort algorithm for directed acyclic graphs" (2006).

use std::collections::VecDeque;

use super::event;
use crate::checker::txn::NONE;

/// An edge, with links to the previous edge from its source and the previous edge to its target.
#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    earlier_from: u32,
    earlier_to: u32,
}

/// An acyclic graph of events, whose positions rise along all edges.
#[derive(Debug)]
pub(super) struct TopologicalOrder {
    positions: Vec<u32>,
    /// All edges that were ever added. Those that were removed are in no list.
    pub(super) edges: Vec<Edge>,
    /// The edges of the graph, in the order in which they were added.
    present: Vec<u32>,
    /// The last edge from each vertex, and to each.
    last_from: Vec<u32>,
    last_to: Vec<u32>,
    /// The edge by which a search reached each vertex.
    reached_by: Vec<u32>,
    /// How many edges can still be visited before the search has to end.
    pub(super) steps: u64,
    /// The vertices whose positions changed since the list was emptied.
    pub(super) moved: Vec<u32>,
}

/// Marks the vertex where a search began.
const START: u32 = NONE - 1;

impl TopologicalOrder {
    /// Creates a graph without edges, with the vertices in the order of their numbers.
    pub(super) fn new(vertices: u32, steps: u64) -> Self {
        let none = vec![NONE; vertices as usize];
        Self {
            positions: (0..vertices).collect(),
            edges: Vec::new(),
            present: Vec::new(),
            last_from: none.clone(),
            last_to: none.clone(),
            reached_by: none,
            steps,
            moved: Vec::new(),
        }
    }

    pub(super) fn position(&self, vertex: u32) -> u32 {
        self.positions[vertex as usize]
    }

    /// Tests whether an edge can be added. Returns the vertices that are reachable from `to` and not ordered after `from`. Fails
    /// with the path from `to` to `from` if there is one, since the edge would close a cycle.
    pub(super) fn try_out(&mut self, from: u32, to: u32) -> Result<Vec<u32>, Vec<u32>> {
        let reached = self.reach(to, from, true);
        let path = (self.reached_by[from as usize] != NONE).then(|| self.path_to(from));
        self.clear_marks(&reached);
        path.map_or(Ok(reached), Err)
    }

    /// Adds an edge, and returns its number. Fails like [`Self::try_out`].
    pub(super) fn add(&mut self, from: u32, to: u32) -> Result<u32, Vec<u32>> {
        if self.position(to) <= self.position(from) {
            let after = self.try_out(from, to)?;
            let before = self.reach(from, to, false);
            self.clear_marks(&before);
            self.reorder(before, after);
        }
        let edge = u32::try_from(self.edges.len()).expect("the limit of steps bounds them");
        let [earlier_from, earlier_to] = [self.last_from[from as usize], self.last_to[to as usize]];
        self.edges.push(Edge { from, to, earlier_from, earlier_to });
        self.present.push(edge);
        (self.last_from[from as usize], self.last_to[to as usize]) = (edge, edge);
        Ok(edge)
    }

    /// Removes an edge and all that were added after it. The order stays as it is.
    pub(super) fn revert(&mut self, first: u32) {
        while let Some(edge) = self.present.pop_if(|edge| *edge >= first) {
            let Edge { from, to, earlier_from, earlier_to } = self.edges[edge as usize];
            (self.last_from[from as usize], self.last_to[to as usize]) = (earlier_from, earlier_to);
        }
    }

    /// Returns the vertices that are reachable from `start`, along the edges or against them, without passing the position of
    /// `end`. Stops early if it reaches `end`.
    fn reach(&mut self, start: u32, end: u32, is_forward: bool) -> Vec<u32> {
        let bound = self.position(end);
        let mut reached = vec![start];
        let mut open = VecDeque::from([start]);
        self.reached_by[start as usize] = START;
        while let Some(vertex) = open.pop_front()
            && self.reached_by[end as usize] == NONE
        {
            let last = if is_forward { &self.last_from } else { &self.last_to };
            let mut edge = last[vertex as usize];
            while edge != NONE {
                let Edge { from, to, earlier_from, earlier_to } = self.edges[edge as usize];
                let (next, earlier) = if is_forward { (to, earlier_from) } else { (from, earlier_to) };
                let position = self.position(next);
                let is_within = if is_forward { position <= bound } else { position >= bound };
                self.steps = self.steps.saturating_sub(1);
                if is_within && self.reached_by[next as usize] == NONE {
                    self.reached_by[next as usize] = edge;
                    reached.push(next);
                    if event::is_completion(next) { open.push_front(next) } else { open.push_back(next) }
                }
                edge = earlier;
            }
        }
        reached
    }

    /// Clears the marks of a search.
    fn clear_marks(&mut self, reached: &[u32]) {
        for vertex in reached {
            self.reached_by[*vertex as usize] = NONE;
        }
    }

    /// Returns the edges by which the search reached a vertex.
    fn path_to(&self, mut vertex: u32) -> Vec<u32> {
        let mut path = Vec::new();
        while self.reached_by[vertex as usize] != START {
            let edge = self.reached_by[vertex as usize];
            path.push(edge);
            vertex = self.edges[edge as usize].from;
        }
        path.reverse();
        path
    }

    /// Moves the vertices in `before` ahead of those in `after`, using only the positions that these vertices already occupy.
    fn reorder(&mut self, mut before: Vec<u32>, mut after: Vec<u32>) {
        for vertices in [&mut before, &mut after] {
            vertices.sort_unstable_by_key(|vertex| self.position(*vertex));
        }
        before.append(&mut after);
        let mut positions: Vec<_> = before.iter().map(|vertex| self.position(*vertex)).collect();
        positions.sort_unstable();
        for (vertex, position) in before.iter().zip(positions) {
            self.positions[*vertex as usize] = position;
        }
        self.moved.append(&mut before);
    }
}
