//! Lets a wrapper ask its driver for a [backup copy](crate::storage::kept_copies) of the inner node's data
//! before a migration.

use super::wrapper::Outer;
use crate::{
    engine::any_engine::AnyEngine,
    storage::{
        Snapshot,
        kept_copies::{CopyOutcome, UnmigratedData},
    },
};

/// Asks the driver for a backup copy of `data`, which the driver writes while the node keeps running. A driver without a real
/// disk reports success, and keeps nothing.
///
/// `cluster` is the content of [`COPIED_CLUSTER`](crate::storage::kept_copies::COPIED_CLUSTER). This request replaces an earlier
/// one that the driver has not begun yet, whose outcome is then never set.
pub fn keep_copy(ctx: &Outer, data: Snapshot, cluster: String) -> CopyOutcome {
    let store = &ctx.runtime().store;
    if !store.keeps_copies.get() {
        return CopyOutcome::new(Ok(()).into());
    }

    let unconverted = UnmigratedData { node: ctx.id().to_string(), data, cluster: Some(cluster) };
    let outcome = CopyOutcome::default();

    store.wanted_copy.set(Some((unconverted, CopyOutcome::clone(&outcome))));
    outcome
}

/// Returns the data of the copy that a wrapper has asked for. From the first call on, the caller has to set the outcome of each copy.
pub fn take_wanted_copy(engine: &AnyEngine) -> Option<(Snapshot, CopyOutcome)> {
    let store = &engine.runtime().store;

    store.keeps_copies.set(true);
    store.wanted_copy.take().map(|(unconverted, outcome)| (unconverted.data, outcome))
}
