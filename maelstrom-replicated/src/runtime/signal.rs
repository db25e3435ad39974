//! [`Signal`], which wakes one task.

use std::{
    future::poll_fn,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Poll, Wake},
};

use futures_util::task::AtomicWaker;

/// A flag that wakes one task, and stays raised until the task has seen it. Any thread may raise it, as an
/// injector of the service does.
#[derive(Default)]
pub(crate) struct Signal {
    is_raised: AtomicBool,
    waker: AtomicWaker,
}

impl Signal {
    pub(crate) fn raise(&self) {
        if !self.is_raised.swap(true, Ordering::AcqRel) {
            self.waker.wake();
        }
    }

    pub(crate) fn wait(&self) -> impl Future<Output = ()> + Unpin {
        poll_fn(|cx| {
            self.waker.register(cx.waker());
            if self.is_raised.swap(false, Ordering::AcqRel) { Poll::Ready(()) } else { Poll::Pending }
        })
    }
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.raise();
    }
}
