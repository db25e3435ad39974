//! Finds a handler that changes a durable field, and then gives its client a definite error, which says that nothing has happened.
//!
//! The fields are saved after each handler and each poll, so each change has one author. What counts is the
//! net change at the time of the error, so a handler may take back what it has done. An `async` handler is
//! exempt from the check in two cases:
//!
//! - Other code has written one of its entries meanwhile. Then the values don't show whether it has taken its own change back.
//! - The node has peers. A protocol such as Raft stores a request before it knows the outcome.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
};

use super::{
    moved_values::{self, Move},
    same_data::{is_same_data, shown},
};
use crate::{
    base::{
        error::{Error, ErrorCode},
        wire::NodeId,
    },
    node::{
        any_node::AnyNode,
        context::Shared,
        durable::inspection::{Address, OldValues},
    },
    shared_state::{
        Runtime,
        observed::{
            evidence::Fact,
            rules::{Handling, Rule},
        },
    },
    storage::Json,
};

#[derive(Default)]
pub(crate) struct Refusals {
    /// The definite error that the running handler has returned to a client.
    error: Cell<Option<ErrorCode>>,
    /// The old values of the data that each suspended handler has changed, by the input line of its message. The entry is `None`
    /// if the handler is exempt from the check. The backlog limits the number of entries.
    waiting: RefCell<BTreeMap<u64, Option<OldValues>>>,
    /// Whether a field could not be saved, so that changes can no longer be attributed to a handler.
    has_lost_track: Cell<bool>,
}

impl Refusals {
    pub(crate) fn note_error(&self, runtime: &Runtime, receiver: &NodeId, error: &Error) {
        if error.is_definite() && runtime.identity().is_client(receiver) {
            self.error.set(Some(error.code()));
        }
    }

    /// Hashes what decides the verdict on waiting handlers, for the model checker.
    pub(crate) fn hash_pending(&self, hasher: &mut impl Hasher) {
        self.waiting.borrow().values().for_each(|changed| changed.hash(hasher));
        self.has_lost_track.get().hash(hasher);
    }

    pub(super) fn after_handler(
        &self,
        shared @ Shared { runtime, whole, .. }: &Shared,
        node: &mut dyn AnyNode,
        name: &dyn fmt::Display,
        handling: Option<Handling>,
    ) {
        let error = self.error.take();
        if self.has_lost_track.get() {
            return;
        }
        let Some(written) = whole.durable.save_early(runtime, node.any_state()) else {
            return self.has_lost_track.set(true);
        };

        let mut waiting = self.waiting.borrow_mut();
        let earlier = handling.and_then(|handling| waiting.remove(&handling.line));
        for other in waiting.values_mut() {
            other.take_if(|changed| written.keys().any(|address| changed.contains_key(address)));
        }

        let Some(Handling { line, is_pending }) = handling else { return };
        let changed = match earlier {
            None if is_pending && has_peers(runtime) => None,
            None if written.is_empty() => return,
            None => Some(written),
            Some(earlier) => earlier.map(|older| written.into_iter().chain(older).collect()),
        };

        if is_pending {
            waiting.insert(line, changed);
        } else if let (Some(error), Some(changed)) = (error, changed) {
            judge(shared, node, &name.to_string(), error, &changed);
        }
    }
}

fn has_peers(runtime: &Runtime) -> bool {
    let identity = runtime.identity();
    identity.node_ids.iter().any(|node| *node != identity.id && node.role() == identity.id.role())
}

/// Whether the difference between the stored values `old` and `new` is a real change, which a handler that returns a definite
/// error must not make.
fn is_change(
    shared: &Shared,
    node: &mut dyn AnyNode,
    address: &Address,
    old: Option<&Json>,
    new: Option<&Json>,
) -> bool {
    let collector = shared.runtime.collector();
    if collector.is_some_and(|collector| collector.run.kept_on_error.contains(&address.field())) {
        return false;
    }
    if !is_same_data(old, new) {
        return true;
    }

    let (Some(Ok(old)), Some(Ok(new))) = (old.map(Json::to_value), new.map(Json::to_value)) else {
        return false;
    };
    let registry = &shared.whole.durable;
    let moved = moved_values::find(&old, &new, &mut |one, other| {
        registry.are_equal(address, node.any_state(), [one, other])
    });

    if let (Some(Move::WithinList), Some(collector)) = (moved, collector) {
        collector.note(&address.field(), Fact::Reordered);
    }
    moved == Some(Move::WithinTuple)
}

fn judge(shared: &Shared, node: &mut dyn AnyNode, handler: &str, error: ErrorCode, changed: &OldValues) {
    let runtime = &shared.runtime;
    let data = runtime.store.snapshot();
    let mut values = changed.iter().map(|(address, old)| (address, old.as_ref(), address.value_in(&data)));
    let Some((address, old, new)) =
        values.find(|(address, old, new)| is_change(shared, node, address, *old, *new))
    else {
        return;
    };
    let field = address.field();

    let text = format!(
        "it has changed the durable field `{field}`, but its error {error} says that nothing has happened\n  \
         before: {}\n  \
         after: {}\n  \
         Make the node `atomic`, or check before changing anything. If the change is intended, add `.allow_change_on_error({field:?})` to the test.",
        shown(old),
        shown(new)
    );
    runtime.add_failure(Rule::Refusal(handler.to_owned()).broken_by(handler, text));
}
