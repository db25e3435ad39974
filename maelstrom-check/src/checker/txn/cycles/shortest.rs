//! The search for the shortest cycle that the consistency models prohibit, of any kind.
//!
//! The search for verdicts ends with the first cycle of a kind, and skips the kinds that follow from it. So a stale read may be
//! found as a long cycle of dependencies, although it forms one of two transactions with real time.

use super::{
    name,
    search::{Budget, Exhausted},
    shorten::{Link, precedes},
};
use crate::checker::txn::{
    Anomalies, Anomaly, Dependencies,
    rel::{ANY, REALTIME},
    time_edges,
};

/// The maximum length of a cycle that is searched for, since the number of paths grows exponentially with their length.
const MAX_LENGTH: usize = 8;

/// Returns a shortest prohibited cycle of fewer than `length` transactions, unless it takes too long to find.
pub(super) fn shorter_than(
    length: usize,
    dependencies: &Dependencies<'_>,
    prohibited: &Anomalies,
    budget: Budget,
) -> Option<(Anomaly, Vec<Link>)> {
    let mut search = Search {
        dependencies,
        prohibited,
        time: time_edges::relation(prohibited),
        components: dependencies.graph.components(ANY),
        path: Vec::new(),
        budget,
    };

    for length in 2..length.min(MAX_LENGTH + 1) {
        for (start, _) in dependencies.transactions.possible() {
            if let Some(anomaly) = search.extend(start, length).ok()? {
                return Some((anomaly, search.path));
            }
        }
    }
    None
}

struct Search<'a, 'h> {
    dependencies: &'a Dependencies<'h>,
    prohibited: &'a Anomalies,
    /// The time relation that the consistency models constrain: `PROCESS`, `REALTIME`, or 0 for none.
    time: u8,
    components: Vec<u32>,
    path: Vec<Link>,
    budget: Budget,
}

impl Search<'_, '_> {
    /// Continues the path with this transaction, to a cycle of this length. Leaves the path as it was if there is none.
    fn extend(&mut self, entry: u32, length: usize) -> Result<Option<Anomaly>, Exhausted> {
        if self.path.len() + 1 == length {
            return Ok(self.close(entry));
        }

        let dependencies = self.dependencies;
        for (next, relations) in dependencies.graph.after(entry) {
            self.budget.take(1)?;

            // Of two steps in real time one can bridge the other. So one is enough, and it may be the last.
            let label = dependencies.label(relations);
            let is_new = next != entry && self.path.iter().all(|link| link.entry != next);
            if label == REALTIME
                || !is_new
                || self.components[next as usize] != self.components[entry as usize]
            {
                continue;
            }

            self.path.push(Link { entry, label });
            if let Some(anomaly) = self.extend(next, length)? {
                return Ok(Some(anomaly));
            }
            self.path.pop();
        }
        Ok(None)
    }

    /// Tries to close the path with this transaction, by a dependency or a time edge back to the path's start. Returns the
    /// anomaly if the resulting cycle is prohibited.
    fn close(&mut self, entry: u32) -> Option<Anomaly> {
        let Dependencies { transactions, graph, .. } = self.dependencies;
        let start = self.path[0].entry;

        let by_edge = self.dependencies.label(graph.relations(entry, start));
        let by_time = if precedes(transactions, [entry, start], self.time) { self.time } else { 0 };

        for label in [by_edge, by_time].into_iter().filter(|label| *label != 0) {
            let labels: Vec<u8> = self.path.iter().map(|link| link.label).chain([label]).collect();
            let anomaly = name(&labels, if labels.contains(&self.time) { self.time } else { 0 });

            if self.prohibited.contains(&anomaly) {
                self.path.push(Link { entry, label });
                return Some(anomaly);
            }
        }
        None
    }
}
