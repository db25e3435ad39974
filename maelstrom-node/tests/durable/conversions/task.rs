//! A task that is unrelated to a migration, and must not change its result.

use std::{cell::Cell, future::pending};

use maelstrom::{Context, Node, Result};

thread_local! {
    static HAS_TASK: Cell<bool> = const { Cell::new(false) };
}

pub(crate) fn with_and_without_task(mut test: impl FnMut()) {
    for has_task in [false, true] {
        println!("with a task: {has_task}");

        HAS_TASK.set(has_task);
        test();
    }
}

pub(crate) fn spawn_if_wanted<N: Node<State = N>>(ctx: &Context<N>) {
    if HAS_TASK.get() {
        ctx.spawn(async |_, _| pending::<Result<()>>().await);
    }
}
