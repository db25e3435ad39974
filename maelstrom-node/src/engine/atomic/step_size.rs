//! The limit on the records of one step, for a host that has to commit them together.
//!
//! A transaction that would exceed the limit fails. Many small ones must not add up to that, so a step that is *full* leaves its
//! further timers, tasks and waiters to the next step.

use std::cell::Cell;

use crate::{
    engine::{Runtime, any_engine::AnyEngine, keys::HeldReply},
    error::{Error, Result},
    storage::text_size,
};

/// A step is full at this fraction of the limit, so each transaction has nearly all of the limit.
const FULL_DIVISOR: usize = 16;

#[derive(Default)]
pub(in crate::engine) struct StepSize {
    limit: Cell<Option<usize>>,
    pub(super) first_record: Cell<u64>,
    /// The size of the step's records before `first_uncounted`.
    counted_bytes: Cell<usize>,
    first_uncounted: Cell<u64>,
}

impl StepSize {
    #[inline]
    pub(in crate::engine) fn begin_step(&self, first_record: u64) {
        self.first_record.set(first_record);
        self.first_uncounted.set(first_record);
        self.counted_bytes.set(0);
    }
}

impl AnyEngine {
    /// Undoes each handler of an atomic node with which the records of its step would have more than this many bytes, as text.
    ///
    /// The node's start is not limited. The runtime's own records may come on top: above all one stored error, of up to 1 MiB.
    pub fn limit_step_bytes(&mut self, bytes: usize) {
        let transactions = &self.runtime().transactions;
        transactions.step_size.limit.set(transactions.are_enabled().then_some(bytes));
    }
}

impl Runtime {
    /// Whether work that can wait should be left to the next step. No transaction may be open.
    #[inline]
    pub(in crate::engine) fn is_step_full(&self) -> bool {
        let size = &self.transactions.step_size;
        let Some(limit) = size.limit.get() else { return false };

        size.counted_bytes.set(self.step_bytes());
        size.first_uncounted.set(self.store.next_record());
        size.counted_bytes.get() > limit / FULL_DIVISOR
    }

    /// Fails if the open transaction does not fit into its step.
    pub(super) fn check_step_size(&self) -> Result<()> {
        let Some(limit) = self.transactions.step_size.limit.get() else { return Ok(()) };
        let replies = self.transactions.held_replies.borrow();
        let bytes = self.step_bytes() + replies.iter().map(HeldReply::stored_bytes).sum::<usize>();

        if bytes <= limit {
            return Ok(());
        }
        Err(Error::crash(format_args!(
            "the records have {bytes} bytes, but only {limit} can be committed at once: spread the change over several \
             requests or timers"
        )))
    }

    fn step_bytes(&self) -> usize {
        let size = &self.transactions.step_size;
        // The step of a start that has failed has lost its records.
        if self.store.has_discarded() {
            return 0;
        }

        let uncounted = self.store.records_from(size.first_uncounted.get());
        size.counted_bytes.get() + uncounted.iter().map(text_size::record).sum::<usize>()
    }
}
