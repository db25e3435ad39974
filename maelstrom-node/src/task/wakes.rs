//! Counts how often tasks are woken, which is one of a handler's effects.
//!
//! The executor's own waker can't count that, since `FuturesUnordered` calls it only for the first task that becomes ready.

use std::{
    cell::Cell,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, Wake, Waker},
};

thread_local! {
    /// A wake from another thread is not the work of the handler that happens to run.
    static WAKES: Cell<u64> = const { Cell::new(0) };
}

/// A task whose wakes are counted. Each poll has to bring the same waker, as in `FuturesUnordered`.
pub(crate) struct Counted<F> {
    task: F,
    waker: Option<Waker>,
}

struct CountingWaker(Waker);

pub(crate) fn wakes_on_this_thread() -> u64 {
    WAKES.get()
}

impl<F> Counted<F> {
    pub(super) fn new(task: F) -> Self {
        Self { task, waker: None }
    }
}

impl<F: Future + Unpin> Future for Counted<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let Self { task, waker } = self.get_mut();
        let waker = waker.get_or_insert_with(|| Arc::new(CountingWaker(cx.waker().clone())).into());

        Pin::new(task).poll(&mut Context::from_waker(waker))
    }
}

impl Wake for CountingWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        WAKES.set(WAKES.get() + 1);
        self.0.wake_by_ref();
    }
}
