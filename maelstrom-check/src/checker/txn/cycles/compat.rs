//! Elle's own search for cycles, for results that have to match Elle's exactly.
//!
//! It follows all paths from every transaction, in the order of its hash maps, takes the first cycle that it finds, and
//! gives up if that one is of another kind. So it can miss cycles, or name another one. Source: Elle 0.2.2, and the hash
//! maps of bifurcan 0.2.

use std::collections::HashMap;

use super::search::{Budget, Exhausted, Family, Kind, Reached, trace};
use crate::checker::{
    clojure,
    txn::{
        Graph,
        rel::{PROCESS, REALTIME, RW, WR, WW},
    },
};

/// The relations, in the order in which they are tried.
const RELATIONS: [u8; 5] = [WW, WR, RW, PROCESS, REALTIME];

/// Which RW edges are legal besides [`State::legal`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    None,
    /// Exactly one more RW edge is legal.
    Single,
    /// An RW edge is legal next, but not two in a row.
    Free,
    /// The last edge was an RW edge, so the next one must not be.
    Taken,
}

/// The state of a path: which relations its next edges may have, and which it still needs.
#[derive(Clone, Copy, Debug)]
struct State {
    legal: u8,
    /// The relations that are still needed.
    wanted: u8,
    /// How many RW edges are still needed.
    wanted_rw: u8,
    mode: Mode,
}

impl State {
    fn start(kind: Kind) -> Self {
        let (legal, wanted, wanted_rw, mode) = match kind.family {
            Family::G0 => (WW, 0, 0, Mode::None),
            Family::G1c => (WW | WR, WR, 0, Mode::None),
            Family::Single => (WW | WR, 0, 1, Mode::Single),
            Family::Nonadjacent => (WW | WR, 0, 2, Mode::Free),
            Family::G2 => (WW | WR | RW, 0, 2, Mode::None),
        };
        Self { legal: legal | kind.time, wanted: wanted | kind.time, wanted_rw, mode }
    }

    fn is_valid(self) -> bool {
        self.wanted == 0 && self.wanted_rw == 0 && self.mode != Mode::Taken
    }

    /// Returns the states after an edge, one for each relation that it can count as.
    fn after(self, relations: u8, is_first: bool) -> Vec<Self> {
        let takes_rw = self.wanted_rw > 0 || matches!(self.mode, Mode::Single | Mode::Free);
        let rw = if takes_rw { RW } else { 0 };
        let wanted = self.wanted & !rw;
        let legal = self.legal & !rw & !wanted;
        let steps = |mask: u8| {
            RELATIONS
                .into_iter()
                .filter(move |relation| relations & mask & relation != 0)
                .filter_map(move |r| self.step(r))
        };
        let mut states: Vec<_> = steps(rw).collect();
        if is_first && self.wanted_rw > 0 {
            return states;
        }
        states.extend(steps(wanted));
        if is_first && self.wanted != 0 {
            return states;
        }
        states.extend(steps(legal).next());
        states
    }

    fn step(self, relation: u8) -> Option<Self> {
        let wanted = self.wanted & !relation;
        if self.legal & relation != 0 {
            let wanted_rw = if relation == RW { self.wanted_rw.saturating_sub(1) } else { self.wanted_rw };
            let mode = if self.mode == Mode::Taken { Mode::Free } else { self.mode };
            return Some(Self { wanted, wanted_rw, mode, ..self });
        }
        let (wanted_rw, mode) = match self.mode {
            Mode::Single => (0, Mode::None),
            Mode::Free => (self.wanted_rw.saturating_sub(1), Mode::Taken),
            Mode::None | Mode::Taken => return None,
        };
        (relation == RW).then_some(Self { wanted, wanted_rw, mode, ..self })
    }
}

/// The edges of each vertex, in the order of Elle's hash maps.
type Ordered = HashMap<u32, Vec<(u32, u8)>>;

/// Creates a graph of edges. `indices` are those of the operations in the history.
fn ordered(edges: impl Iterator<Item = (u32, u32, u8)>, indices: &[u64]) -> Ordered {
    let mut graph = Ordered::new();
    for (from, to, relations) in edges {
        graph.entry(from).or_default().push((to, relations));
        graph.entry(to).or_default();
    }
    for row in graph.values_mut() {
        *row = in_order(std::mem::take(row), 0, &|(to, _)| hash(indices[*to as usize]));
    }
    graph
}

/// Returns the hash of an index in a hash map.
fn hash(index: u64) -> u32 {
    let hash = clojure::hash_of_integer(index);
    // The hash is a long, whose halves are mixed.
    let hash = if hash >> 31 == 1 { !hash } else { hash };
    let hash = hash ^ hash >> 20 ^ hash >> 12;
    hash ^ hash >> 7 ^ hash >> 4
}

/// Sorts keys in the iteration order of a hash trie: by five bits of the hash at a time. At each level, keys that share those
/// bits with another key come last.
fn in_order<T: Copy>(keys: Vec<T>, shift: u32, hash: &impl Fn(&T) -> u32) -> Vec<T> {
    if keys.len() < 2 || shift >= 32 {
        return keys;
    }
    let mut slots: Vec<Vec<T>> = vec![Vec::new(); 32];
    for key in keys {
        slots[(hash(&key) >> shift & 31) as usize].push(key);
    }
    let (mut alone, mut others) = (Vec::new(), Vec::new());
    for slot in slots {
        match slot.as_slice() {
            [key] => alone.push(*key),
            _ => others.extend(in_order(slot, shift + 5, hash)),
        }
    }
    alone.extend(others);
    alone
}

/// Returns the first cycle that Elle finds, if any.
pub(super) fn search(
    graph: &Graph,
    indices: &[u64],
    kind: Kind,
    budget: &mut Budget,
) -> Result<Option<Vec<u32>>, Exhausted> {
    let start = State::start(kind);
    let relations = start.legal | if start.wanted_rw > 0 { RW } else { 0 };
    let edges = graph.all().map(|(from, to, relation)| (from, to, relation & relations));
    let graph = ordered(edges.filter(|(.., relations)| *relations != 0), indices);
    let vertices: Vec<u32> = graph.keys().copied().collect();
    for vertex in in_order(vertices, 0, &|vertex| hash(indices[*vertex as usize])) {
        let cycle = search_from(&graph, indices, start, vertex, budget)?;
        if cycle.is_some() {
            return Ok(cycle);
        }
    }
    Ok(None)
}

/// Searches breadth-first for a cycle among all paths from one vertex.
fn search_from(
    graph: &Ordered,
    indices: &[u64],
    start: State,
    vertex: u32,
    budget: &mut Budget,
) -> Result<Option<Vec<u32>>, Exhausted> {
    let mut steps = vec![Reached { vertex, state: start, before: 0 }];
    let mut ends = vec![0];
    while !ends.is_empty() {
        let mut open = Vec::new();
        for end in ends {
            let path = trace(&steps, end);
            let [earlier @ .., last] = path.as_slice() else { continue };
            let Some(met) = earlier.iter().position(|vertex| vertex == last) else {
                open.push(end);
                continue;
            };
            if !steps[end].state.is_valid() {
                continue;
            }
            if met == 0 {
                return Ok(Some(earlier.to_vec()));
            }
            budget.take(path.len() as u64)?;
            let around = &earlier[met..];
            let edges = around
                .iter()
                .flat_map(|from| graph[from].iter().map(move |(to, relations)| (*from, *to, *relations)));
            let around = ordered(edges.filter(|(_, to, _)| around.contains(to)), indices);
            for vertex in &path[met..] {
                let cycle = search_from(&around, indices, start, *vertex, budget)?;
                if cycle.is_some() {
                    return Ok(cycle);
                }
            }
        }
        ends = Vec::new();
        for end in open {
            let Reached { vertex, state, .. } = steps[end];
            for (to, relations) in &graph[&vertex] {
                for state in state.after(*relations, end == 0) {
                    budget.take(1)?;
                    ends.push(steps.len());
                    steps.push(Reached { vertex: *to, state, before: end });
                }
            }
        }
    }
    Ok(None)
}
