//! The API for a *wrapper*: a node that runs another node in an inner engine, as `maelstrom-replicated` does.
//! It is exported from `driver_api`.

#![allow(clippy::missing_errors_doc, reason = "only our own crates use it")]

use std::{cell::Ref, collections::BTreeSet, rc::Rc, task::Waker, time::Duration};

use futures_util::TryFutureExt;
use rand::RngExt;
use serde::Serialize;

use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        limits::MAX_REPLY_BYTES,
        wire::{Body, NodeId, OwnedJson, OwnedMessage, RawJson, RawMessage, RawPayload},
    },
    delivery::{
        idempotency::{KEYED, KeyedRequest},
        reliable,
    },
    engine::{EngineOptions, Failure, any_engine::AnyEngine, options::TestOptions},
    node::{client::Request, context::Context, definition::Node, part::Messages, participant::Participant},
    shared_state::{dropped::Dropped, hints::Hint, observed::notice::Notice},
    storage::{Batch, Snapshot},
};
pub use crate::{
    node::durable::{
        catalog::{Names, version_set_by},
        version::{Versions, nested_version, program_versions},
    },
    shared_state::{identity::Deployment, payload_check::REPLICATION_PREFIX, undelivered::undelivered},
    storage::{
        chunks::Chunks,
        nested::{Nested, chunks, nested_snapshot, part_bytes},
        offline::{StoredData, read_directory, unused_bytes},
    },
};

/// The part of the storage that only a replicated node has.
pub const REPLICATED: &str = "$replicated";

/// The field of `init_ok` that tells for each type that clients can send whether it is one-way.
pub const TYPES: &str = "$types";

/// The field of `init_ok` beside [`TYPES`] that lists the fields which each type may have over HTTP.
pub const FIELDS: &str = "$fields";

/// The type of the request for the OpenAPI document, and the field of the reply with its text. In `init_ok`, that field has the text too,
/// or `true` if the node answers the request.
pub const OPENAPI: &str = "$openapi";

/// The field of `init_ok` that allows a host to probe the node with a `$once` that has no key. The engine refuses that as malformed.
pub const PROBES: &str = "$probes";

/// The field of `init_ok` that an atomic node has beside [`TYPES`].
pub const ATOMIC: &str = "$atomic";

/// The field that marks an error 0 or 11 as coming from a handler, rather than from the service around it.
pub const FROM_HANDLER: &str = "$from_handler";

/// The destination of the messages in which a program reports how long its syncs take. The name contains a space, so no node or
/// client on a machine can have it.
pub const METRICS: &str = "the metrics";

/// A wrapper's context without its type, so that the wrapper's code is compiled once.
pub type Outer = Context<Participant>;

/// Returns the body of a handler's reply with [`FROM_HANDLER`], if it is an error that a client would retry.
pub fn mark_handler_error(body: &str) -> Option<String> {
    // Most replies need no parsing.
    if !body.contains(r#""error""#) {
        return None;
    }

    let reply: RawPayload<'_> = serde_json::from_str(body).ok()?;
    let code = ErrorCode::from(reply.field::<i64>("code").ok()?);
    let is_transient =
        reply.kind() == "error" && matches!(code, ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable);
    let fields = body.trim_end().strip_suffix('}')?;

    (is_transient && reply.text(FROM_HANDLER).is_none())
        .then(|| format!(r#"{fields},"{FROM_HANDLER}":true}}"#))
}

/// Returns what the host has said about the deployment in `init`, or `None` unless the node runs on a real machine.
pub fn deployment(ctx: &Outer) -> Option<Deployment> {
    ctx.runtime().identity().deployment
}

/// Returns a node's own context with the node's type erased, or `None` if `ctx` belongs to a part.
pub fn outer<N: Node>(ctx: &Context<N>) -> Option<Outer> {
    (!ctx.any.is_of_part()).then(|| Context::typed(ctx.any.own()))
}

/// Returns options for an inner engine, whose handlers count for the coverage of a search, and are checked and timed like the outer ones.
pub fn inner_options(ctx: &Outer, seed: u64) -> EngineOptions {
    let outer = Rc::clone(ctx.runtime());

    let mut options = EngineOptions::new(seed);
    if outer.has_secret_rng {
        options = options.secret(ctx.rng().random());
    }
    if outer.observed.has_notices {
        options = options.notices();
    }

    options
        .supervisor(outer.supervision.supervisor.clone())
        .max_reply_of_wrapper(outer.max_reply_to_client().unwrap_or(MAX_REPLY_BYTES))
        .checked_rules(outer.observed.rules.clone())
        .evidence(outer.collector().map(|collector| Rc::clone(&collector.run)))
        .has_time_jumped(outer.time_jumps.of_inner.get().is_some())
        .unrun_handlers(outer.observed.unrun_handlers.clone())
        .observe_handlers(move |handler| outer.handler_returned(handler))
}

/// Returns the total length of the simulated time jumps of the inner node since the wrapper's start.
pub fn inner_jumps(ctx: &Outer) -> Duration {
    ctx.runtime().time_jumps.of_inner.get().unwrap_or_default()
}

/// Returns the inner node's wall clock.
pub fn inner_unix_time(ctx: &Outer) -> Duration {
    ctx.unix_time() + inner_jumps(ctx)
}

/// Sets the waker that is woken at each later time jump.
pub fn wake_at_jumps(ctx: &Outer, waker: Waker) {
    ctx.runtime().time_jumps.inner_waker.replace(Some(waker));
}

/// Sends a request, and returns the line of its reply.
pub fn call<P: Serialize>(
    ctx: &Outer,
    to: &NodeId,
    payload: &P,
    timeout: Duration,
) -> impl Future<Output = Result<Box<str>>> + use<P> {
    Request::new(ctx.runtime(), payload).once(to.clone(), timeout).map_ok(OwnedMessage::into_line)
}

/// Answers a request whose handler has returned.
pub fn reply<P: Serialize + ?Sized>(ctx: &Outer, to: &NodeId, msg_id: u64, payload: &P) {
    let runtime = ctx.runtime();
    runtime.reply(&runtime.identity().id, to, msg_id, payload);
}

/// Refuses a message if a client has sent it. Returns whether it has.
pub fn refuse_client(ctx: &Outer, message: &RawMessage<'_>) -> bool {
    let is_client = ctx.runtime().identity().is_client(&message.src);

    if is_client {
        ctx.runtime().refuse_client(message);
    }
    is_client
}

/// Like [`refuse_client`], but only for a message type that the inner node has marked as only for peers. The check is made here
/// because only the receiving node knows all of its own clients.
pub fn refuse_marked(ctx: &Outer, inner: &Messages, message: &RawMessage<'_>) -> bool {
    if !inner.has_peers_only() {
        return false;
    }
    if message.kind() == KEYED
        && let Ok(KeyedRequest { request, .. }) = KeyedRequest::read(&message.body.payload)
    {
        let body = Body { msg_id: message.body.msg_id, in_reply_to: None, payload: request };
        return refuse_marked(
            ctx,
            inner,
            &RawMessage { src: message.src.clone(), dest: message.dest.clone(), body },
        );
    }

    inner.refuses_clients(message.kind()) && refuse_client(ctx, message)
}

/// Whether this is the type of a packet of reliable messages.
pub fn is_reliable(kind: &str) -> bool {
    [reliable::BATCH, reliable::ACKNOWLEDGEMENT].contains(&kind)
}

/// Refuses a packet of reliable messages by leaving it unanswered, so that its sender keeps the messages. A peer resends the
/// packet, so the refusal is logged only once.
pub fn refuse_reliable(ctx: &Outer, message: &RawMessage<'_>) -> Result<()> {
    const CAUSE: &str = "a replicated node takes no reliable messages";

    if message.expects_reply() || ctx.runtime().identity().is_client(&message.src) {
        return Err(Error::not_supported(CAUSE));
    }

    let (kind, sender) = (message.kind().into(), message.src.clone());
    ctx.runtime().hint(&Hint::Dropped(Dropped::Refused { kind, sender, cause: CAUSE.to_owned() }));
    Ok(())
}

/// Returns the receivers that have not acknowledged all stored reliable messages.
pub fn awaited_receivers(data: &Snapshot) -> Vec<&str> {
    let queues = data.parts_within(reliable::STREAMS).filter(|(_, queue)| !queue.log().is_empty());
    queues.map(|(name, _)| &name[reliable::STREAMS.len() + 1..]).collect()
}

/// Logs a warning about input, subject to the rate limit on such warnings.
pub fn warn(ctx: &Outer, text: std::fmt::Arguments<'_>) {
    ctx.runtime().warn(text);
}

/// Adds a failure to the wrapper's output without logging it. The failure fails a test.
pub fn pass_on(ctx: &Outer, failure: Failure) {
    ctx.runtime().add_failure(failure);
}

/// Passes on a notice of an inner engine.
pub fn notify(ctx: &Outer, notice: Notice) {
    ctx.runtime().notify(notice);
}

/// Stops the node after the current round of its tasks. Only a task may call this.
pub fn halt(ctx: &Outer, outcome: Result<()>) {
    ctx.runtime().halt(outcome);
}

/// Returns the text of a batch.
pub fn raw_batch(records: &Batch) -> OwnedJson {
    RawJson::from_valid(&records.to_string()).into()
}

/// Returns all that the node has stored.
pub fn stored(ctx: &Outer) -> Ref<'_, Snapshot> {
    ctx.runtime().store.snapshot()
}

/// Returns the approximate size, in bytes, of the records and messages that the driver has not taken from an engine yet.
pub fn pending_bytes(engine: &AnyEngine) -> usize {
    engine.writes_len() + engine.output_len()
}

/// Whether a call of an engine's node still waits for the reply to this request.
pub fn awaits_reply(engine: &AnyEngine, msg_id: u64) -> bool {
    engine.runtime().calls.contains(msg_id)
}

/// Returns the stored names of the durable fields of a node and its parts.
pub fn program_fields(node: &Messages) -> Names {
    let own = node.durable.iter().map(|field| field.name.to_owned());
    own.chain(node.parts.iter().flat_map(|part| program_fields(part.messages))).collect()
}

/// Returns the types of messages that a node and its parts handle, or `None` if they take any.
pub fn handled_types(node: &Messages) -> Option<BTreeSet<String>> {
    (!node.has_fallback_anywhere()).then(|| node.kinds_after("").into_iter().collect())
}

/// Fails if the stored data belongs to a replicated member. An unreplicated node would not find its data
/// there, and would start empty.
pub(crate) fn refuse_replicated_data(engine: &AnyEngine, node: &Messages) -> Result<()> {
    if node.wrapped.is_some() || engine.runtime().store.snapshot().part(REPLICATED).is_empty() {
        return Ok(());
    }

    Err(Error::crash(format_args!(
        "the stored data belongs to a member of a replicated service: run `Replicated<{}>` on it",
        node.name
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the first random number that a wrapper draws, and the first that its inner node draws. Both have the seed 7.
    fn first_numbers(options: EngineOptions) -> [u64; 2] {
        let (_outer, outer) = Participant::start(&"n0".into(), &[], options);
        let (_inner, inner) = Participant::start(&"n0".into(), &[], inner_options(&outer, 7));

        [outer, inner].map(|ctx| ctx.rng().random())
    }

    #[test]
    fn each_byte_of_the_secret_reaches_the_inner_generator() {
        let secrets = (0..32).map(|byte| std::array::from_fn(|index| u8::from(index == byte)));
        let numbers: BTreeSet<u64> =
            secrets.flat_map(|secret| first_numbers(EngineOptions::new(7).secret(secret))).collect();

        assert_eq!(numbers.len(), 64);
    }

    #[test]
    fn a_seeded_wrapper_draws_no_secret() {
        let [outer, inner] = first_numbers(EngineOptions::new(7));
        assert_eq!(outer, inner);
    }
}
