//! Tests for the existence of cycles that a consistency model rules out.

use crate::checker::{
    consistency::prohibited_by,
    txn::{
        Anomalies,
        Anomaly::{self, *},
        Graph,
        rel::{ANY, PROCESS, REALTIME, RW, WR, WW},
        rw_register::Isolation,
    },
};

/// A subgraph of the dependency graph that has to be acyclic for a consistency model to hold.
pub(in super::super) struct Acyclic {
    /// The anomaly that is reported if the subgraph has a cycle.
    pub(in super::super) anomaly: Anomaly,
    /// The relations of its edges.
    relations: u8,
    /// Whether each edge can be followed by an RW edge.
    is_extended: bool,
}

const fn acyclic(anomaly: Anomaly, relations: u8, is_extended: bool) -> Acyclic {
    Acyclic { anomaly, relations, is_extended }
}

/// The subgraph of each model, from weak to strong: first the models that ignore time, then those with process order, then those
/// with real-time order.
pub(in super::super) const ACYCLIC: [Acyclic; 13] = [
    acyclic(Pl1CycleExists, WW, false),
    acyclic(Pl2CycleExists, WW | WR, false),
    acyclic(PlSiCycleExists, WW | WR, true),
    acyclic(Pl299CycleExists, WW | WR | RW, false),
    acyclic(Pl3CycleExists, WW | WR | RW, false),
    acyclic(StrongSessionPl1CycleExists, WW | PROCESS, false),
    acyclic(StrongSessionPl2CycleExists, WW | WR | PROCESS, false),
    acyclic(StrongSessionSiCycleExists, WW | WR | PROCESS, true),
    acyclic(StrongSessionSerializableCycleExists, WW | WR | RW | PROCESS, false),
    acyclic(StrongPl1CycleExists, WW | REALTIME, false),
    acyclic(StrongPl2CycleExists, WW | WR | REALTIME, false),
    acyclic(StrongSiCycleExists, WW | WR | REALTIME, true),
    acyclic(PlSsCycleExists, WW | WR | RW | REALTIME, false),
];

impl Acyclic {
    /// Returns all anomalies that the model prohibits.
    pub(in super::super) fn prohibited(&self) -> &'static Anomalies {
        prohibited_by(self.anomaly.model())
    }

    /// Returns the isolation level that an order of transactions has to satisfy for the model to hold, or `None` if the model
    /// ignores RW edges.
    pub(in super::super) fn isolation(&self) -> Option<Isolation> {
        let time = self.relations & (PROCESS | REALTIME);
        (self.is_extended || self.relations & RW != 0)
            .then_some(Isolation { time, is_snapshot: self.is_extended })
    }

    fn is_violated_by(&self, graph: &Graph) -> bool {
        if self.is_extended {
            has_cycle(&extended(graph, self.relations), ANY)
        } else {
            has_cycle(graph, self.relations)
        }
    }
}

/// Returns the anomalies of the weakest models that a graph violates.
pub(super) fn violated(graph: &Graph) -> Anomalies {
    let mut violated = Anomalies::default();
    for acyclic in &ACYCLIC {
        if acyclic.prohibited().is_disjoint(&violated) && acyclic.is_violated_by(graph) {
            violated.insert(acyclic.anomaly);
        }
    }
    violated
}

fn has_cycle(graph: &Graph, relations: u8) -> bool {
    let components = graph.components(relations);
    let mut edges = graph.all().filter(|(.., relation)| relation & relations != 0);
    edges.any(|(from, to, _)| components[from as usize] == components[to as usize])
}

/// Returns a graph whose cycles have edges with these relations, each of which can be followed by an RW edge. Each vertex is
/// there twice: as reached by an RW edge, and otherwise.
fn extended(graph: &Graph, relations: u8) -> Graph {
    let mut edges = Vec::new();
    for (from, to, relation) in graph.all() {
        if relation & relations != 0 {
            edges.extend([2 * from, 2 * from + 1].map(|from| (from, (2 * to, ANY))));
        }
        if relation & RW != 0 {
            edges.push((2 * from, (2 * to + 1, ANY)));
        }
    }
    Graph::new(2 * graph.vertices(), &edges)
}
