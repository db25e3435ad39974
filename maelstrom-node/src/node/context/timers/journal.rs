//! The undo log of the timer changes in the open transaction of an atomic node.

use std::{
    cell::{Cell, RefCell},
    panic::{AssertUnwindSafe, catch_unwind},
};

use super::{Immediate, Key, Pending, Timers};

#[derive(Default)]
pub(super) struct Journal {
    /// The id of the transaction's first timer, or `None` without a transaction.
    first_id: Cell<Option<u64>>,
    changes: RefCell<Vec<Change>>,
}

pub(super) enum Change {
    Set(Key),
    Cancelled(Key, Pending),
    Reset { from: Key, to: Key },
}

impl Journal {
    #[inline]
    pub(super) fn note(&self, change: Change) {
        if self.first_id.get().is_some() {
            self.changes.borrow_mut().push(change);
        }
    }

    /// Whether a transaction is open, and the timer with this key was set before it began.
    pub(super) fn began_after(&self, (_, id): Key) -> bool {
        self.first_id.get().is_some_and(|first_id| id < first_id)
    }
}

impl Timers {
    pub(crate) fn begin(&self) {
        self.journal.first_id.set(Some(self.next_id()));
    }

    /// Returns the callback timers that the open transaction has set since the last call of this function. The timers stay
    /// pending.
    #[inline]
    pub(crate) fn take_callbacks(&self) -> Vec<Immediate> {
        if !self.has_immediate() {
            return Vec::new();
        }

        let is_own = |timer: &mut Immediate| timer.is_callback && !self.journal.began_after(timer.key);
        self.immediate.borrow_mut().extract_if(.., is_own).collect()
    }

    #[inline]
    pub(crate) fn commit(&self) {
        self.journal.first_id.set(None);

        if !self.journal.changes.borrow().is_empty() {
            self.drop_events(self.journal.changes.take());
        }
    }

    pub(crate) fn undo(&self) {
        // An event may change timers when it is dropped, which is then undone too.
        let last = || self.journal.changes.borrow_mut().pop();

        while let Some(change) = last() {
            let (key, restored) = match change {
                Change::Set(key) => {
                    self.drop_events(self.remove(key));
                    continue;
                }
                Change::Cancelled(key, pending) => (key, Some(pending)),
                Change::Reset { from, to } => (from, self.remove(to)),
            };
            self.pending.borrow_mut().extend(restored.map(|pending| (key, pending)));
        }
        self.journal.first_id.set(None);
    }

    fn drop_events<T>(&self, events: T) {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(events))) {
            self.runtime.report_panic("dropping the event of a timer", panic);
        }
    }
}
