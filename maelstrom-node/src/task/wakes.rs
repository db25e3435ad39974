//! Counts how often tasks are woken, which is one of a handler's effects.
//!
//! The executor's own waker can't count that, since `FuturesUnordered` calls it only for the first task that becomes ready.

use std::{
    cell::Cell,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
};

thread_local! {
    /// The number of wakes on this thread. It is per thread because a wake from another thread is not the
    /// work of the handler that happens to run.
    static WAKES: Cell<u64> = const { Cell::new(0) };
}

/// A task whose wakes are counted. Every poll must pass the same waker, as `FuturesUnordered` does.
pub(crate) struct Counted<F> {
    pub(crate) task: F,
    waker: Option<(Arc<CountingWaker>, Waker)>,
}

struct CountingWaker {
    inner: Waker,
    is_woken: AtomicBool,
}

pub(crate) fn wakes_on_this_thread() -> u64 {
    WAKES.get()
}

impl<F> Counted<F> {
    pub(super) fn new(task: F) -> Self {
        Self { task, waker: None }
    }

    /// Whether it was woken since its last poll, or has had none.
    pub(crate) fn is_woken(&self) -> bool {
        self.waker.as_ref().is_none_or(|(counting, _)| counting.is_woken.load(Ordering::Relaxed))
    }
}

impl<F: Future + Unpin> Future for Counted<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let Self { task, waker } = self.get_mut();
        let (counting, waker) = waker.get_or_insert_with(|| {
            let counting =
                Arc::new(CountingWaker { inner: cx.waker().clone(), is_woken: AtomicBool::new(false) });
            (Arc::clone(&counting), counting.into())
        });

        counting.is_woken.store(false, Ordering::Relaxed);
        Pin::new(task).poll(&mut Context::from_waker(waker))
    }
}

impl Wake for CountingWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        WAKES.set(WAKES.get() + 1);
        self.is_woken.store(true, Ordering::Relaxed);
        self.inner.wake_by_ref();
    }
}
