//! A thread-local that holds the clock of the node whose future is being polled. It is needed because the
//! functions of openraft's runtime take no `self`.

use std::{
    cell::RefCell,
    future::poll_fn,
    panic::{AssertUnwindSafe, resume_unwind},
    pin::{Pin, pin},
    rc::Rc,
    sync::Arc,
    task::{Context, Poll, Waker},
    time::Duration,
};

use maelstrom::{
    Error,
    driver_api::wrapper,
    engine::EngineOptions,
    future::{FutureExt, LocalBoxFuture},
    testing::Participant,
};
use tracing::{Dispatch, dispatcher};

use super::{Clock, Signal};

thread_local! {
    static CURRENT: RefCell<Option<Rc<Clock>>> = const { RefCell::new(None) };
}

/// A future that is polled and dropped with its node as the current one.
struct Within<T> {
    clock: Rc<Clock>,
    work: Option<LocalBoxFuture<'static, T>>,
}

/// A guard that makes the previous node current again when it is dropped.
pub(crate) struct Entered(Option<Rc<Clock>>);

pub(super) fn current() -> Rc<Clock> {
    CURRENT.with_borrow(Clone::clone).expect("openraft runs within a node")
}

/// Wraps a future so that its node is the current one whenever it is polled or dropped, which lets it use openraft.
pub(crate) fn within<T>(
    clock: &Rc<Clock>,
    work: LocalBoxFuture<'static, T>,
) -> impl Future<Output = T> + use<T> {
    Within { clock: Rc::clone(clock), work: Some(work) }
}

/// Starts a task that may use openraft. Its panic stops the node, since a member that lacks a task could stall its cluster.
pub(crate) fn spawn(clock: &Rc<Clock>, work: LocalBoxFuture<'static, ()>) {
    let work = within(clock, work);

    clock.node.spawn(async move |_, node| {
        if let Err(panic) = AssertUnwindSafe(work).catch_unwind().await {
            wrapper::halt(&node, Err(Error::crash("a task of this member has panicked")));
            resume_unwind(panic);
        }
        Ok(())
    });
}

/// Hides the `tracing` events of a future. Those of openraft would flood a node's log, and have the system's time in them.
pub(crate) fn quietly<'w, T: 'w>(mut work: LocalBoxFuture<'w, T>) -> LocalBoxFuture<'w, T> {
    Box::pin(poll_fn(move |cx| dispatcher::with_default(&Dispatch::none(), || work.poll_unpin(cx))))
}

/// Runs a future beside the tasks of a new node. Only openraft's own test suites ask for that.
pub(super) fn run_in_virtual_time<T>(work: impl Future<Output = T>) -> T {
    let (mut engine, node) = Participant::start(&"n0".into(), &[], EngineOptions::new(0));
    let _entered = Entered::new(&Rc::new(Clock::new(Rc::new(node))));
    let mut work = pin!(work);
    let mut now = Duration::ZERO;

    let woken = Arc::new(Signal::default());
    let waker = Waker::from(Arc::clone(&woken));

    loop {
        if let Poll::Ready(value) = work.as_mut().poll(&mut Context::from_waker(&waker)) {
            return value;
        }

        engine.advance(now);
        while woken.wait().now_or_never().is_none() {
            now = engine.deadline().expect("the future waits for a task or a time");
            engine.advance(now);
        }
    }
}

impl<T> Future for Within<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let _entered = Entered::new(&self.clock);
        self.work.as_mut().expect("it has not been dropped").poll_unpin(cx)
    }
}

impl<T> Drop for Within<T> {
    fn drop(&mut self) {
        let _entered = Entered::new(&self.clock);
        self.work = None;
    }
}

impl Entered {
    pub(crate) fn new(clock: &Rc<Clock>) -> Self {
        Self(CURRENT.replace(Some(Rc::clone(clock))))
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
