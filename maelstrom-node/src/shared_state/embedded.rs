//! The interface of another async runtime within a node. `engine/enter/embedded.rs` drives it.

use std::time::Duration;

use super::{Waker, output::Failure, tasks::BoxFuture, tokio_limitation::TokioLimitation};

/// An async runtime that the engine drives.
pub trait EmbeddedRuntime {
    /// Calls `work` in the runtime's context, and then polls a bounded number of tasks. Returns how many have run.
    ///
    /// # Errors
    /// The first panic of a task.
    fn turn(&mut self, work: &mut dyn FnMut()) -> Result<usize, Failure>;

    /// Returns the limitations that a simulated node has met in the last turn.
    fn take_limitations(&self) -> Vec<TokioLimitation>;

    /// Calls `work` in the runtime's context, and then drops all tasks.
    fn end(self: Box<Self>, work: &mut dyn FnMut());

    /// Returns the time until a task has work. It reads the system's clock, so it is for the node's steps only.
    fn idle_time(&self) -> Option<Duration>;

    /// Whether something outside the runtime has woken a task since the last turn.
    fn is_woken(&self) -> bool;
}

/// The description of the async runtime that a node needs.
#[derive(Debug)]
pub struct Embedded {
    /// The name of the runtime.
    pub name: &'static str,
    /// Checks that the runtime can run on this thread, and returns the reason if it can't.
    pub check_thread: fn() -> Result<(), &'static str>,
    /// Starts the runtime, with a seed and the driver's waker.
    pub start: fn(u64, Waker) -> Box<dyn EmbeddedRuntime>,
    /// Makes a future on the node's executor yield like one of the runtime's tasks.
    pub adopt: fn(BoxFuture) -> BoxFuture,
}
