//! Dependency graphs.

use super::transactions::number;
use crate::{
    checker::{CheckError, compact::CompactSort},
    limits::fits_into_memory,
};

/// The relations by which one transaction comes before another, as bits.
pub(super) mod rel {
    /// The second overwrote what the first had written.
    pub(in super::super) const WW: u8 = 1;
    /// The second read what the first had written.
    pub(in super::super) const WR: u8 = 2;
    /// The second overwrote what the first had read.
    pub(in super::super) const RW: u8 = 4;
    /// One process ran both transactions.
    pub(in super::super) const PROCESS: u8 = 8;
    /// The first completed before the second began.
    pub(in super::super) const REALTIME: u8 = 16;
    pub(in super::super) const ANY: u8 = 31;
}

/// A list for each of many items, in one vector.
#[derive(Clone, Debug)]
pub(super) struct Rows<T> {
    starts: Vec<usize>,
    entries: Vec<T>,
}

impl<T: Copy + Default> Rows<T> {
    /// Creates the lists of `count` items from pairs of an item and an entry of its list.
    pub(super) fn new(count: usize, pairs: &[(u32, T)]) -> Self {
        let mut starts = vec![0; count + 1];
        for (item, _) in pairs {
            starts[*item as usize + 1] += 1;
        }
        for item in 0..count {
            starts[item + 1] += starts[item];
        }
        let (mut ends, mut entries) = (starts.clone(), vec![T::default(); pairs.len()]);
        for (item, entry) in pairs {
            let end = &mut ends[*item as usize];
            entries[*end] = *entry;
            *end += 1;
        }
        Self { starts, entries }
    }

    pub(super) fn of(&self, item: u32) -> &[T] {
        &self.entries[self.starts[item as usize]..self.starts[item as usize + 1]]
    }
}

/// An edge: its source, and its target with the relations.
pub(super) type Edge = (u32, (u32, u8));

/// Fails if there is not enough memory for a graph of these edges. Their number can be the square of that of
/// the transactions: if all overlap, or all read the same value.
pub(super) fn check_size(edges: &[Edge]) -> Result<(), CheckError> {
    // The list may double once more, and the graph is made beside it.
    const BYTES_PER_EDGE: usize = 3 * size_of::<Edge>();

    if fits_into_memory(edges.len().saturating_mul(BYTES_PER_EDGE)) {
        return Ok(());
    }
    Err("the transactions have more dependencies than fit into memory; check a part of the history".into())
}

/// A directed graph whose edges have relations. Vertices are 0, 1, 2, ….
#[derive(Clone, Debug)]
pub(super) struct Graph {
    /// The successors of each vertex in order, with the relations.
    rows: Rows<(u32, u8)>,
}

impl Graph {
    /// Creates a graph. Edges with the same ends are merged.
    pub(super) fn new(vertices: usize, edges: &[Edge]) -> Self {
        let mut rows = Rows::new(vertices, edges);
        // Sorting each row takes a third of the time of sorting all edges.
        let (mut start, mut end) = (0, 0);
        for vertex in 0..vertices {
            let next = rows.starts[vertex + 1];
            rows.entries[start..next].sort_unstable();
            rows.starts[vertex] = end;
            for at in start..next {
                let (to, relations) = rows.entries[at];
                if end > rows.starts[vertex] && rows.entries[end - 1].0 == to {
                    rows.entries[end - 1].1 |= relations;
                } else {
                    rows.entries[end] = (to, relations);
                    end += 1;
                }
            }
            start = next;
        }
        rows.starts[vertices] = end;
        rows.entries.truncate(end);
        Self { rows }
    }

    pub(super) fn vertices(&self) -> usize {
        self.rows.starts.len() - 1
    }

    /// Returns all edges.
    pub(super) fn all(&self) -> impl Iterator<Item = (u32, u32, u8)> {
        (0..)
            .take(self.vertices())
            .flat_map(|from| self.after(from).map(move |(to, relations)| (from, to, relations)))
    }

    /// Returns the successors of a vertex, with the relations.
    pub(super) fn after(&self, vertex: u32) -> impl Iterator<Item = (u32, u8)> {
        self.rows.of(vertex).iter().copied()
    }

    /// Returns the number of edges.
    pub(super) fn edges(&self) -> usize {
        self.rows.entries.len()
    }

    /// Returns a copy of the graph in which `label` has been applied to the relations of each edge.
    pub(super) fn labelled(&self, label: impl Fn(u8) -> u8) -> Self {
        let mut graph = self.clone();
        graph.rows.entries.iter_mut().for_each(|(_, relations)| *relations = label(*relations));
        graph
    }

    /// Returns the strongly connected component of each vertex by the edges with any of these relations. The algorithm is
    /// that of Tarjan ("Depth-first search and linear graph algorithms", 1972), without recursion.
    ///
    /// Component numbers fall along edges: each leads into its own component, or into one with a smaller number.
    pub(super) fn components(&self, relations: u8) -> Vec<u32> {
        const NEW: u32 = u32::MAX;
        let mut low = vec![NEW; self.vertices()];
        let mut component = vec![NEW; self.vertices()];
        let mut count = 0;
        let mut visited = 0;
        let mut open: Vec<u32> = Vec::new();
        let mut path: Vec<(u32, u32, usize)> = Vec::new();
        for root in 0..number(self.vertices()) {
            if low[root as usize] != NEW {
                continue;
            }
            path.push((root, visited, 0));
            low[root as usize] = visited;
            visited += 1;
            open.push(root);
            while let Some((vertex, order, next)) = path.last_mut() {
                let (vertex, order) = (*vertex, *order);
                if let Some(&(to, relation)) = self.rows.of(vertex).get(*next) {
                    *next += 1;
                    if relation & relations == 0 {
                        continue;
                    }
                    if low[to as usize] == NEW {
                        path.push((to, visited, 0));
                        low[to as usize] = visited;
                        visited += 1;
                        open.push(to);
                    } else if component[to as usize] == NEW {
                        low[vertex as usize] = low[vertex as usize].min(low[to as usize]);
                    }
                    continue;
                }
                path.pop();
                if low[vertex as usize] == order {
                    while component[vertex as usize] == NEW {
                        let member =
                            open.pop().expect("the root of a component is open until it is complete");
                        component[member as usize] = count;
                    }
                    count += 1;
                }
                if let Some((parent, ..)) = path.last() {
                    low[*parent as usize] = low[*parent as usize].min(low[vertex as usize]);
                }
            }
        }
        component
    }

    /// Returns the vertices of each strongly connected component that has more than one.
    pub(super) fn large_components(&self) -> Vec<Vec<u32>> {
        let vertices: Vec<(u32, u32)> = self.components(rel::ANY).into_iter().zip(0..).collect();
        let components = Rows::new(self.vertices(), &vertices);
        let components = (0..).take(self.vertices()).map(|component| components.of(component));
        let mut large: Vec<_> =
            components.filter(|vertices| vertices.len() > 1).map(<[u32]>::to_vec).collect();
        // By their first vertices.
        large.compact_sort();
        large
    }

    /// Returns the relations of the edge between two vertices; 0 if there is none.
    pub(super) fn relations(&self, from: u32, to: u32) -> u8 {
        let row = self.rows.of(from);
        row.binary_search_by_key(&to, |(to, _)| *to).map_or(0, |place| row[place].1)
    }

    /// Returns the subgraph of some vertices, which are sorted. It numbers them from 0.
    pub(super) fn among(&self, vertices: &[u32]) -> Self {
        let mut edges = Vec::new();
        for (from, vertex) in (0..).zip(vertices) {
            for (to, relations) in self.after(*vertex) {
                if let Ok(place) = vertices.binary_search(&to) {
                    edges.push((from, (number(place), relations)));
                }
            }
        }
        Self::new(vertices.len(), &edges)
    }
}
