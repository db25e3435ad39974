//! Catches panics of tasks with a panic hook, since tokio would keep them in a `JoinHandle` that nobody may
//! read.
//!
//! Tokio's own `UnhandledPanic::ShutdownRuntime` tells neither the message nor the place, and does not cover `spawn_blocking`. It
//! also drops the other tasks while its queue is borrowed, which aborts the process if one of them has a `JoinSet`.
//!
//! Every panic in a task counts as a failure, even if it is caught. The hook can't see who catches a panic, and a
//! failed assertion is still a bug when a library turns it into an error.

use std::{
    cell::Cell,
    panic,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread,
};

use maelstrom::{
    driver_api::first_panic::{self, NotedPanic},
    engine::Failure,
};
use tokio::runtime::Builder;

static HAS_HOOK: AtomicBool = AtomicBool::new(false);

thread_local! {
    static IS_BLOCKING_THREAD: Cell<bool> = const { Cell::new(false) };
    static IS_QUIET: Cell<bool> = const { Cell::new(false) };
}

/// The first panic of one runtime's tasks that is not reported yet.
#[derive(Clone, Default)]
pub(crate) struct Panics(Arc<Mutex<Option<Failure>>>);

/// Is part of our hook, and so notices when the program replaces that with another.
struct HookGuard;

impl Panics {
    pub(crate) fn watch(builder: &mut Builder) -> Self {
        let panics = Self::default();

        // What is noted before a poll has happened in a handler, and is the engine's to report.
        builder.on_before_task_poll(|_| {
            first_panic::take();
            ensure_hook();
        });

        let of_tasks = panics.clone();
        builder.on_after_task_poll(move |_| {
            if let Some(panic) = first_panic::take() {
                of_tasks.keep("running a task of tokio", panic);
            }
        });

        panics
    }

    /// Keeps the panic of the closure that has just ended on this thread. Returns whether there is one.
    pub(crate) fn keep_of_closure(&self) -> bool {
        let Some(panic) = IS_BLOCKING_THREAD.get().then(first_panic::take).flatten() else { return false };

        self.keep("running a closure of `spawn_blocking`", panic);
        true
    }

    pub(crate) fn mark_blocking_thread() {
        IS_BLOCKING_THREAD.set(true);
    }

    /// Sets whether this thread prints no panics, as in the reruns of a simulation.
    pub(crate) fn set_quiet(is_quiet: bool) {
        IS_QUIET.set(is_quiet);
    }

    /// Fails with the first panic since the last call.
    pub(crate) fn take_first(&self) -> Result<(), Failure> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take().map_or(Ok(()), Err)
    }

    fn keep(&self, doing: &str, NotedPanic { message, location }: NotedPanic) {
        let text = match location {
            Some(location) => format!("{message} ({location})"),
            None => message,
        };
        let mut failure = Failure::new(doing, &text);
        failure.panic = Some(Box::new(text));

        self.0.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(failure);
    }
}

/// Returns whether `probe` panics. That is not printed, unless it ends the process.
pub(crate) fn does_panic(probe: impl FnOnce()) -> bool {
    ensure_hook();

    let was_quiet = IS_QUIET.replace(cfg!(panic = "unwind"));
    let result = panic::catch_unwind(panic::AssertUnwindSafe(probe));

    IS_QUIET.set(was_quiet);
    result.is_err()
}

/// Puts our hook before the current one, unless it is there.
pub(crate) fn ensure_hook() {
    // No thread may run a task while another is still installing the hook.
    static INSTALLING: Mutex<()> = Mutex::new(());

    if HAS_HOOK.load(Ordering::Acquire) || thread::panicking() {
        return;
    }

    let _installing = INSTALLING.lock().unwrap_or_else(PoisonError::into_inner);
    if HAS_HOOK.load(Ordering::Acquire) {
        return;
    }

    let (print, guard) = (panic::take_hook(), HookGuard);
    panic::set_hook(Box::new(move |panic| {
        let _guard = &guard;
        first_panic::note(panic);

        if !IS_QUIET.get() {
            print(panic);
        }
    }));
    HAS_HOOK.store(true, Ordering::Release);
}

impl Drop for HookGuard {
    fn drop(&mut self) {
        HAS_HOOK.store(false, Ordering::Release);
    }
}
