//! Makes handlers yield as tokio tasks do, although the node's own executor polls them.

use std::{
    future::poll_fn,
    mem,
    pin::{Pin, pin},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Wake, Waker},
};

use tokio::task::{
    LocalSet,
    coop::{poll_proceed, unconstrained},
    yield_now,
};

type LocalFuture = Pin<Box<dyn Future<Output = ()>>>;

/// The waker that a handler sees.
struct HandlerWaker(Mutex<State>);

enum State {
    Woken,
    Running,
    /// With the executor's waker.
    Waiting(Waker),
}

/// Gives each poll of a handler tokio's cooperative budget, and lets tasks run whenever it yields.
pub(crate) fn like_a_task(mut handler: LocalFuture) -> LocalFuture {
    let handler_waker = Arc::new(HandlerWaker(Mutex::new(State::Woken)));
    let waker = Waker::from(Arc::clone(&handler_waker));

    Box::pin(poll_fn(move |executor| {
        let mut own = Context::from_waker(&waker);

        // The engine polls a new handler twice in a row, which would undo its first yield.
        if handler_waker.take() {
            if poll_with_budget(&mut handler, &mut own).is_ready() {
                return Poll::Ready(());
            }

            // One that has woken itself goes to the back of tokio's queue.
            if handler_waker.take() {
                let _ = pin!(yield_now()).poll(&mut own);
            }
        }

        handler_waker.forward_to(executor.waker());
        Poll::Pending
    }))
}

impl HandlerWaker {
    /// Returns whether the handler was woken since the last call.
    fn take(&self) -> bool {
        matches!(mem::replace(&mut *self.state(), State::Running), State::Woken)
    }

    fn forward_to(&self, executor: &Waker) {
        match &mut *self.state() {
            State::Woken => executor.wake_by_ref(),
            state => *state = State::Waiting(executor.clone()),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Wake for HandlerWaker {
    fn wake(self: Arc<Self>) {
        let earlier = mem::replace(&mut *self.state(), State::Woken);

        if let State::Waiting(executor) = earlier {
            executor.wake();
        }
    }
}

fn poll_with_budget(handler: &mut LocalFuture, cx: &mut Context<'_>) -> Poll<()> {
    let budgeted = poll_fn(|cx| {
        fill_budget();
        handler.as_mut().poll(cx)
    });

    // This puts the thread's earlier budget back afterwards.
    pin!(unconstrained(budgeted)).poll(cx)
}

/// Tokio gives a budget only to its own tasks. But the guard of `poll_proceed` restores the budget that it was taken from,
/// wherever it is dropped, so a short-lived task fetches one.
fn fill_budget() {
    let mut unwoken = Context::from_waker(Waker::noop());
    let tasks = LocalSet::new();
    let guard = tasks.spawn_local(poll_fn(poll_proceed));

    let _ = pin!(tasks).poll(&mut unwoken);
    drop(pin!(guard).poll(&mut unwoken));
}
