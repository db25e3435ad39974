//! The tokio runtime of a thread that carries messages.

use std::{io, panic::resume_unwind};

use tokio::{
    runtime::{Builder, LocalOptions, LocalRuntime},
    task::JoinSet,
};

pub(crate) fn runtime() -> io::Result<LocalRuntime> {
    Builder::new_current_thread().enable_all().build_local(LocalOptions::default())
}

/// Runs `work` as a local task, until this future is dropped. That saves system calls: tokio polls the system for events before
/// each poll of the future of `block_on`, but not before each poll of a task.
pub(crate) async fn as_task<T: 'static>(work: impl Future<Output = T> + 'static) -> T {
    let mut task = JoinSet::new();
    task.spawn_local(work);

    let outcome = task.join_next().await.expect("there is a task");
    outcome.unwrap_or_else(|error| resume_unwind(error.into_panic()))
}
