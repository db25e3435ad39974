//! A node's tokio runtime, which runs only in the turns that the engine gives it.

use std::{
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use maelstrom::{__private::EmbeddedRuntime, engine::Failure};
use tokio::runtime::{Builder, RngSeed, event_loop::EventLoop};

use crate::{
    blocking::Gate,
    panics::{self, Panics},
    scope::Scope,
};

/// The number of tasks that a turn polls at most.
const TASKS_PER_TURN: usize = 64;
/// How long the end of a node waits for closures of `spawn_blocking`.
const BLOCKING_GRACE_PERIOD: Duration = Duration::from_secs(1);

struct Tokio {
    /// Only a simulated node has one. It is the first field, since the blocking thread can't end while it waits there.
    gate: Option<Gate>,
    tasks: EventLoop,
    scope: Rc<Scope>,
    panics: Panics,
    is_woken: Arc<AtomicBool>,
}

pub(crate) fn start(seed: u64, wake_host: Arc<dyn Fn() + Send + Sync>) -> Box<dyn EmbeddedRuntime> {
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

    let panics = Panics::watch(&mut builder, wake);

    let gate = Gate::if_simulated();
    let entrance = gate.as_ref().map(|gate| gate.install(&mut builder));
    builder.on_thread_start(move || {
        Panics::mark_blocking_thread();
        if let Some(entrance) = &entrance {
            entrance.wait();
        }
    });

    let tasks = builder.build_event_loop().expect("a runtime without I/O needs nothing of the system");
    Box::new(Tokio { gate, tasks, scope: Rc::default(), panics, is_woken })
}

impl Tokio {
    /// Returns the gate, if closures of `spawn_blocking` wait behind it.
    fn gate_with_closures(&self) -> Option<&Gate> {
        self.gate.as_ref().filter(|_| self.tasks.handle().metrics().blocking_queue_depth() > 0)
    }
}

impl EmbeddedRuntime for Tokio {
    fn turn(&mut self, work: &mut dyn FnMut()) -> Result<bool, Failure> {
        let _current = Scope::enter(&self.scope);
        self.is_woken.store(false, Ordering::Release);
        panics::ensure_hook();

        // Only within a tick does `select!` draw from the runtime's seed, so entering the runtime would not do for `work`.
        let (polls, ()) = self.tasks.tick_with(TASKS_PER_TURN, work);

        let gate = self.gate_with_closures();
        if let Some(gate) = gate {
            gate.run_queued(self.tasks.handle());
        }

        self.panics.take_first()?;
        Ok(polls > 0 || gate.is_some())
    }

    fn end(mut self: Box<Self>, work: &mut dyn FnMut()) {
        let _current = Scope::enter(&self.scope);

        self.tasks.tick_with(0, work);

        drop(self.gate);
        self.tasks.shutdown_timeout(BLOCKING_GRACE_PERIOD);
    }

    fn idle_time(&self) -> Option<Duration> {
        if self.gate_with_closures().is_some() { Some(Duration::ZERO) } else { self.tasks.next_sleep() }
    }

    fn is_woken(&self) -> bool {
        self.is_woken.load(Ordering::Acquire)
    }
}
