//! How a wrapper has its driver [keep](crate::storage::kept_copies) the data from before a conversion of the inner node.

use super::wrapper::Outer;
use crate::storage::{
    Snapshot,
    kept_copies::{CopyOutcome, Unconverted},
};

/// Whether the driver has a real disk. A simulation keeps no copies.
pub fn keeps_copies(ctx: &Outer) -> bool {
    ctx.runtime().store.keeps_copies.get()
}

/// Asks a driver that [keeps copies](keeps_copies) for one, which it makes while the node goes on. It logs the outcome.
///
/// `cluster` is the content of [`COPIED_CLUSTER`](crate::storage::kept_copies::COPIED_CLUSTER). If an earlier request has not begun yet, that never ends.
pub fn keep_copy(ctx: &Outer, data: Snapshot, cluster: String) -> CopyOutcome {
    let unconverted = Unconverted { node: ctx.id().to_string(), data, cluster: Some(cluster) };
    let outcome = CopyOutcome::default();

    ctx.runtime().store.wanted_copy.set(Some((unconverted, CopyOutcome::clone(&outcome))));
    outcome
}
