//! The engine's persistence layer: storage, transactions, idempotency keys and reliable messages.
//!
//! They are one mechanism, which rests on one rule: all that a step stores is one batch, and no message of the step leaves before that
//! batch is durable. The engine calls only the functions of this file, in this order:
//!
//! 1. [`begin_step`] notes how much output there is.
//! 2. [`handle`] takes a request with an idempotency key, or a batch of reliable messages. A duplicate reaches no handler. The key or the
//!    position in the queue is stored in the same step as the handler's writes.
//! 3. The handler runs. In an atomic node it is a [transaction](crate::node::atomic), whose undoing also covers its messages, timers and
//!    tasks. [`run_event`] removes a durable timer within that transaction.
//! 4. [`send_batches`] sends the reliable messages that the step has queued, and its acknowledgements.
//! 5. [`end_step`] turns the changes of the durable fields into records. If that fails, the node stops, and all output of the step is dropped.
//! 6. The driver takes the output after [`before_output`]. It syncs the records, and only then sends the messages.
//!
//! A start has the same steps, with [`check_data`], [`start`] and [`end_start`] in place of a handler.

mod durable_timers;
mod keys;
mod reliable;
mod saving;

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    thread,
    time::Duration,
};

use self::saving::Checkpoint;
use crate::{
    base::{
        error::{Error, Result},
        wire::{NodeId, RawMessage},
    },
    delivery::{idempotency::KEYED, reliable::Cursor},
    engine::{any_engine::AnyEngine, hosting, probes},
    node::{
        any_node::{AnyEvent, AnyNode, UnstartedNode},
        atomic::{self, Access},
        context::{AnyContext, Shared},
        durable::{
            DueTimer, FoundFields, WallClockScope, Watch, complete_indexes, release_start,
            version::MigrationPlan,
        },
        part::{self, KeptParts, Messages, Started},
    },
    shared_state::{
        Runtime, held_start::resume_unfinished_start, links::Links, observed::notice::Notice,
        payload_check::PayloadCheck, tasks::BoxFuture,
    },
    storage::Owner,
};

pub(super) struct Persistence {
    /// The node that has written the stored data.
    owner: Option<Owner>,
    /// Whether the node or one of its parts lists a durable field, or is atomic.
    has_fields: bool,
    checkpoint: Checkpoint,
    /// Whether the last durable timer has used up the capacity of its step, so that no tasks could run in that step.
    have_timers_filled_step: bool,
    /// The sender and the cursor of the reliable message to mark as held (left unacknowledged for another program to handle), in
    /// case a refused write stops the node in this step.
    message_to_hold: Option<(NodeId, Cursor)>,
}

/// The thread-local state that is in effect while a step runs.
pub(super) struct Step {
    watch: Watch,
    _wall_clock: Option<WallClockScope>,
}

impl Persistence {
    pub(super) fn new(runtime: &Runtime, messages: &Messages, owner: Option<Owner>) -> Self {
        runtime.keys.has_plain_fields.set(messages.has_unlisted_field_anywhere());
        runtime.keys.ledger.ttl.set(messages.longest_idempotency_ttl());
        runtime.transactions.are_enabled.set(messages.is_atomic);
        runtime.waiters.has_volatile_fields.set(messages.has_volatile_anywhere());

        if messages.is_atomic {
            runtime.check_payloads(PayloadCheck { allows_replies: messages.has_fallback_anywhere() });
        }

        Self {
            owner,
            has_fields: messages.is_atomic || messages.has_durable_anywhere(),
            checkpoint: Checkpoint::default(),
            have_timers_filled_step: false,
            message_to_hold: None,
        }
    }
}

// A step.

#[inline(always)]
pub(super) fn begin_step(engine: &mut AnyEngine) -> Step {
    let watch = Watch::begin();
    engine.move_checkpoint();

    let wall_clock =
        engine.persistence.has_fields.then(|| WallClockScope::enter(engine.runtime().unix_time()));
    Step { watch, _wall_clock: wall_clock }
}

/// Handles a request with an idempotency key, or a packet of reliable messages. Returns whether the message is one of these.
#[inline]
pub(super) fn handle(engine: &mut AnyEngine, message: &RawMessage<'_>, bytes: usize) -> bool {
    if Links::handles(message.kind()) && !engine.hosting.is_wrapper {
        handle_reliable(engine, message);
    } else if message.kind() == KEYED && !engine.hosting.is_wrapper {
        engine.handle_keyed(message, bytes);
    } else {
        return false;
    }
    true
}

fn handle_reliable(engine: &mut AnyEngine, packet: &RawMessage<'_>) {
    probes::work_began(engine, "link");
    hosting::begin_other_work(engine);

    let runtime = Rc::clone(&engine.shared.runtime);
    runtime
        .receive_on_link(packet, &mut |message, bytes, cursor| engine.offer_reliable(message, bytes, cursor));
}

#[inline]
pub(super) fn fire_timers(engine: &mut AnyEngine) {
    if engine.shared.whole.durable.schedule.has_fields() {
        engine.fire_durable_timers();
    }
}

/// Runs the handler of an event. The durable timer that has brought the event is removed together with the handler's writes, and
/// stays if the handler fails.
pub(super) fn run_event(
    engine: &mut AnyEngine,
    ctx: &AnyContext,
    event: AnyEvent,
    timer: Option<&DueTimer>,
) -> thread::Result<Result<()>> {
    let state = engine.state.as_deref_mut().expect("a running node has a state");

    let mut event = Some(event);
    let mut handler = |state: &mut dyn AnyNode| {
        if let Some(timer) = timer {
            timer.remove(&ctx.whole().durable, state.any_state());
        }
        state.event(ctx, event.take().expect("a handler runs once"))
    };

    let is_atomic = engine.messages.is_atomic;
    let outcome = if is_atomic {
        atomic::run(ctx, state, Access::Write, &mut handler)
    } else {
        catch_unwind(AssertUnwindSafe(|| handler(state)))
    };

    // A transaction has undone the removal already.
    if let Some(timer) = timer.filter(|_| !matches!(outcome, Ok(Ok(()))))
        && (is_atomic || timer.put_back(&ctx.whole().durable, state.any_state()))
    {
        timer.postpone(&ctx.whole().durable, ctx.runtime(), state.any_state());
    }
    outcome
}

/// Whether each poll of a task is a transaction.
#[inline]
pub(super) fn has_transactions(engine: &AnyEngine) -> bool {
    engine.runtime().transactions.are_enabled.get()
}

/// Marks the reliable messages whose acknowledgement is overdue, so that [`send_batches`] repeats them.
#[inline]
pub(super) fn time_out_batches(engine: &AnyEngine) {
    engine.runtime().time_out_batches();
}

#[inline]
pub(super) fn send_batches(engine: &AnyEngine) {
    engine.runtime().send_batches();
}

#[inline(always)]
pub(super) fn end_step(engine: &mut AnyEngine, Step { watch, .. }: &Step) {
    if engine.persistence.has_fields || !watch.is_empty() || engine.has_refused_write() {
        engine.save_or_stop(watch);
    }
    engine.runtime().settle_refusal();

    if engine.runtime().store.refused_writes.last.take().is_some() {
        engine.runtime().notify(Notice::NewerData);
    }
}

/// Saves what a test has changed in a durable field since the last step.
#[inline]
pub(super) fn before_output(engine: &mut AnyEngine) {
    if engine.persistence.has_fields {
        engine.step(|_| {});
    }
}

// Between steps.

/// Returns when a reliable message has to be repeated.
#[inline]
pub(super) fn resend_deadline(engine: &AnyEngine) -> Option<Duration> {
    engine.runtime().links.deadline(engine.runtime().now())
}

/// Returns when the durable timers need a step.
#[inline]
pub(super) fn timer_deadline(engine: &AnyEngine) -> Option<Duration> {
    let schedule = &engine.shared.whole.durable.schedule;
    if schedule.has_fields() { schedule.deadline(engine.runtime()) } else { None }
}

// The start and the end of a node.

/// Fails unless this node can run on the stored data.
pub(super) fn check_data(engine: &AnyEngine) -> Result<MigrationPlan> {
    let runtime = engine.runtime();

    if let Some(owner) = &engine.persistence.owner {
        owner.check(&runtime.identity().id)?;
    }
    hosting::wrapper::refuse_replicated_data(engine, engine.messages)?;
    runtime.restore_links()?;

    MigrationPlan::plan(&runtime.store, engine.messages)
}

/// Migrates older data, runs `#[init]`, loads the durable fields, and starts the recurring timers.
pub(super) fn start(
    shared: &Shared,
    ctx: &AnyContext,
    node: UnstartedNode,
    migration_plan: MigrationPlan,
) -> BoxFuture<Result<Box<dyn AnyNode>>> {
    let (messages, runtime, whole) = (node.messages, Rc::clone(&shared.runtime), Rc::clone(&shared.whole));
    let begun = FoundFields::read(&runtime, messages).and_then(|found| {
        let new_version = migration_plan.new_version().max(resume_unfinished_start(&runtime.store)?);
        let is_held = new_version.is_some() || found.may_be_refused(messages, &runtime.store);

        runtime.store.raises_version.set(new_version.is_some());
        migration_plan.run(&runtime.store)?;
        if is_held {
            runtime.held_start.begin(&runtime.store, new_version);
        }
        Ok((found, new_version, part::init(ctx, node)))
    });

    Box::pin(async move {
        let (found, new_version, state) = begun?;
        let Started { mut state, fields } = state.await?;
        if let Some(fields) = fields {
            whole.durable.add(fields, None);
        }

        found.settle(messages, new_version, &whole.durable, &runtime)?;
        complete_indexes(&whole.durable, &runtime, state.any_state()).await?;
        whole.timers.start(state.timers())?;
        release_start(&whole.durable, &runtime, state.any_state())?;
        Ok(state)
    })
}

/// Called after a successful start.
pub(super) fn end_start(engine: &mut AnyEngine) {
    if let Some(state) = engine.state.as_ref().filter(|_| engine.messages.is_atomic) {
        engine.shared.whole.kept_parts.replace(KeptParts::of(state.parts()));
    }
}

/// Discards the records and messages of a failed start. The node's fields have been dropped, and its messages may depend on
/// changes to those fields.
pub(super) fn abandon_start(engine: &mut AnyEngine, error: &Error) {
    engine.discard_step(error);
}

/// Unregisters the durable fields if the node was still starting, since its parts were then dropped together with its tasks.
/// Called after the node's tasks have ended.
pub(super) fn stop(engine: &AnyEngine) {
    if engine.state.is_none() {
        engine.shared.whole.durable.clear();
    }
}

pub(super) fn release(engine: &AnyEngine) {
    engine.shared.whole.kept_parts.take();
}
