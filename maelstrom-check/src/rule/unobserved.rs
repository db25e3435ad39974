//! Detects histories that are valid only because nothing in them observes a write.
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
    if has_remote_read(history) {
        return None;
    }

    if !has_read(history, |writer, reader| writer.index != reader.index) {
        return Some(
            "no transaction read what another one wrote, so a node that stores nothing would pass, too",
        );
    }

    let nodes: BTreeSet<_> =
        successes(history).map(|(invocation, _)| history.node_of(invocation.process)).collect();
    (nodes.len() > 1).then_some(
        "no transaction read what was written at another node, so nodes that replicate nothing would pass, too",
    )
}

/// Whether a transaction has read a value that was written at another node.
pub fn has_remote_read(history: &History) -> bool {
    has_read(history, |writer, reader| history.node_of(writer.process) != history.node_of(reader.process))
}

/// Whether a transaction has read a written value, and `matches` accepts the invocations of the writer and the reader.
fn has_read(history: &History, matches: impl Fn(&Operation, &Operation) -> bool) -> bool {
    let mut writers = HashMap::new();
    for (invocation, _) in history.invocations() {
        let written = micro_operations(invocation).filter(|(name, ..)| *name != "r");
        writers.extend(written.map(|(_, key, value)| ((key, value), invocation)));
    }

    successes(history).any(|(reader, completion)| {
        let mut reads = micro_operations(completion).filter(|(name, ..)| *name == "r");

        reads.any(|(_, key, seen)| {
            // A register may have a list as its value.
            let values = seen.as_list().into_iter().flatten().chain([seen]);

            values.filter_map(|value| writers.get(&(key, value))).any(|writer| matches(writer, reader))
        })
    })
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
