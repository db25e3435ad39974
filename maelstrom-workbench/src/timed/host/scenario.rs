//! A scenario that is running: a future on the virtual clock, with an engine of its own for its calls.

use std::{
    cell::RefCell, error::Error, fmt, panic::Location, pin::Pin, rc::Rc, sync::Arc, task::Poll,
    time::Duration,
};

use maelstrom::{
    Context, ErrorCode, NodeId,
    engine::{Engine, EngineOptions, Output},
    future::try_join_all,
    testing::Participant,
};

use crate::{
    harness::{nemesis::FaultStep, node::node_seed, panics},
    timed::config::RunConfig,
};

/// The default time-out of a scenario's calls. Clusters take longer to recover than their nodes wait for each other.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(5);

type ScenarioFuture = Pin<Box<dyn Future<Output = Result<(), ScenarioError>>>>;

/// A scenario, whatever the type of its nodes.
pub(crate) type Scenario = Arc<dyn Fn(ScenarioControls) -> ScenarioFuture + Send + Sync>;

/// What a scenario acts through.
pub(crate) struct ScenarioControls {
    pub(crate) ctx: Context<Participant>,
    /// The faults that the host has to cause.
    pub(crate) faults: Rc<RefCell<Vec<FaultStep>>>,
}

/// The scenarios of a test, which run at the same time.
pub(crate) struct ScenarioRun {
    engine: Engine<Participant>,
    work: ScenarioFuture,
    faults: Rc<RefCell<Vec<FaultStep>>>,
    /// The time of the first step.
    started_at: Option<Duration>,
    /// Only its own steps change it, and the host asks after those of every node.
    deadline: Option<Duration>,
}

impl ScenarioRun {
    /// Creates a run of these scenarios. `name` is that of their client in the network.
    pub(crate) fn new(scenarios: &[Scenario], name: &str, config: &RunConfig) -> Self {
        let nodes: Vec<NodeId> = config.nodes.iter().map(|node| node.as_str().into()).collect();
        let timeout = config.client_timeout.unwrap_or(CALL_TIMEOUT);
        let options = EngineOptions::new(node_seed(config.seed, "scenario", 0)).call_timeout(timeout);
        let (engine, ctx) = Participant::start(&name.into(), &nodes, options);
        let faults = Rc::default();
        let controls = || ScenarioControls { ctx: ctx.detached(), faults: Rc::clone(&faults) };
        let works: Vec<_> = scenarios.iter().map(|scenario| scenario(controls())).collect();
        let work = Box::pin(async { try_join_all(works).await.map(drop) });
        Self { engine, work, faults, started_at: None, deadline: None }
    }

    /// The time at which it has to continue, if no reply arrives before. `None` before the first step.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.deadline
    }

    /// Whether it has to start or continue, even without replies.
    pub(crate) fn is_due(&self, now: Duration) -> bool {
        self.started_at.is_none() || self.deadline().is_some_and(|deadline| deadline <= now)
    }

    /// Continues with these replies. Returns how it has ended, if it has.
    pub(crate) fn step(&mut self, now: Duration, replies: &[Arc<str>]) -> Option<Result<(), String>> {
        let started_at = *self.started_at.get_or_insert(now);
        let elapsed = now.saturating_sub(started_at);
        for reply in replies {
            self.engine.receive(elapsed, reply.as_bytes());
        }
        self.engine.advance(elapsed);

        let polled = panics::catch(|| Participant::poll(self.work.as_mut()));
        self.deadline = self.engine.deadline().map(|at| started_at + at);

        match polled {
            Ok(Poll::Pending) => None,
            Ok(Poll::Ready(result)) => Some(result.map_err(|error| format!("the scenario failed {error}"))),
            Err((location, message)) => Some(Err(format!("the scenario panicked at {location}: {message}"))),
        }
    }

    /// Moves the messages of the last step to `output`, and returns its faults, which come after them.
    pub(crate) fn take_output(&mut self, output: &mut Output) -> Vec<FaultStep> {
        self.engine.take_output(output);
        self.faults.take()
    }
}

/// Why a scenario has failed: an error that `?` has passed on, and the source line.
pub struct ScenarioError {
    error: Box<dyn Error>,
    location: &'static Location<'static>,
}

impl<E: Error + 'static> From<E> for ScenarioError {
    #[track_caller]
    fn from(error: E) -> Self {
        Self { error: error.into(), location: Location::caller() }
    }
}

impl ScenarioError {
    /// Returns the code of the error, if a call has failed with it.
    pub(crate) fn code(&self) -> Option<ErrorCode> {
        // That of a typed call is within a `CallError`.
        let mut chain = std::iter::successors(Some(&*self.error), |&error| error.source());
        chain.find_map(|error| error.downcast_ref()).map(maelstrom::Error::code)
    }
}

/// `at tests/bank.rs:52:14: …`.
impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {}: {}", self.location, self.error)
    }
}

impl fmt::Debug for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
