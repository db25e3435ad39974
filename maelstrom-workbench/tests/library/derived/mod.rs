//! Tests that are derived from a node's declaration. `verdicts` has generated ones, with planted mistakes.

mod assumptions;
mod changes;
mod guided;
mod hints;
mod presets;
mod recorded;
mod replies;
mod rollbacks;
mod saved;
mod stalls;
mod types;
mod validation;
mod warnings;

use std::collections::BTreeSet;

use maelstrom_workbench::{Report, Value, history::Kind};

use crate::support::panics::panic_of;

/// Returns the values of all requests of a type.
fn requests(report: &Report, f: &str) -> Vec<Value> {
    let entries = report.runs().iter().flat_map(|run| run.history.operations());
    entries
        .filter(|entry| entry.kind == Kind::Invoke && entry.f == f)
        .map(|entry| entry.value.clone())
        .collect()
}

/// Returns the different values of a field, as JSON.
fn sent(report: &Report, f: &str, field: &str) -> String {
    let values: BTreeSet<_> =
        requests(report, f).iter().map(|it| it.get(field).unwrap().to_string()).collect();
    Vec::from_iter(values).join(" ")
}
