//! Saves the durable fields at the end of each step. If that fails, the step's output is discarded.
//!
//! A step whose fields can't be stored is not undone, since tasks and plain fields may rely on it. Instead the node stops, as if it
//! had been killed just before that step.
//! An [atomic](crate::node::atomic) node saves or undoes each handler by itself, so only its start and its end can fail here.

use std::{
    num::NonZeroUsize,
    panic::{AssertUnwindSafe, catch_unwind},
};

use crate::{
    base::error::{Error, Result},
    engine::{Failure, any_engine::AnyEngine, hosting, probes},
    node::durable::{Noted, SAVING, Watch, refuse_unlisted},
};

/// The size of the output at the last point at which the durable fields matched the storage.
#[derive(Clone, Copy, Default)]
pub(super) struct Checkpoint {
    lines: usize,
    next_record: u64,
}

impl AnyEngine {
    /// Limits the records of one step of an atomic node to `bytes`, measured as text. A handler that would exceed the limit is
    /// undone.
    ///
    /// The node's start is not limited. The runtime's own records may come on top: above all one stored error, of up to 1 MiB.
    pub fn limit_step_bytes(&mut self, bytes: usize) {
        let transactions = &self.runtime().transactions;
        transactions.step_size.limit.set(transactions.are_enabled.get().then_some(bytes));
    }

    /// Makes the node's start return control to the driver each time that it has decoded this many entries of a durable map.
    pub fn load_in_slices(&mut self, entries: NonZeroUsize) {
        self.shared.whole.durable.entries_per_step.set(Some(entries));
    }

    #[inline]
    pub(super) fn move_checkpoint(&mut self) {
        let runtime = &self.shared.runtime;
        let lines = runtime.output.borrow().lines.len();

        self.persistence.checkpoint = Checkpoint { lines, next_record: runtime.store.next_record() };
        self.persistence.message_to_hold = None;
        runtime.transactions.step_size.begin_step(runtime.store.next_record());
    }

    // Out of line, so that the check before it is inlined into each step.
    #[inline(never)]
    pub(super) fn save_or_stop(&mut self, watch: &Watch) {
        if self.runtime().store.has_discarded() {
            return;
        }

        let error = match catch_unwind(AssertUnwindSafe(|| self.save(watch))) {
            // The step of a node that runs tokio has smaller steps within it.
            Ok(Ok(())) => return self.move_checkpoint(),
            Ok(Err(error)) => self.runtime().report(Failure::new(SAVING, error.text())),
            Err(panic) => self.runtime().report_panic(SAVING, panic),
        };

        self.stop(Err(error.clone()));
        self.discard_step(&error);
        self.hold_stopping_message();
    }

    fn save(&mut self, watch: &Watch) -> Result<()> {
        let runtime = &self.shared.runtime;
        runtime.transactions.fatal.take().map_or(Ok(()), Err)?;

        let state = self.state.as_mut().map(|node| node.any_state());
        self.shared.whole.durable.save(&runtime.store, state, self.persistence.checkpoint.next_record)?;

        if self.shared.whole.durable.schedule.has_fields()
            && let Some(node) = &mut self.state
        {
            self.shared.whole.durable.update_schedule(
                runtime,
                node.any_state(),
                self.persistence.checkpoint.next_record,
            );
        }
        self.shared.whole.durable.note_written_entries(runtime);

        probes::fields_written(self, self.persistence.checkpoint.next_record);

        if !watch.is_empty() {
            self.check_unlisted(&watch.take())?;
        }

        probes::step_saved(self, self.persistence.checkpoint.next_record);
        hosting::after_saving(self);
        Ok(())
    }

    /// Fails if the node keeps one of the `noted` durable values outside of the fields that it lists as durable. If a task or a
    /// test may have the value, that is only logged.
    #[cold]
    fn check_unlisted(&self, noted: &[Noted]) -> Result<()> {
        let runtime = &self.shared.runtime;
        let has_tasks = !self.executor.tasks.is_empty() || !runtime.tasks.spawned.borrow().is_empty();

        refuse_unlisted(runtime, noted, has_tasks || self.probes.was_lent)
    }

    /// Drops the records and messages of the last step of a node that has stopped. Its replies become `error`.
    #[cold]
    pub(super) fn discard_step(&mut self, error: &Error) {
        let checkpoint = self.persistence.checkpoint;
        let runtime = self.runtime();

        // These messages would leave later.
        runtime.send_batches();
        runtime.finish_startup();

        // A held start is dropped as a whole.
        let kept = (!runtime.held_start.is_held()).then_some(checkpoint);
        runtime.held_start.end();

        runtime.withdraw_messages(kept.map_or(0, |kept| kept.lines), error);
        runtime.store.discard_from(kept.map(|kept| kept.next_record));
    }
}
