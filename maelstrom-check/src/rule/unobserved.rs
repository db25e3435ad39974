//! Histories that are valid only because nothing in them shows a write.
//!
//! Weak consistency models let every read return the initial state, and the additions to a counter can cancel out. So a node
//! that stores nothing can pass these checkers. Those of the other workloads find it out.

use std::collections::{BTreeSet, HashMap};

use crate::{
    Quirk, Value,
    checker::Warning,
    history::{History, Kind, Operation},
    registry::{Reads, Workload},
};

/// Returns the warning for a valid history of this workload in which no read shows a write.
pub fn unobserved(workload: &str, history: &History) -> Option<Warning> {
    let text = match Workload::find(workload)?.reads {
        Reads::Binding => None,
        Reads::Sums => of_counter(history),
        Reads::InTransactions => of_transactions(history),
    };
    text.map(|text| Warning::new(Quirk::SuccessOfEachKind, text, 1))
}

fn of_counter(history: &History) -> Option<&'static str> {
    let mut reads = successes(history).map(|(_, completion)| completion).filter(|it| it.f == "read");

    let is_always_zero = reads.all(|read| read.value.as_i64() == Some(0));
    is_always_zero.then_some("every read returned 0, so a node that stores nothing would pass, too")
}

fn of_transactions(history: &History) -> Option<&'static str> {
    let mut writers = HashMap::new();
    for (invocation, _) in history.invocations() {
        let written = micro_operations(invocation).filter(|(name, ..)| *name != "r");
        writers.extend(written.map(|(_, key, value)| ((key, value), invocation)));
    }

    let node = |entry: &Operation| history.node_of(entry.process);
    let mut has_read_another = false;

    for (invocation, completion) in successes(history) {
        for (_, key, seen) in micro_operations(completion).filter(|(name, ..)| *name == "r") {
            // A register may have a list as its value.
            let values = seen.as_list().into_iter().flatten().chain([seen]);

            for writer in values.filter_map(|value| writers.get(&(key, value))) {
                if node(writer) != node(invocation) {
                    return None;
                }
                has_read_another |= writer.index != invocation.index;
            }
        }
    }

    if !has_read_another {
        return Some(
            "no transaction read what another one wrote, so a node that stores nothing would pass, too",
        );
    }

    let nodes: BTreeSet<_> = successes(history).map(|(invocation, _)| node(invocation)).collect();
    (nodes.len() > 1).then_some(
        "no transaction read what was written at another node, so nodes that replicate nothing would pass, too",
    )
}

/// Returns the invocations that succeeded, with their completions.
fn successes(history: &History) -> impl Iterator<Item = (&Operation, &Operation)> {
    let completed =
        history.invocations().filter_map(|(invocation, completion)| Some((invocation, completion?)));
    completed.filter(|(_, completion)| completion.kind == Kind::Ok)
}

/// Returns the name, the key and the value of each read and write of a transaction.
fn micro_operations(entry: &Operation) -> impl Iterator<Item = (&str, &Value, &Value)> {
    entry.value.as_list().into_iter().flatten().filter_map(|operation| match operation.as_list()? {
        [name, key, value] => Some((name.as_str()?, key, value)),
        _ => None,
    })
}
