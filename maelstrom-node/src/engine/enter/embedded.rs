//! Runs another async runtime within a node's engine. The crate `maelstrom-tokio` has the only such runtime.
//!
//! Each step of such an engine is a *turn* of that runtime: handlers run in its context, and then its tasks run. The two
//! executors alternate until both wait.
//!
//! Each future of the node's own executor passes through `Runtime::adopt`, after which it yields as a tokio task does.
//! `busy.rs` lets a turn that would never end take virtual time. If a node meets a difference from real tokio, the engine
//! reports that in its output.
//!
//! Tokio reads the system's clock. So a driver in virtual time refuses a node with tokio unless the driver intercepts that clock.
//! The model checker refuses such a node in any case. The workbench recognises the node by `Embedded::of`.

use std::{
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use super::busy::Busy;
use crate::{
    base::logging::Scope,
    engine::{Failure, any_engine::AnyEngine, probes},
    node::{definition::Node, part::Messages},
    shared_state::{
        Runtime,
        embedded::{Embedded, EmbeddedRuntime},
        log::RanHandler,
        observed::stable_hasher::hash,
        tokio_limitation::TokioLimitation,
    },
};

/// The maximum number of turns of the embedded runtime in one step, so that tasks that never wait do not block input. If work
/// remains after that, the next [`deadline`](AnyEngine::deadline) is now, or soon if the node is [`Busy`].
const MAX_TURNS_PER_STEP: usize = 16;

/// The embedded runtime of an engine.
pub(super) struct Embedding {
    pub(super) kind: &'static Embedded,
    seed: u64,
    /// The runtime. It is `None` before the first step, since its clock has to start from the node's clock.
    runtime: Option<Box<dyn EmbeddedRuntime>>,
    /// The engine's time at which a task of the runtime next has work to do.
    due: Option<Duration>,
    busy: Busy,
    reported: BTreeSet<TokioLimitation>,
    pub(super) is_simulated: bool,
}

impl Embedded {
    /// Returns the runtime that a node or one of its parts needs.
    pub const fn of<N: Node>() -> Option<&'static Self> {
        N::MESSAGES.embedded_anywhere()
    }

    /// Returns the error text that explains why virtual time needs interception. `remedy` says how to enable
    /// it in this driver.
    pub fn without_interception(&self, remedy: &str) -> String {
        format!(
            "the node runs {}, whose timers follow virtual time only if clocks are intercepted: {remedy}",
            self.name
        )
    }

    /// Says why the model checker refuses the node.
    pub fn in_model_checker(&self) -> String {
        format!(
            "the model checker does not take a node that runs {}, since it can neither see nor reorder its tasks: search \
             it with `find`",
            self.name
        )
    }
}

impl Embedding {
    pub(super) fn of(messages: &'static Messages, seed: u64) -> Option<Box<Self>> {
        let kind = messages.embedded_anywhere()?;
        let seed = hash(&(seed, kind.name));

        Some(Box::new(Self {
            kind,
            seed,
            runtime: None,
            due: None,
            busy: Busy::default(),
            reported: BTreeSet::new(),
            is_simulated: false,
        }))
    }

    pub(super) fn busy_until(&self) -> Option<Duration> {
        self.busy.until
    }

    pub(super) fn deadline(&self, now: Duration) -> Option<Duration> {
        let is_woken = self.runtime.as_ref().is_some_and(|runtime| runtime.is_woken());
        if is_woken { Some(now) } else { self.due }
    }

    fn turn(&mut self, engine: &Runtime, work: &mut dyn FnMut()) -> Result<(), Failure> {
        let start = || (self.kind.start)(self.seed, Arc::clone(&engine.waker));
        let runtime = self.runtime.get_or_insert_with(start);

        let result = runtime.turn(&mut || {
            work();
            engine.supervision.clear();
        });
        if !matches!(result, Ok(0)) {
            engine.handler_returned(RanHandler::Embedded(self.kind.name));
        }

        self.due = runtime.idle_time().map(|time| engine.now().saturating_add(time));
        let limitations = runtime.take_limitations();
        self.report(engine, limitations);

        result.map(|polls| self.busy.count_turn(polls, engine.tasks.polls.take()))
    }

    fn report(&mut self, engine: &Runtime, limitations: impl IntoIterator<Item = TokioLimitation>) {
        let new_limitations = limitations.into_iter().filter(|limitation| self.reported.insert(*limitation));
        engine.output.borrow_mut().limitations.extend(new_limitations);
    }
}

impl AnyEngine {
    /// Whether a step has yet to enter an embedded runtime.
    #[inline]
    pub(in crate::engine) fn is_outside_embedded(&self) -> bool {
        self.environment.embedding.is_some() && !self.is_stopped()
    }

    /// Performs a step within the embedded runtime, which is taken out of the engine for the duration. Messages that tasks send
    /// are attributed to the input line with the number `line`.
    pub(super) fn in_embedded(&mut self, line: Option<u64>, step: impl FnOnce(&mut Self)) {
        let Some(mut embedding) = self.environment.embedding.take() else { return step(self) };
        let _logging = Scope::enter(&self.shared.runtime);
        let previous = self.runtime().input.line.replace(line);

        // Unwinding must not drop the runtime, since the node outlives this call.
        let result =
            catch_unwind(AssertUnwindSafe(|| self.step(|engine| engine.take_turns(&mut embedding, step))));
        self.environment.embedding = Some(embedding);
        self.runtime().input.line.set(previous);

        if let Err(panic) = result {
            resume_unwind(panic);
        }
    }

    fn take_turns(&mut self, embedding: &mut Embedding, step: impl FnOnce(&mut Self)) {
        let runtime = Rc::clone(&self.shared.runtime);
        let mut step = Some(step);

        for _ in 0..MAX_TURNS_PER_STEP {
            let turn = embedding.turn(&runtime, &mut || match step.take() {
                Some(step) => step(self),
                None => self.run_tasks(),
            });

            if let Err(failure) = turn {
                runtime.report(failure);

                // The run is invalid now. What would follow is further panics, and errors with the id of the task, which
                // differs in each rerun.
                if embedding.is_simulated {
                    return self.stop(Ok(()));
                }
            }

            probes::other_code_ended(self, &RanHandler::Embedded(embedding.kind.name));

            let has_new_tasks = self.state.is_some() && !runtime.tasks.spawned.borrow().is_empty();
            if has_new_tasks {
                // No deadline stands for tasks that the executor has not taken yet.
                embedding.due = Some(runtime.now());
            }

            let has_work = self.has_immediate_events()
                || self.executor.is_ready()
                || embedding.deadline(runtime.now()) == Some(runtime.now());
            if !has_work || self.is_stopped() {
                embedding.busy = Busy::default();
                return;
            }
        }

        if embedding.is_simulated {
            let limitation = embedding.busy.end_step(runtime.now());
            embedding.report(&runtime, limitation);
        }
    }

    /// Calls `release` in the context of the embedded runtime, and then drops that runtime.
    pub(super) fn end_embedded(&mut self, release: impl Fn(&mut Self)) {
        let _logging = Scope::enter(&self.shared.runtime);

        match self.environment.embedding.take().and_then(|embedding| embedding.runtime) {
            Some(runtime) => runtime.end(&mut || release(self)),
            None => release(self),
        }
    }
}
