//! Sandboxes a simulated node, so that it gets virtual time and seeded entropy even when it asks the
//! operating system.
//!
//! The crate `maelstrom-deterministic` intercepts those calls. This module tells it what to answer, and on which thread.
//!
//! A node's values may point into the locals of its threads. So the memory safety of that crate relies on one rule here:
//! an engine keeps its [`NodeThreads`] until all that it has of the node is dropped, also after a panic.

use std::{
    fmt, mem,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::Arc,
    time::Duration,
};

use crate::{
    base::logging::Inherited,
    engine::{Engine, EngineOptions, any_engine::AnyEngine, probes::stopwatch},
    node::{any_node::UnstartedNode, definition::Node},
    shared_state::{
        Options,
        log::HandlerObserver,
        observed::{observation::StepUses, stable_hasher::hash},
    },
};

/// Intercepts the system's clocks and entropy for simulated nodes. The crate `maelstrom-deterministic` has one, and only
/// this project's crates implement it.
pub trait Interceptor: Send + Sync + 'static {
    /// Checks that interception works in this program, and returns the reason if it does not.
    #[doc(hidden)]
    fn check(&self) -> Result<(), String>;

    /// Starts the first thread of a node. The thread's thread-local random generators are all fresh.
    #[doc(hidden)]
    fn spawn(&self, seed: u64) -> Box<dyn NodeThreads>;

    /// Calls `work` with the system's own clocks and entropy, also within a step.
    #[doc(hidden)]
    fn suspend(&self, work: &mut dyn FnMut());
}

/// All threads that a node has run on. The node can be given new thread-local random generators, while the old ones stay in
/// place.
pub trait NodeThreads {
    /// Calls `work` on the current thread of the node, in these surroundings, and waits for it.
    fn run(&mut self, surroundings: &mut Surroundings, work: &mut dyn FnMut());

    /// Replaces the thread-local random generators for later steps with those of a thread that the interceptor has started with
    /// `seed`.
    fn renew(&mut self, seed: u64);

    /// Whether the process has so many threads that a driver should drop the nodes that it can do without.
    fn is_short_of_threads(&self) -> bool {
        false
    }
}

/// The time and the entropy that a node gets from the operating system in one step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Surroundings {
    /// The time since the node's start. It grows if the step sleeps.
    pub now: Duration,
    /// The time from the beginning of the run to the node's start.
    pub started_at: Duration,
    /// The Unix time at the node's start, by its own clock.
    pub unix_epoch: Duration,
    /// The seed of the step's entropy.
    pub seed: u64,
    /// The clocks and the entropy that the step has used.
    pub uses: StepUses,
}

/// An interceptor that drivers share.
#[derive(Clone)]
pub struct Interception(Arc<dyn Interceptor>);

/// The threads, clock and entropy that an intercepted node has in place of a process of its own.
pub(in crate::engine) struct Sandbox {
    interceptor: Arc<dyn Interceptor>,
    /// `None` before the first step.
    threads: Option<Box<dyn NodeThreads>>,
    /// Whether the next step needs new thread-local generators.
    is_reseeded: bool,
    /// Whether each step gets new thread-local random generators. The model checker needs that, because a
    /// step may depend only on state that the search can see.
    renews_each_step: bool,
    /// The time and the entropy seed of the last step.
    surroundings: Surroundings,
    /// A hash of the state that the node may hold without its `Debug` text showing it: the random keys of a
    /// `HashMap`, or a time that a task has read.
    pub(in crate::engine) hidden: u64,
}

impl Interception {
    /// Wraps an interceptor.
    pub fn new(interceptor: impl Interceptor) -> Self {
        Self(Arc::new(interceptor))
    }

    /// Checks that the interceptor works in this program.
    ///
    /// # Errors
    /// The reason why it does not.
    pub fn check(&self) -> Result<(), String> {
        self.0.check()
    }

    /// Wraps an observer so that it sees the real clock, which a stopwatch needs.
    fn in_real_time(&self, mut observer: HandlerObserver) -> HandlerObserver {
        let interceptor = Arc::clone(&self.0);
        Box::new(move |handler| interceptor.suspend(&mut || observer(handler)))
    }
}

impl fmt::Debug for Interception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Interception").finish_non_exhaustive()
    }
}

impl Sandbox {
    /// Calls `work` as the node's next step.
    fn run<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let seed = hash(&self.surroundings.seed);
        self.surroundings = Surroundings { seed, uses: StepUses::default(), ..self.surroundings };

        let logging = Inherited::from_this_thread();
        let mut work = Some(work);
        let mut result = None;

        let needs_renewal = mem::take(&mut self.is_reseeded) || self.renews_each_step;
        if needs_renewal && let Some(threads) = &mut self.threads {
            threads.renew(seed);
        }

        let threads = self.threads.get_or_insert_with(|| self.interceptor.spawn(seed));
        threads.run(&mut self.surroundings, &mut || {
            // The model checker has no stopwatch.
            if !self.renews_each_step {
                self.interceptor.suspend(&mut stopwatch::take_turn);
            }
            result = work.take().map(|work| logging.apply(work));
        });

        result.expect("the thread has called the work")
    }

    /// Makes the next step reuse the node's current thread. Starting another could fail, and the random
    /// numbers that a dropped node draws don't matter.
    pub(super) fn keep_thread(&mut self) {
        self.is_reseeded = false;
        self.renews_each_step = false;
    }

    /// Draws all further entropy from another seed. That includes the seeds of thread-local generators.
    pub(in crate::engine) fn reseed(&mut self, seed: u64) {
        self.surroundings.seed = seed;
        self.is_reseeded = true;
    }
}

/// Like [`AnyEngine::configured_by`], for a driver that knows the type of the node.
#[expect(clippy::missing_panics_doc, reason = "the engine asks for its node once")]
pub fn configured_by<N: Node>(config: impl FnOnce() -> N::Config, options: EngineOptions) -> Engine<N> {
    let mut config = Some(config);
    let mut make = || UnstartedNode::new::<N>(config.take().expect("it is called once")());

    Engine::typed(AnyEngine::configured_by(&mut make, options))
}

impl AnyEngine {
    /// Like [`new`](Self::new), but gets the node by calling `make` once. If the node is intercepted, that call is its first
    /// step.
    pub fn configured_by(make: &mut dyn FnMut() -> UnstartedNode, mut options: EngineOptions) -> Self {
        let Some((interception, started_at)) = options.interception.take() else {
            return Self::new(make(), options);
        };
        let after_handler = options.runtime.log.after_handler.get_mut();
        *after_handler = after_handler.take().map(|observer| interception.in_real_time(observer));

        let Options { seed, unix_epoch, .. } = options.runtime;
        let surroundings = Surroundings { started_at, unix_epoch, seed, ..Surroundings::default() };
        let mut sandbox = Sandbox {
            interceptor: interception.0,
            threads: None,
            is_reseeded: false,
            renews_each_step: false,
            surroundings,
            hidden: 0,
        };

        let mut engine = Self::new(sandbox.run(make), options);
        engine.environment.sandbox = Some(Box::new(sandbox));
        if let Some(embedding) = &mut engine.environment.embedding {
            embedding.is_simulated = true;
        }
        engine
    }

    /// Whether this engine holds threads while the process has too many.
    pub fn is_short_of_threads(&self) -> bool {
        let threads = self.environment.sandbox.as_ref().and_then(|sandbox| sandbox.threads.as_ref());
        threads.is_some_and(|threads| threads.is_short_of_threads())
    }

    /// Performs a step within the sandbox, which is taken out of the engine for the duration.
    #[cold]
    pub(super) fn in_sandbox(&mut self, now: Duration, step: impl FnOnce(&mut Self)) {
        let Some(mut sandbox) = self.environment.sandbox.take() else { return step(self) };

        // After a step that has slept, the clocks stand until virtual time has caught up.
        sandbox.surroundings.now = sandbox.surroundings.now.max(now);
        sandbox.surroundings.unix_epoch = self.runtime().clock.unix_epoch.get();

        // Unwinding must not drop the sandbox, since the node outlives this call.
        let result = catch_unwind(AssertUnwindSafe(|| {
            sandbox.run(|| step(self));
            self.report_uses(&mut sandbox);
        }));
        self.environment.sandbox = Some(sandbox);

        if let Err(panic) = result {
            resume_unwind(panic);
        }
    }

    /// Begins a step of the model checker, whose entropy follows from this seed.
    pub(in crate::engine) fn begin_sandboxed_step(&mut self, seed: u64) {
        if let Some(sandbox) = &mut self.environment.sandbox {
            sandbox.renews_each_step = true;
            sandbox.reseed(seed);
        }
    }

    /// Reports the last step's use of the system's clocks and entropy to the model checker, which treats it like a use of the
    /// context's clock and random generator.
    fn report_uses(&self, sandbox: &mut Sandbox) {
        let Some(fingerprints) = self.runtime().fingerprints() else { return };
        let Surroundings { now, seed, uses, .. } = sandbox.surroundings;

        if uses.rng {
            fingerprints.draw(seed, u64::BITS);
            sandbox.hidden = hash(&(sandbox.hidden, seed));
        }
        if uses.clock {
            fingerprints.clock_read(now);
        }

        // Tasks were named before this was known.
        let has_tasks = !self.executor.tasks.is_empty();
        if (uses.clock && has_tasks) || now > self.runtime().now() {
            sandbox.hidden = hash(&(sandbox.hidden, now, sandbox.surroundings.unix_epoch));
        }
    }
}
