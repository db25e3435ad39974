//! A node's tokio runtime, which runs only in the turns that the engine gives it.
//!
//! Tokio runs beside the node's own executor instead of replacing it. So handlers need not be `Send`, and nodes that do
//! not use tokio do not link it.

use std::{
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use maelstrom::{
    driver_api::{EmbeddedRuntime, TokioLimitation},
    engine::Failure,
};
use tokio::runtime::{Builder, Handle, RngSeed, event_loop::EventLoop};

use crate::{
    blocking::{Gate, Pool},
    panics::{self, Panics},
    scope::Scope,
};

/// The number of tasks that a turn polls at most.
const TASKS_PER_TURN: usize = 64;
/// How long the end of a node waits for closures of `spawn_blocking`.
const BLOCKING_GRACE_PERIOD: Duration = Duration::from_secs(1);

struct Tokio {
    /// Only a simulated node has one. It is the first field, since blocking threads can't end while they wait there.
    gate: Option<Rc<Gate>>,
    tasks: EventLoop,
    scope: Rc<Scope>,
    panics: Panics,
    is_woken: Arc<AtomicBool>,
}

/// Refuses a thread that runs the tasks of another runtime.
pub(crate) fn check_thread() -> Result<(), &'static str> {
    // A thread of `spawn_blocking` has a handle, too. Only a panic distinguishes the two.
    if Handle::try_current().is_ok_and(|outer| panics::does_panic(|| outer.block_on(async {}))) {
        return Err(
            "the node has a tokio runtime of its own, which can't run within another: remove `#[tokio::main]`, \
            or give the node a thread with `maelstrom::host::Host` (docs/guide/tokio.md)",
        );
    }
    Ok(())
}

pub(crate) fn start(seed: u64, wake_host: Arc<dyn Fn() + Send + Sync>) -> Box<dyn EmbeddedRuntime> {
    // Tokio would panic, too, and then again while the node is dropped, which aborts the process.
    if let Err(reason) = check_thread() {
        panic!("{reason}");
    }

    let is_woken = Arc::new(AtomicBool::new(false));
    let wake = {
        let is_woken = Arc::clone(&is_woken);
        move || {
            is_woken.store(true, Ordering::Release);
            wake_host();
        }
    };

    // There is no I/O driver, so opening a socket panics.
    let mut builder = Builder::new_current_thread();
    builder.enable_time().on_work_available(wake.clone());

    // Tokio's own seed has a counter of the process in it, so interception would not make `select!` repeat.
    builder.rng_seed(RngSeed::from_bytes(&seed.to_le_bytes()));

    let panics = Panics::watch(&mut builder);
    let of_closures = panics.clone();
    builder.on_task_terminate(move |task| {
        if of_closures.keep_of_closure() {
            wake();
        }
        Pool::finish_closure(task.spawned_at());
    });

    let pool = Pool::if_simulated(&mut builder);
    let of_threads = pool.clone();
    builder.on_thread_start(move || {
        Panics::mark_blocking_thread();
        if let Some(pool) = &of_threads {
            pool.enlist_this_thread();
        }
    });

    let tasks = builder.build_event_loop().expect("a runtime without I/O needs nothing of the system");
    let gate = pool.map(|pool| Gate::new(pool, tasks.handle().metrics()));
    Box::new(Tokio { gate, tasks, scope: Rc::default(), panics, is_woken })
}

impl Tokio {
    /// Calls `work`, and then polls tasks. Returns their number.
    fn tick(&mut self, max_tasks: usize, work: &mut dyn FnMut()) -> usize {
        let _guard = self.gate.as_ref().map(Gate::guard);

        // Only within a tick does `select!` draw from the runtime's seed, so entering the runtime would not do for `work`.
        self.tasks.tick_with(max_tasks, work).0
    }
}

impl EmbeddedRuntime for Tokio {
    fn turn(&mut self, work: &mut dyn FnMut()) -> Result<usize, Failure> {
        let _current = Scope::enter(&self.scope);
        self.is_woken.store(false, Ordering::Release);
        panics::ensure_hook();

        let polls = self.tick(TASKS_PER_TURN, work);
        let has_run_closures = self.gate.as_deref().is_some_and(Gate::end_turn);

        self.panics.take_first()?;
        Ok(polls + usize::from(has_run_closures))
    }

    fn take_limitations(&self) -> Vec<TokioLimitation> {
        self.gate.as_deref().map_or_default(Gate::take_limitations)
    }

    fn end(mut self: Box<Self>, work: &mut dyn FnMut()) {
        let _current = Scope::enter(&self.scope);

        self.tick(0, work);

        if let Some(gate) = self.gate.take() {
            gate.finish();
        }
        self.tasks.shutdown_timeout(BLOCKING_GRACE_PERIOD);
    }

    fn idle_time(&self) -> Option<Duration> {
        self.gate.as_deref().and_then(Gate::idle_time).into_iter().chain(self.tasks.next_sleep()).min()
    }

    fn is_woken(&self) -> bool {
        self.is_woken.load(Ordering::Acquire)
    }
}
