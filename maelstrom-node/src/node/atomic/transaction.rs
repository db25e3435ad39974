//! A transaction: one run of an atomic node's code, up to its end or its next `.await`.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    thread,
};

use super::{NodeAccess, Ticket, ticket::Issuer};
use crate::{
    base::error::{Error, Result},
    node::{
        any_node::AnyNode,
        context::{AnyContext, Shared, WholeNode},
        durable::{SAVING, Watch, refuse_unlisted},
    },
    shared_state::{Runtime, keys::HeldReply, output::Failure},
};

/// The maximum length of a chain of callbacks. Only an endless loop should reach it.
pub(crate) const MAX_ROUNDS_OF_CALLBACKS: usize = 100_000;

/// How code has ended: with a value, an error or a panic.
pub(super) type Outcome<T = ()> = thread::Result<Result<T>>;

/// What the code in a transaction may do.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Access {
    /// The code may only reply.
    Read {
        expects_reply: bool,
    },
    Write,
    /// The code may write, and may keep local variables beyond the transaction.
    Async,
}

pub(super) struct Transaction<'e> {
    shared: &'e Rc<Shared>,
    whole: &'e WholeNode,
    access: Access,
    before: Mark,
    /// The number of the first record that the fields have written, once they are being saved.
    first_saved: Option<u64>,
    watch: Watch,
    issuer: Issuer,
}

pub(super) struct Committed {
    /// The number of requests that the transaction has sent and that are not read-only.
    pub(super) sent_writes: usize,
    pub(super) has_other_effect: bool,
}

/// Counters of a node's output and effects at one point in time.
#[derive(Clone, Copy, PartialEq)]
struct Mark {
    lines: usize,
    delayed_lines: usize,
    next_record: u64,
    noted_effects: u64,
    has_ticket: bool,
}

/// Runs a synchronous handler of an atomic node. The caller answers its error or panic.
pub(crate) fn run(
    ctx: &AnyContext,
    node: &mut dyn AnyNode,
    access: Access,
    handler: &mut dyn FnMut(&mut dyn AnyNode) -> Result<()>,
) -> Outcome {
    let shared = ctx.whole().root.upgrade().expect("an engine runs the handler");
    let runtime = ctx.runtime();
    let transaction = Transaction::begin(&shared, node, access);
    let unbegun = runtime.tasks.unbegun.borrow().len();

    let outcome = catch_unwind(AssertUnwindSafe(|| {
        let _access = NodeAccess::begin();
        handler(node)
    }));

    // An `async` handler has only been queued. If that counted, each new waiter would test all others.
    if access == Access::Write && runtime.tasks.unbegun.borrow().len() == unbegun {
        runtime.note_access();
    }
    transaction.end(node, outcome).map(|result| result.map(drop))
}

impl<'e> Transaction<'e> {
    pub(super) fn begin(shared: &'e Rc<Shared>, node: &mut dyn AnyNode, access: Access) -> Self {
        let Shared { runtime, whole, .. } = &**shared;

        // The changes of `#[loaded]`, `#[shutdown]` or a test must not be undone with this handler.
        let first_record = runtime.transactions.step_size.first_record.get();
        or_stop(runtime, || whole.durable.save(&runtime.store, Some(node.any_state()), first_record));

        runtime.transactions.is_open.set(true);
        runtime.transactions.failure.take();
        runtime.transactions.sent_reads.set(0);
        runtime.transactions.sent_writes.set(0);
        runtime.waiters.has_timed_out.set(false);
        runtime.store.begin();
        whole.timers.begin();

        let (watch, issuer) = (Watch::begin(), Issuer::begin());
        Self { shared, whole, access, before: Mark::of(runtime), first_saved: None, watch, issuer }
    }

    /// Ends the transaction after its handler has returned. In this order, it runs the callbacks, saves or rolls back the
    /// changes, updates the idempotency keys, and attends to the handlers that wait for a condition.
    pub(super) fn end(mut self, node: &mut dyn AnyNode, outcome: Outcome) -> Outcome<Committed> {
        let runtime = &self.shared.runtime;

        // Callbacks and saving belong to the handler, and can still fail it.
        let outcome = outcome.and_then(|result| {
            catch_unwind(AssertUnwindSafe(|| {
                result?;
                self.run_callbacks(node)?;
                self.save(node)?;
                self.check()
            }))
        });

        let failure = replacement_for_replies(&outcome);

        // The macro does not see an effect through a cell or a callback in `&self`. Each error is stored, so that no copy has one later.
        if runtime.keys.is_reading.get() && (failure.is_some() || self.has_tried_effect()) {
            runtime.keys.is_reading.set(false);
        }

        match &failure {
            None => self.commit(),
            Some(error) => self.undo(node, error),
        }
        let sent_writes = runtime.transactions.sent_writes.get();
        let has_other_effect = self.has_done_more_than_call();
        let has_changed = failure.is_none() && (has_other_effect || sent_writes > 0);
        let has_stored = runtime.store.next_record() > self.before.next_record;
        runtime.transactions.is_open.set(false);
        drop(self.issuer);

        // Keys are written only now, so they store the reply that is really sent, and never have to be undone.
        let has_replied = runtime.send_held_replies(failure.as_ref(), has_changed);
        let has_effect = has_changed || has_replied;
        for action in runtime.transactions.actions.take() {
            action(runtime, failure.as_ref().map_or(Ok(has_effect), Err));
        }

        // Waiters come last, and so see only what is committed. The engine tests them before the step ends.
        self.whole.durable.note_written_entries(runtime);
        if has_stored {
            runtime.waiters.note_change();
        }

        let committed = Committed { sent_writes, has_other_effect: has_other_effect || has_replied };
        outcome.map(|result| result.map(|()| committed))
    }

    fn run_callbacks(&self, node: &mut dyn AnyNode) -> Result<()> {
        let runtime = &self.shared.runtime;

        for _ in 0..=MAX_ROUNDS_OF_CALLBACKS {
            let callbacks = self.whole.timers.take_callbacks();
            if callbacks.is_empty() {
                return Ok(());
            }

            let ctx = AnyContext::new(self.shared, runtime.identity().id.clone(), None);
            let _access = NodeAccess::begin();
            runtime.note_access();

            for event in callbacks.into_iter().filter_map(|callback| self.whole.timers.pop(callback.key)) {
                // An event holds no message, so a full backlog must not refuse it.
                let line = runtime.input.line.take();
                let outcome = catch_unwind(AssertUnwindSafe(|| node.event(&ctx, event)));
                runtime.input.line.set(line);

                outcome.map_err(|panic| runtime.report_panic("running a callback", panic))??;
            }
        }

        let text = format!(
            "they have called each other {MAX_ROUNDS_OF_CALLBACKS} times in a row: end that loop, or let it use a timer"
        );
        Err(report(runtime, "running callbacks", &text))
    }

    fn save(&mut self, node: &mut dyn AnyNode) -> Result<()> {
        let runtime = &self.shared.runtime;
        let unstorable = |error: Error| report(runtime, SAVING, error.text());

        self.whole.kept_parts.borrow().refuse_replaced().map_err(unstorable)?;
        self.first_saved = Some(runtime.store.next_record());
        self.whole
            .durable
            .save(&runtime.store, Some(node.any_state()), self.before.next_record)
            .map_err(unstorable)?;

        if !self.watch.is_empty() {
            let may_be_in_task = self.access == Access::Async || Ticket::is_issued();
            refuse_unlisted(runtime, &self.watch.take(), may_be_in_task).map_err(unstorable)?;
        }
        if runtime.store.next_record() > self.before.next_record {
            runtime.check_step_size().map_err(unstorable)?;
        }
        Ok(())
    }

    /// Fails if a bug was reported during the transaction, or if a read-only handler has stored or sent something besides its
    /// reply.
    fn check(&self) -> Result<()> {
        let runtime = &self.shared.runtime;

        if let Access::Read { expects_reply } = self.access {
            let expected = Mark { lines: self.before.lines + usize::from(expects_reply), ..self.before };

            if Mark::of(runtime) != expected || !runtime.transactions.held_replies.borrow().is_empty() {
                let text = "in an `atomic` node, a handler with `&self` and no context must not store or send \
                            anything: take `&mut self`";
                return Err(report(runtime, "handling a read", text));
            }
        }
        runtime.transactions.failure.take().map_or(Ok(()), Err)
    }

    fn has_tried_effect(&self) -> bool {
        let runtime = &self.shared.runtime;
        Mark::of(runtime) != self.before
            || runtime.transactions.held_replies.borrow().iter().any(HeldReply::is_deferred)
    }

    fn has_done_more_than_call(&self) -> bool {
        let runtime = &self.shared.runtime;
        let (before, now) = (self.before, Mark::of(runtime));
        let requests = runtime.transactions.sent_reads.get() + runtime.transactions.sent_writes.get();

        now.messages() != before.messages() + requests
            || Mark { lines: before.lines, delayed_lines: before.delayed_lines, ..now } != before
    }

    fn commit(&self) {
        self.shared.runtime.store.commit();
        self.whole.timers.commit();
    }

    #[cold]
    fn undo(&self, node: &mut dyn AnyNode, error: &Error) {
        let runtime = &self.shared.runtime;

        // Timers go first, since their events may send or store when they are dropped.
        self.whole.timers.undo();
        Ticket::mark_undone();

        let mut parts = self.whole.kept_parts.borrow_mut();
        if parts.has_replaced() {
            parts.restore(node.parts());
        }

        let saved = self.first_saved.map(|first| runtime.store.records_from(first).to_vec());
        runtime.store.undo();
        or_stop(runtime, || {
            self.whole.durable.revert(&runtime.store, node.any_state(), &saved.unwrap_or_default())
        });

        if let Some(delayed) = runtime.startup.delayed() {
            delayed.borrow_mut().split_off(self.before.delayed_lines);
        }
        runtime.withdraw_messages(self.before.lines, error);
    }
}

impl Mark {
    #[inline]
    fn of(runtime: &Runtime) -> Self {
        Self {
            lines: runtime.output.borrow().lines.len(),
            delayed_lines: runtime.startup.delayed().map_or(0, |delayed| delayed.borrow().lines.len()),
            next_record: runtime.store.next_record(),
            noted_effects: runtime.keys.noted_effects.get(),
            has_ticket: Ticket::is_issued(),
        }
    }

    fn messages(self) -> usize {
        self.lines + self.delayed_lines
    }
}

/// Returns what the replies of a failed transaction become. The error is indefinite, since a deferred reply answers another request,
/// which may have taken effect.
fn replacement_for_replies(outcome: &Outcome) -> Option<Error> {
    match outcome {
        Ok(Ok(())) => None,
        Ok(Err(error)) => Some(Error::crash(format_args!("a handler was undone: {}", error.text()))),
        Err(_) => Some(Error::crash("a handler was undone, because it has panicked")),
    }
}

#[cold]
fn report(runtime: &Runtime, doing: &str, text: &str) -> Error {
    runtime.report(Failure::new(doing, text))
}

/// Runs `work`, which must make the fields and the storage equal. If it fails, the node stops at the end of
/// the step. Returns whether it has succeeded.
pub(crate) fn or_stop(runtime: &Runtime, work: impl FnOnce() -> Result<()>) -> bool {
    let outcome = catch_unwind(AssertUnwindSafe(work));
    let Err(error) = outcome.unwrap_or_else(|panic| Err(runtime.report_panic(SAVING, panic))) else {
        return true;
    };

    let fatal = &runtime.transactions.fatal;
    fatal.set(fatal.take().or(Some(error)));
    false
}
