//! The real-time and process-order edges of the dependency graph.

use std::collections::{HashMap, VecDeque};

use super::{
    Anomalies, NONE, Transactions,
    graph::{Edge, check_size},
    rel,
};
use crate::{checker::CheckError, history::Kind};

/// Returns the relation of time that some anomalies need: REALTIME, which implies PROCESS, or PROCESS, or 0 for none.
pub(super) fn relation(wanted: &Anomalies) -> u8 {
    let needs = |suffix: &str| wanted.iter().any(|anomaly| anomaly.name().ends_with(suffix));
    if needs("-realtime") {
        rel::REALTIME
    } else if needs("-process") {
        rel::PROCESS
    } else {
        0
    }
}

/// Adds the edges of the relation of time that some anomalies need.
pub(super) fn add(
    transactions: &Transactions<'_>,
    wanted: &Anomalies,
    edges: &mut Vec<Edge>,
) -> Result<(), CheckError> {
    match relation(wanted) {
        rel::REALTIME => realtime(transactions, edges)?,
        rel::PROCESS => processes(transactions, edges),
        _ => {}
    }
    Ok(())
}

/// Adds a real-time edge from each successful transaction to those that began after it, omitting edges that follow by
/// transitivity.
fn realtime(transactions: &Transactions<'_>, edges: &mut Vec<Edge>) -> Result<(), CheckError> {
    // Successes without an edge to another success.
    let mut last: VecDeque<u32> = VecDeque::new();
    for (entry, of) in transactions.entries() {
        if of.kind == Kind::Ok {
            // Removes those that completed before it began. The list is sorted.
            while last.front().is_some_and(|ok| *ok < of.other) {
                last.pop_front();
            }
            last.push_back(entry);
        }
        let begun = match of.kind {
            Kind::Invoke => of.other,
            Kind::Info if of.is_open() => entry,
            _ => NONE,
        };
        if begun != NONE {
            edges.extend(last.iter().map(|ok| (*ok, (begun, rel::REALTIME))));
            check_size(edges)?;
        }
    }
    Ok(())
}

/// Adds edges from every success to the next one of its process, and to transactions of unknown outcome, which Elle ignores.
fn processes(transactions: &Transactions<'_>, edges: &mut Vec<Edge>) {
    let mut last: HashMap<u64, u32> = HashMap::new();
    for (entry, of) in transactions.possible() {
        let before = match of.kind {
            Kind::Ok => last.insert(of.process, entry),
            _ if transactions.compat => None,
            _ => last.get(&of.process).copied(),
        };
        edges.extend(before.map(|before| (before, (entry, rel::PROCESS))));
    }
}
