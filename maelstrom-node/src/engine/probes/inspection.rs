//! Accessors through which the workbench inspects an engine that runs a model or a client.

use std::cell::Ref;

use crate::{
    engine::{Engine, any_engine::AnyEngine},
    node::definition::Node,
    shared_state::observed::Circumstance,
    storage::{Batch, Snapshot},
};

/// Returns the engine without the type of its node, which has the methods for a model checker.
pub fn untyped<N: Node>(engine: &Engine<N>) -> &AnyEngine {
    &engine.any
}

/// Like [`untyped`], but returns a mutable reference.
pub fn untyped_mut<N: Node>(engine: &mut Engine<N>) -> &mut AnyEngine {
    &mut engine.any
}

/// Returns the kind of nondeterministic input (clock, random generator or names) that the node has read last,
/// if any.
pub fn read_circumstance<N: Node>(engine: &Engine<N>) -> Option<Circumstance> {
    engine.any.runtime().observed.read_circumstance.get()
}

/// Whether the node has asked for the sender of a message since the last call.
pub fn has_read_sender<N: Node>(engine: &Engine<N>) -> bool {
    engine.any.runtime().observed.has_read_sender.take()
}

/// Whether the node may have distinguished one client from another.
pub fn may_know_clients<N: Node>(engine: &Engine<N>) -> bool {
    engine.any.may_know_clients()
}

/// Returns all that the node has stored.
pub fn stored<N: Node>(engine: &Engine<N>) -> Ref<'_, Snapshot> {
    engine.any.runtime().store.snapshot()
}

/// Returns what the node has stored, without its durable fields.
pub fn stored_beside_fields<N: Node>(engine: &Engine<N>) -> Batch {
    engine.any.shared.whole.durable.other_data(&stored(engine))
}

/// Replaces all that the node has stored.
pub fn restore<N: Node>(engine: &mut Engine<N>, stored: Snapshot) {
    engine.any.runtime().store.restore(stored);
}

/// Whether a call still waits for the reply to this request.
pub fn awaits_reply<N: Node>(engine: &Engine<N>, msg_id: u64) -> bool {
    engine.any.runtime().calls.contains(msg_id)
}
