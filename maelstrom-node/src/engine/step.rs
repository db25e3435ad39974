//! The frame of each step: afterwards the durable fields are saved, or the step has not happened.
//!
//! A step whose fields can't be stored is not undone, since tasks and plain fields may rely on it. Instead the node stops, as if it
//! had been killed just before that step.

use std::{
    num::NonZeroUsize,
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::{
    Failure,
    any_engine::{AnyEngine, Phase},
};
use crate::{
    durable::{Noted, Watch},
    error::{Error, Result},
    wire::RawMessage,
};

const SAVING: &str = "storing the durable fields";

/// How much output there was when the durable fields were last equal to the storage.
#[derive(Clone, Copy, Default)]
pub(super) struct Checkpoint {
    lines: usize,
    next_record: u64,
}

impl AnyEngine {
    /// Lets the start return to the host each time that it has decoded this many entries of a durable map.
    pub fn load_in_slices(&mut self, entries: NonZeroUsize) {
        self.runtime().durable.entries_per_step.set(Some(entries));
    }

    /// Runs code of the node. All such code runs within this call.
    #[inline]
    pub(super) fn step(&mut self, work: impl FnOnce(&mut Self)) {
        let watch = Watch::begin();
        self.move_checkpoint();

        work(self);

        if let Some(checkpoint) = self.checkpoint {
            self.save_or_stop(checkpoint);
        }
        if !watch.is_empty() {
            self.warn_of_unlisted(&watch.take());
        }
    }

    #[inline]
    fn move_checkpoint(&mut self) {
        if let Some(checkpoint) = &mut self.checkpoint {
            let runtime = &self.shared.runtime;

            checkpoint.lines = runtime.output.borrow().lines.len();
            checkpoint.next_record = runtime.store.next_record();
        }
    }

    // Out of line, so that the check before it is inlined into each step.
    #[inline(never)]
    fn save_or_stop(&mut self, checkpoint: Checkpoint) {
        let Err(error) = self.save(checkpoint) else {
            // The step of a node that runs tokio has smaller steps within it.
            return self.move_checkpoint();
        };

        self.phase = Phase::Stopped;
        self.stop(Err(error.clone()));
        self.discard_step(&error);
    }

    fn save(&mut self, checkpoint: Checkpoint) -> Result<()> {
        let runtime = &*self.shared.runtime;
        let state = self.state.as_mut().map(|node| node.any_state());

        match catch_unwind(AssertUnwindSafe(|| runtime.durable.save(runtime, state, checkpoint.next_record)))
        {
            Ok(Ok(())) => Ok(()),
            Ok(Err(error)) => Err(runtime.report(Failure {
                doing: SAVING.to_owned(),
                text: error.text().to_owned(),
                panic: None,
            })),
            Err(panic) => Err(runtime.report_panic(SAVING, panic)),
        }
    }

    /// Drops the records and messages of the last step of a node with durable fields, which has stopped. Its replies become `error`.
    #[cold]
    pub(super) fn discard_step(&mut self, error: &Error) {
        let Some(checkpoint) = self.checkpoint.take() else { return };
        let runtime = self.runtime();
        runtime.durable.clear();

        // These messages would leave later.
        runtime.send_batches();
        runtime.finish_startup();
        let discarded = runtime.output.borrow_mut().split_off(checkpoint.lines);

        for ((dest, text), line) in discarded.messages().zip(&discarded.lines) {
            let mut message = RawMessage::empty();

            if message.read(text).is_ok()
                && let Some(request) = message.body.in_reply_to
            {
                let outer = runtime.handled.replace(line.handled);
                runtime.reply(&message.src, dest, request, error);
                runtime.handled.set(outer);
            }
        }

        runtime.store.discard_from(checkpoint.next_record);
    }

    #[cold]
    fn warn_of_unlisted(&self, noted: &[Noted]) {
        // After a failure, no field has adopted its new value.
        if self.outcome.is_none() {
            noted.iter().filter_map(Noted::complaint).for_each(|complaint| self.runtime().warn(complaint));
        }
    }
}
