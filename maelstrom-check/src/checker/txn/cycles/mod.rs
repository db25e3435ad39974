//! Cycles in the dependency graph of transactions.
//!
//! For each strongly connected component, searches for components of smaller graphs show which models are violated at all.
//! Then there is a search for a cycle of each kind, in Elle's order, unless it is ruled out by what was not found, or
//! implied by what was. A cycle is named by the relations of its edges, of which each counts as one.
//!
//! The crate `adya`, a port of Elle, is not used because it measured slower and disagreed with a recorded result. It
//! also accepts only 64-bit integers and strings, limits its searches by the clock, and depends on `clap`.

mod compat;
mod exists;
pub(super) mod explain;
mod search;
mod shorten;
mod shortest;
#[cfg(test)]
mod tests;

use self::search::{Budget, Family, Kind, Outcome};
pub(super) use self::{
    exists::{ACYCLIC, Acyclic},
    shorten::precedes,
};
use super::{
    Anomalies,
    Anomaly::{self, *},
    AnomalyCases, Dependencies, Graph, Witness,
    rel::{PROCESS, REALTIME, RW, WR},
};

/// The kinds of cycles, in the order in which Elle searches for them. Kinds that involve predicates are
/// omitted.
const KINDS: [(Anomaly, Kind); 15] = [
    (GSingleItem, Kind { family: Family::Single, time: 0 }),
    (G0, Kind { family: Family::G0, time: 0 }),
    (GNonadjacentItem, Kind { family: Family::Nonadjacent, time: 0 }),
    (GSingleItemProcess, Kind { family: Family::Single, time: PROCESS }),
    (G1c, Kind { family: Family::G1c, time: 0 }),
    (GNonadjacentItemProcess, Kind { family: Family::Nonadjacent, time: PROCESS }),
    (GSingleItemRealtime, Kind { family: Family::Single, time: REALTIME }),
    (G2Item, Kind { family: Family::G2, time: 0 }),
    (GNonadjacentItemRealtime, Kind { family: Family::Nonadjacent, time: REALTIME }),
    (G0Process, Kind { family: Family::G0, time: PROCESS }),
    (G1cProcess, Kind { family: Family::G1c, time: PROCESS }),
    (G2ItemProcess, Kind { family: Family::G2, time: PROCESS }),
    (G0Realtime, Kind { family: Family::G0, time: REALTIME }),
    (G1cRealtime, Kind { family: Family::G1c, time: REALTIME }),
    (G2ItemRealtime, Kind { family: Family::G2, time: REALTIME }),
];

/// The limits of the searches, in visited edges: a minimum for each component, a number for each edge of the
/// component, and a minimum for all components together.
const MIN_STEPS: u64 = 2_000_000;
const STEPS_PER_EDGE: u64 = 20;
const MIN_TOTAL_STEPS: u64 = 100_000_000;

/// The limits of Elle's search, for each component and for all.
const ELLE_STEPS: u64 = 500_000;
const ELLE_TOTAL_STEPS: u64 = 5_000_000;

/// Adds the anomalies of all cycles. With `compat` the searches are Elle's.
pub(super) fn find(dependencies: &Dependencies<'_>, compat: bool, cases: &mut AnomalyCases) {
    let graph = &dependencies.graph;
    let mut total_budget = Budget(MIN_TOTAL_STEPS.max(STEPS_PER_EDGE * graph.edges() as u64));
    let mut total_elle_budget = Budget(if compat { ELLE_TOTAL_STEPS } else { 0 });
    for vertices in graph.large_components() {
        let graph = graph.among(&vertices);
        let labelled = graph.labelled(|relations| dependencies.label(relations));
        let component = Component { dependencies, graph, labelled, vertices };
        component.search(&mut total_budget, &mut total_elle_budget, cases);
    }
}

/// Returns the shortest cycle that can be found among those that are prohibited, if it has fewer than `length` transactions.
pub(super) fn shorter_than(
    length: usize,
    dependencies: &Dependencies<'_>,
    prohibited: &Anomalies,
) -> Option<Witness> {
    let budget = Budget(MIN_STEPS.max(STEPS_PER_EDGE * dependencies.graph.edges() as u64));
    let (anomaly, links) = shortest::shorter_than(length, dependencies, prohibited, budget)?;

    let mut cases = AnomalyCases::default();
    explain::add_links(dependencies, anomaly, &links, &mut cases);
    cases.witness(anomaly)
}

/// A strongly connected component.
struct Component<'a, 'h> {
    dependencies: &'a Dependencies<'h>,
    graph: Graph,
    /// The graph with one relation for each edge.
    labelled: Graph,
    /// The entry of the transaction at each vertex of `graph`.
    vertices: Vec<u32>,
}

impl Component<'_, '_> {
    fn search(&self, total_budget: &mut Budget, total_elle_budget: &mut Budget, cases: &mut AnomalyCases) {
        let violated = exists::violated(&self.graph);
        for anomaly in &violated {
            explain::add_existence(self.dependencies, *anomaly, &self.vertices, cases);
        }
        let prohibited = ACYCLIC.iter().map(Acyclic::prohibited);
        let absent = prohibited.filter(|anomalies| anomalies.is_disjoint(&violated));
        let mut settled: Anomalies = absent.flatten().copied().collect();
        let mut budget = total_budget.grant(MIN_STEPS.max(STEPS_PER_EDGE * self.labelled.edges() as u64));
        let mut elle_budget = total_elle_budget.grant(ELLE_STEPS);
        for (anomaly, kind) in KINDS {
            if settled.contains(&anomaly) {
                continue;
            }
            let outcome = self.search_as_elle(anomaly, kind, &mut elle_budget);
            let outcome = outcome.unwrap_or_else(|| search::search(&self.labelled, kind, &mut budget));
            match outcome {
                Outcome::None => {}
                Outcome::Cycle(cycle) => {
                    let name = self.name(&cycle);
                    let cycle: Vec<u32> = cycle.iter().map(|place| self.vertices[*place as usize]).collect();
                    explain::add_cycle(self.dependencies, name, &cycle, cases);
                    settled.extend(anomaly.implied());
                }
                Outcome::Exhausted => explain::add_timeout(anomaly, &self.vertices, cases),
            }
        }
        total_budget.give_back(budget);
        total_elle_budget.give_back(elle_budget);
    }

    /// Searches as Elle does. Returns `None` if that takes too long.
    fn search_as_elle(&self, anomaly: Anomaly, kind: Kind, budget: &mut Budget) -> Option<Outcome> {
        if budget.0 == 0 {
            return None;
        }
        let transactions = &self.dependencies.transactions;
        let indices: Vec<_> =
            self.vertices.iter().map(|entry| transactions.operation(*entry).index as u64).collect();
        let Ok(cycle) = compat::search(&self.graph, &indices, kind, budget) else {
            budget.0 = 0;
            return None;
        };
        // Elle does not check the kind of a cycle that was sought without RW.
        let fits =
            |cycle: &Vec<u32>| matches!(kind.family, Family::G0 | Family::G1c) || self.name(cycle) == anomaly;
        Some(cycle.filter(fits).map_or(Outcome::None, Outcome::Cycle))
    }

    /// Returns the anomaly of a cycle.
    fn name(&self, cycle: &[u32]) -> Anomaly {
        let next = cycle.iter().cycle().skip(1);
        let labels: Vec<_> =
            cycle.iter().zip(next).map(|(from, to)| self.labelled.relations(*from, *to)).collect();
        let time = [REALTIME, PROCESS].into_iter().find(|time| labels.contains(time)).unwrap_or_default();
        name(&labels, time)
    }
}

/// Classifies a cycle by the relations of its edges. `time` is the time relation among them: `PROCESS`, `REALTIME`, or 0 for
/// none.
pub(super) fn name(labels: &[u8], time: u8) -> Anomaly {
    let is_adjacent = |at: usize| labels[at] == RW && labels[(at + 1) % labels.len()] == RW;
    let is_rw = |label: &&u8| **label == RW;
    let family = match labels.iter().filter(is_rw).count() {
        0 if labels.contains(&WR) => Family::G1c,
        0 => Family::G0,
        1 => Family::Single,
        _ if (0..labels.len()).any(is_adjacent) => Family::G2,
        _ => Family::Nonadjacent,
    };
    let kind = Kind { family, time };
    let (name, _) = KINDS.into_iter().find(|(_, other)| *other == kind).expect("there is one of each");
    name
}
