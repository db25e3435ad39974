//! The search for a cycle of one kind.
//!
//! From each edge with which such a cycle can begin, a breadth-first search over pairs of a vertex and the state of the path
//! to it finds the shortest path back. If that path visits a vertex twice, a depth-first search tries paths that do not. All
//! searches count their steps, so that verdicts do not depend on the machine.

use std::{collections::BTreeSet, iter};

use crate::checker::{
    compact::CompactCollect,
    txn::graph::{
        Graph,
        rel::{PROCESS, REALTIME, RW, WR, WW},
    },
};

/// The kind of a cycle by its data dependencies, ignoring process and real-time edges.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Family {
    /// WW only.
    G0,
    /// WW and WR, at least one WR.
    G1c,
    /// One RW.
    Single,
    /// Several RW, of which no two are adjacent.
    Nonadjacent,
    /// Several RW, of which some are adjacent.
    G2,
}

/// A kind of cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Kind {
    pub(super) family: Family,
    /// The relation of time that it has at least once: PROCESS, REALTIME, or 0 for none.
    pub(super) time: u8,
}

/// How many edges can still be visited.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget(pub(super) u64);

/// The budget of the depth-first search from one edge.
const DEPTH_FIRST_STEPS: u64 = 100_000;

/// The error for an exhausted budget.
pub(super) struct Exhausted;

impl Budget {
    pub(super) fn take(&mut self, steps: u64) -> Result<(), Exhausted> {
        self.0 = self.0.checked_sub(steps).ok_or(Exhausted)?;
        Ok(())
    }

    /// Splits off a budget of `steps`, or of all remaining steps if there are fewer.
    pub(super) fn grant(&mut self, steps: u64) -> Self {
        let granted = steps.min(self.0);
        self.0 -= granted;
        Self(granted)
    }

    /// Takes back the unused steps of a budget that `grant` returned.
    pub(super) fn give_back(&mut self, rest: Self) {
        self.0 += rest.0;
    }
}

/// The result of a search.
pub(super) enum Outcome {
    /// The vertices of a cycle, in order.
    Cycle(Vec<u32>),
    /// There is no such cycle.
    None,
    /// The budget was exhausted.
    Exhausted,
}

/// Bit flags for the kinds of edges that a path has taken so far.
type State = u8;
const HAD_TIME: State = 1;
const HAD_SECOND_RW: State = 2;
const HAD_ADJACENT: State = 4;
const LAST_WAS_RW: State = 8;

impl Kind {
    /// Whether the search for a cycle begins with edges of this relation.
    fn begins_with(self, label: u8) -> bool {
        label
            == match self.family {
                Family::G0 if self.time == 0 => WW,
                Family::G0 => self.time,
                Family::G1c => WR,
                Family::Single | Family::Nonadjacent | Family::G2 => RW,
            }
    }

    /// Returns the state after the first edge.
    fn start(self, label: u8) -> State {
        match label {
            RW => LAST_WAS_RW,
            label if label == self.time => HAD_TIME,
            _ => 0,
        }
    }

    /// Returns the state after another edge, if that is allowed.
    fn step(self, state: State, label: u8) -> Option<State> {
        if label & (PROCESS | REALTIME) != 0 {
            return (label == self.time).then_some((state | HAD_TIME) & !LAST_WAS_RW);
        }
        match (label, self.family) {
            (WR, Family::G0) | (RW, Family::G0 | Family::G1c | Family::Single) => None,
            (RW, Family::Nonadjacent) if state & LAST_WAS_RW != 0 => None,
            (RW, _) if state & LAST_WAS_RW != 0 => Some(state | HAD_SECOND_RW | HAD_ADJACENT),
            (RW, _) => Some(state | HAD_SECOND_RW | LAST_WAS_RW),
            _ => Some(state & !LAST_WAS_RW),
        }
    }

    /// Whether a path that returned to its start is a cycle of this kind.
    fn is_done(self, state: State) -> bool {
        let had = |bits| state & bits == bits;
        let data = match self.family {
            Family::G0 | Family::G1c | Family::Single => true,
            Family::Nonadjacent => had(HAD_SECOND_RW) && !had(LAST_WAS_RW),
            Family::G2 => had(HAD_SECOND_RW) && (had(HAD_ADJACENT) || had(LAST_WAS_RW)),
        };
        data && (self.time == 0 || had(HAD_TIME))
    }

    /// The relations that the edges after the first can have.
    fn others(self) -> u8 {
        self.time
            | match self.family {
                Family::G0 => WW,
                Family::G1c | Family::Single => WW | WR,
                Family::Nonadjacent | Family::G2 => WW | WR | RW,
            }
    }
}

/// Searches for a short cycle of a kind. Each edge of the graph has one relation.
pub(super) fn search(graph: &Graph, kind: Kind, budget: &mut Budget) -> Outcome {
    let mut search = Search {
        graph,
        kind,
        components: graph.components(kind.others()),
        reached: vec![0; graph.vertices()],
        queue: Vec::new(),
        budget,
    };
    let mut is_complete = true;
    for from in 0..u32::try_from(graph.vertices()).expect("vertices are numbered") {
        for (to, label) in graph.after(from) {
            if !kind.begins_with(label) || !search.may_return(to, from) {
                continue;
            }
            match search.shortest(from, to, label) {
                Ok(Some(cycle)) => return Outcome::Cycle(cycle),
                Ok(None) => {}
                Err(Exhausted) if search.budget.0 == 0 => return Outcome::Exhausted,
                Err(Exhausted) => is_complete = false,
            }
        }
    }
    if is_complete { Outcome::None } else { Outcome::Exhausted }
}

struct Search<'a> {
    graph: &'a Graph,
    kind: Kind,
    components: Vec<u32>,
    /// For each vertex the states in which it was reached, as bits.
    reached: Vec<u16>,
    /// The queue of the breadth-first search. Its first entry is the vertex to which the path has to return.
    queue: Vec<Reached<State>>,
    budget: &'a mut Budget,
}

/// A vertex that was reached, with the state of the path to it, and the place of the one before it.
pub(super) struct Reached<S> {
    pub(super) vertex: u32,
    pub(super) state: S,
    pub(super) before: usize,
}

impl Search<'_> {
    /// Whether a path may lead from `from` back to `to`, judging by their strongly connected components, whose numbers never rise
    /// along an edge. If the relation of the cycle's first edge may occur again in the cycle, both have to be in the same
    /// component.
    fn may_return(&self, from: u32, to: u32) -> bool {
        let [from, to] = [from, to].map(|vertex| self.components[vertex as usize]);
        if self.kind.family == Family::Single { from >= to } else { from == to }
    }

    fn shortest(&mut self, from: u32, to: u32, label: u8) -> Result<Option<Vec<u32>>, Exhausted> {
        for Reached { vertex, .. } in self.queue.drain(..) {
            self.reached[vertex as usize] = 0;
        }
        let start = self.kind.start(label);
        if from == to {
            return Ok(self.kind.is_done(start).then(|| vec![from]));
        }
        self.reached[to as usize] = 1 << start;
        self.queue.extend([from, to].map(|vertex| Reached { vertex, state: start, before: 0 }));
        let mut next = 1;
        let mut has_repeats = false;
        while next < self.queue.len() {
            let Reached { vertex, state, .. } = self.queue[next];
            for (to, label) in self.graph.after(vertex) {
                self.budget.take(1)?;
                let Some(state) = self.kind.step(state, label) else { continue };
                if to == from {
                    if self.kind.is_done(state) {
                        let cycle = trace(&self.queue, next);
                        if cycle.iter().copied().compact_collect::<BTreeSet<_>>().len() == cycle.len() {
                            return Ok(Some(cycle));
                        }
                        has_repeats = true;
                    }
                    continue;
                }
                let is_new = self.reached[to as usize] & 1 << state == 0;
                if is_new && self.components[to as usize] >= self.components[from as usize] {
                    self.reached[to as usize] |= 1 << state;
                    self.queue.push(Reached { vertex: to, state, before: next });
                }
            }
            next += 1;
        }
        // There is a path back, so there may be one that visits no vertex twice.
        if has_repeats { self.depth_first(from, to, start) } else { Ok(None) }
    }

    /// Searches for a path back that visits no vertex twice.
    fn depth_first(&mut self, from: u32, to: u32, start: State) -> Result<Option<Vec<u32>>, Exhausted> {
        let mut budget = self.budget.grant(DEPTH_FIRST_STEPS);
        let mut path = vec![(to, start, 0)];
        let mut is_on_path = vec![false; self.graph.vertices()];
        is_on_path[to as usize] = true;
        let mut cycle = None;
        while let Some((vertex, state, tried)) = path.last_mut() {
            let Some((next, label)) = self.graph.after(*vertex).nth(*tried) else {
                is_on_path[*vertex as usize] = false;
                path.pop();
                continue;
            };
            *tried += 1;
            budget.take(1)?;
            let Some(state) = self.kind.step(*state, label) else { continue };
            if next == from {
                if self.kind.is_done(state) {
                    cycle = Some([from].into_iter().chain(path.iter().map(|(vertex, ..)| *vertex)).collect());
                    break;
                }
            } else if !is_on_path[next as usize]
                && self.components[next as usize] >= self.components[from as usize]
            {
                is_on_path[next as usize] = true;
                path.push((next, state, 0));
            }
        }
        self.budget.give_back(budget);
        Ok(cycle)
    }
}

/// Returns the vertices of a path, from the first one that was reached to `last`.
pub(super) fn trace<S>(reached: &[Reached<S>], last: usize) -> Vec<u32> {
    let places = iter::successors(Some(last), |place| (*place > 0).then(|| reached[*place].before));
    let mut path: Vec<_> = places.map(|place| reached[place].vertex).collect();
    path.reverse();
    path
}
