//! The transaction state of an [atomic](crate::node::atomic) node. At most one transaction is open at a time.
//!
//! A driver that commits the records of a step together limits their size, and a transaction that would exceed the limit fails. Many
//! small ones must not add up to that, so a step that is *full* leaves its further timers, tasks and waiters to the next step.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use super::{Runtime, keys::HeldReply};
use crate::{
    base::error::{Error, Result},
    storage::text_size,
};

/// A step counts as full once its records reach its size limit divided by this number. So each transaction can use nearly all of
/// the limit.
const FULL_DIVISOR: usize = 16;

/// A callback that runs when the open transaction ends. It receives whether the transaction has had an effect, or the error for
/// which it was undone.
type Action = Box<dyn FnOnce(&Runtime, Result<bool, &Error>)>;

#[derive(Default)]
pub(crate) struct Transactions {
    pub(crate) are_enabled: Cell<bool>,
    pub(crate) is_open: Cell<bool>,
    /// The first bug that was reported in the open transaction, such as a reply that can't be serialized.
    pub(crate) failure: Cell<Option<Error>>,
    /// The number of read-only requests that the open transaction has sent. Unlike its other messages, they are no effect.
    pub(crate) sent_reads: Cell<usize>,
    /// The number of requests that the open transaction has sent and that are not read-only.
    pub(crate) sent_writes: Cell<usize>,
    /// The number of write requests of the currently polled handler or task that have reached no node. Each call keeps the
    /// counter of the handler that sent it, since another handler may await the call's result.
    pub(crate) undelivered_writes: RefCell<Option<Rc<Cell<usize>>>>,
    pub(crate) held_replies: RefCell<Vec<HeldReply>>,
    pub(crate) actions: RefCell<Vec<Action>>,
    pub(crate) step_size: StepSize,
    /// An error that stops the node, because its fields may differ from the storage outside of any transaction.
    pub(crate) fatal: Cell<Option<Error>>,
}

#[derive(Default)]
pub(crate) struct StepSize {
    pub(crate) limit: Cell<Option<usize>>,
    pub(crate) first_record: Cell<u64>,
    /// The size of the step's records before `first_uncounted`.
    counted_bytes: Cell<usize>,
    first_uncounted: Cell<u64>,
}

impl Transactions {
    /// Makes the open transaction fail, if there is one.
    pub(crate) fn fail(&self, error: &Error) {
        if self.is_open.get() {
            self.failure.set(self.failure.take().or_else(|| Some(error.clone())));
        }
    }
}

impl StepSize {
    #[inline]
    pub(crate) fn begin_step(&self, first_record: u64) {
        self.first_record.set(first_record);
        self.first_uncounted.set(first_record);
        self.counted_bytes.set(0);
    }
}

impl Runtime {
    /// Does something that can't be taken back: when the open transaction commits, or now if there is none.
    pub(crate) fn on_commit(&self, work: impl FnOnce(&Self) + 'static) {
        if !self.transactions.is_open.get() {
            return work(self);
        }

        self.transactions.actions.borrow_mut().push(Box::new(|runtime, ending| {
            if ending.is_ok() {
                work(runtime);
            }
        }));
    }

    /// Whether work that can wait should be left to the next step. No transaction may be open.
    #[inline]
    pub(crate) fn is_step_full(&self) -> bool {
        let size = &self.transactions.step_size;
        let Some(limit) = size.limit.get() else { return false };

        size.counted_bytes.set(self.step_bytes());
        size.first_uncounted.set(self.store.next_record());
        size.counted_bytes.get() > limit / FULL_DIVISOR
    }

    /// Fails if the open transaction does not fit into its step.
    pub(crate) fn check_step_size(&self) -> Result<()> {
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
