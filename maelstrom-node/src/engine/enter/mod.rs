//! Sets up the environment in which a node's code runs. Every call from the driver into that code passes
//! through [`run`], which enters these layers, from the outside in:
//!
//! 1. the sandbox, in which a simulated node gets virtual time and seeded entropy from the system ([`interception`]);
//! 2. the node's tokio runtime ([`embedded`]);
//! 3. the scope in which the events of `log` and `tracing` go to this node's log;
//! 4. the node's clock.
//!
//! Most nodes have neither of the first two.

mod busy;
mod embedded;
pub(crate) mod interception;

use std::time::Duration;

use self::{embedded::Embedding, interception::Sandbox};
use crate::{
    base::logging::Scope, engine::any_engine::AnyEngine, node::part::Messages,
    shared_state::embedded::Embedded,
};

/// The optional layers within which a node's code runs: an embedded runtime and a sandbox.
pub(super) struct Environment {
    /// The embedded runtime, if the node runs tokio.
    embedding: Option<Box<Embedding>>,
    /// The sandbox, if the node's calls to the operating system are intercepted.
    pub(super) sandbox: Option<Box<Sandbox>>,
}

/// Why the driver calls the engine.
#[derive(Clone, Copy)]
pub(super) enum Cause {
    /// The input line with this number has arrived.
    Line(u64),
    /// Time has passed.
    Time,
    /// An injected event, or the end of the input.
    Other,
}

impl Environment {
    pub(super) fn new(messages: &'static Messages, seed: u64) -> Self {
        Self { embedding: Embedding::of(messages, seed), sandbox: None }
    }

    /// Returns the kind of the runtime within the node, if it has one.
    pub(super) fn embedded(&self) -> Option<&'static Embedded> {
        self.embedding.as_ref().map(|embedding| embedding.kind)
    }
}

/// Calls `work` within the node's environment, at this time.
#[inline]
pub(super) fn run(engine: &mut AnyEngine, now: Duration, cause: Cause, work: impl FnOnce(&mut AnyEngine)) {
    let work = |engine: &mut AnyEngine| {
        let _logging = Scope::enter(&engine.shared.runtime);
        engine.runtime().set_now(now);
        work(engine);
    };

    if engine.environment.sandbox.is_none() && !engine.is_outside_embedded() {
        return work(engine);
    }

    engine.in_sandbox(now, |engine| match cause {
        _ if !engine.is_outside_embedded() => work(engine),
        Cause::Time if busy_until(engine).is_some_and(|until| now < until) => {}
        Cause::Time | Cause::Other => engine.in_embedded(None, work),
        Cause::Line(number) => engine.in_embedded(Some(number), work),
    });
}

/// Calls `release`, which drops the node, within the node's environment. Then it ends the tokio runtime.
pub(super) fn run_last(engine: &mut AnyEngine, release: fn(&mut AnyEngine)) {
    if let Some(sandbox) = &mut engine.environment.sandbox {
        sandbox.keep_thread();
    }

    let release = |engine: &mut AnyEngine| {
        let _logging = Scope::enter(&engine.shared.runtime);
        release(engine);
    };
    engine.in_sandbox(engine.runtime().now(), |engine| engine.end_embedded(release));
}

/// Returns the virtual time until which the embedded tokio runtime is busy with its last step. No timer fires before then.
#[inline]
pub(super) fn busy_until(engine: &AnyEngine) -> Option<Duration> {
    engine.environment.embedding.as_ref()?.busy_until()
}

/// Returns when a task of tokio has work.
#[inline]
pub(super) fn deadline(engine: &AnyEngine) -> Option<Duration> {
    let embedding = engine.environment.embedding.as_ref().filter(|_| !engine.is_stopped())?;
    embedding.deadline(engine.runtime().now())
}
