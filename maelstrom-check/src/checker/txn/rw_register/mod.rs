//! Transactions that read and write registers.

mod compat;
mod dependencies;
mod external;
mod polygraph;

pub(super) use self::{
    dependencies::why,
    external::External,
    polygraph::{Isolation, search_orders},
};
use super::{
    AnomalyCases, Source, Transactions,
    graph::Edge,
    noncyclic::{Writers, common_anomalies},
};
use crate::checker::CheckError;

/// Finds the anomalies that are not cycles. Returns the edges of the dependency graph, the data from which they were derived, and
/// why Elle fails on the history, if it does. `cases` already holds the replies that do not match their requests.
pub(super) fn analyse(
    transactions: &Transactions<'_>,
    cases: &mut AnomalyCases,
) -> Result<(Vec<Edge>, Source, Option<String>), CheckError> {
    let is_mismatched = !cases.by_anomaly.is_empty();
    let external = External::new(transactions);
    if let (Err(error), false) = (external.unique_writes(transactions), is_mismatched) {
        return Err(error.into());
    }
    // Without `compat`, a dirty read is not an anomaly if another transaction wrote the same value.
    let is_allowed = |element| !transactions.compat && !external.writers.of(element).is_empty();
    common_anomalies(transactions, &Writers::new(transactions), is_allowed, cases);
    let (edges, has_overwritten) = dependencies::edges(transactions, &external, cases)?;
    Ok((edges, Source::Registers { external, has_overwritten }, compat::error(transactions)))
}
