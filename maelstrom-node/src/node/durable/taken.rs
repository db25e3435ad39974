//! The durable values that a conversion has outside of the listed fields when its hook returns.
//!
//! The step that ends a start stores the new version, so the conversion never runs again, and a crash loses whatever is only in memory. These
//! values are listed before any task can change or consume them. **The start fails unless all of them are stored or dropped within that step,
//! and each task that has consumed one has succeeded without spawning another.**

use std::{
    cell::{Cell, RefCell},
    future::poll_fn,
    pin::Pin,
    task::Poll,
};

use super::tag::Noted;
use crate::base::error::{Error, Result};

/// It is empty except in the step that ends a conversion.
#[derive(Default)]
pub(crate) struct TakenValues {
    values: RefCell<Vec<Noted>>,
    /// A value that is gone can't name its type any more.
    complaints: RefCell<Vec<String>>,
    /// The tasks that have consumed a value, and are waiting, have failed, or may have passed its data on.
    unfinished_tasks: Cell<usize>,
    spawned_tasks: Cell<u64>,
    /// The number of values that were gone when the current transaction began.
    gone_before_transaction: Cell<usize>,
    /// Whether an undone transaction may have stored a value.
    is_undone: Cell<bool>,
}

impl TakenValues {
    /// Takes the values that the start has noted, and returns the harmless ones: unchanged clones of fields that still have data.
    pub(crate) fn list(&self, mut noted: Vec<Noted>, emptied_fields: &[Noted]) -> Vec<Noted> {
        noted.retain(Noted::exists);

        let (clones, taken): (Vec<_>, _) = noted.into_iter().partition(|noted| {
            noted.is_unchanged_clone() && !emptied_fields.iter().any(|field| noted.comes_from(field))
        });

        self.complaints.replace(taken.iter().filter_map(Noted::complaint).collect());
        self.values.replace(taken);
        clones
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.values.borrow().is_empty()
    }

    pub(crate) fn note_spawn(&self) {
        self.spawned_tasks.set(self.spawned_tasks.get() + 1);
    }

    /// Runs a task, and notes whether it consumes a value.
    pub(crate) async fn watch_task<T>(
        &self,
        mut task: Pin<&mut dyn Future<Output = Result<T>>>,
    ) -> Result<T> {
        let (mut has_consumed, mut has_spawned) = (false, false);

        poll_fn(|cx| {
            if self.is_empty() {
                return task.as_mut().poll(cx);
            }

            // Before the poll, so that a task that panics stays unfinished.
            self.unfinished_tasks.set(self.unfinished_tasks.get() + usize::from(!has_consumed));

            let (gone_before, spawned_before) = (self.count_gone(), self.spawned_tasks.get());
            let poll = task.as_mut().poll(cx);
            has_consumed |= self.count_gone() > gone_before;
            has_spawned |= self.spawned_tasks.get() > spawned_before;

            if !has_consumed || matches!(poll, Poll::Ready(Ok(_))) && !has_spawned {
                self.unfinished_tasks.set(self.unfinished_tasks.get() - 1);
            }
            poll
        })
        .await
    }

    #[inline]
    pub(crate) fn begin_transaction(&self) {
        self.gone_before_transaction.set(self.count_gone());
    }

    pub(super) fn note_undo(&self) {
        if self.count_gone() > self.gone_before_transaction.get() {
            self.is_undone.set(true);
        }
    }

    /// Fails if a crash after this step could lose one of the values. The fields have been saved.
    #[cold]
    pub(crate) fn refuse_unstored(&self) -> Result<()> {
        let (values, complaints) = (self.values.take(), self.complaints.take());

        let is_unfinished = self.unfinished_tasks.get() > 0 || self.is_undone.get();
        let first_consumed = complaints.into_iter().next().filter(|_| is_unfinished);

        let Some(complaint) = values.iter().find_map(Noted::complaint).or(first_consumed) else {
            return Ok(());
        };
        Err(Error::crash(format_args!(
            "{complaint}. Convert all data before `#[loaded]` returns, and never in a task"
        )))
    }

    fn count_gone(&self) -> usize {
        self.values.borrow().iter().filter(|value| !value.exists()).count()
    }
}
