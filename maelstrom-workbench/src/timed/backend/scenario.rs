//! A scenario or a setup that is running: a future on the virtual clock, with an engine of its own for its calls.
//!
//! The engine makes the scenario's calls, timeouts and random numbers follow from the seed, as it does for a node. The
//! scenario's faults are not in the schedule, because a replay runs the scenario again.

use std::{
    cell::RefCell, error::Error, fmt, future::poll_fn, ops::Range, panic::Location, pin::Pin, rc::Rc,
    sync::Arc, task::Poll, time::Duration,
};

use maelstrom::{
    Context, ErrorCode, NodeId,
    driver_api::awaits_reply,
    engine::{Engine, EngineOptions, Output},
    testing::Participant,
};

use crate::{
    harness::{
        nemesis::{Fault, NodeChange},
        node::node_seed,
        panics,
    },
    timed::config::ClusterOptions,
};

/// The default timeout of a scenario's calls. Clusters take longer to recover than their nodes wait for each
/// other.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(5);

type ScenarioFuture = Pin<Box<dyn Future<Output = Result<(), ScenarioError>>>>;

/// A scenario, whatever the type of its nodes.
pub(crate) type Scenario = Arc<dyn Fn(ScenarioControls) -> ScenarioFuture + Send + Sync>;

/// What a scenario acts through.
pub(crate) struct ScenarioControls {
    pub(crate) ctx: Context<Participant>,
    /// The faults that the backend has to cause.
    pub(crate) faults: Rc<RefCell<Vec<Fault>>>,
}

/// The scenarios of a test, which run at the same time, or its setup.
pub(crate) struct ScenarioRun {
    kind: ScriptKind,
    /// The engine of each scenario.
    engines: Vec<Engine<Participant>>,
    /// The number of its first client, among those of the scenarios and the setup.
    first_client: usize,
    work: ScenarioFuture,
    faults: Rc<RefCell<Vec<Fault>>>,
    /// The time of the first step.
    started_at: Option<Duration>,
    /// The cached deadline of the scenarios. Only their own steps change it, while the backend asks for it after every step of a
    /// node.
    deadline: Option<Duration>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ScriptKind {
    Scenario,
    Setup,
}

impl ScriptKind {
    fn noun(self) -> &'static str {
        match self {
            Self::Scenario => "scenario",
            Self::Setup => "setup",
        }
    }
}

impl ScenarioRun {
    /// Creates a run of these scenarios. `names` are those of their clients in the network.
    pub(super) fn new(scenarios: &[Scenario], names: &[Arc<str>], config: &ClusterOptions) -> Self {
        Self::start(ScriptKind::Scenario, scenarios, names, config)
    }

    /// Creates a run of a setup, whose client has this number and this name.
    pub(crate) fn of_setup(setup: &Scenario, client: usize, name: &str, config: &ClusterOptions) -> Self {
        let run = Self::start(ScriptKind::Setup, &[Arc::clone(setup)], &[name.into()], config);
        Self { first_client: client, ..run }
    }

    fn start(kind: ScriptKind, scenarios: &[Scenario], names: &[Arc<str>], config: &ClusterOptions) -> Self {
        let nodes: Vec<NodeId> = config.nodes.iter().map(|node| node.as_str().into()).collect();
        let timeout = config.client_timeout.unwrap_or(CALL_TIMEOUT);
        let faults = Rc::default();

        let start = |(number, name): (u32, &Arc<str>)| {
            let options =
                EngineOptions::new(node_seed(config.seed, kind.noun(), number)).call_timeout(timeout);
            Participant::start(&NodeId::from(&**name), &nodes, options)
        };
        let (engines, contexts): (_, Vec<_>) = (0..).zip(names).map(start).unzip();

        // Under the rules of earlier releases, all scenarios share one client.
        let controls = contexts
            .iter()
            .cycle()
            .map(|ctx| ScenarioControls { ctx: ctx.detached(), faults: Rc::clone(&faults) });
        let works = scenarios.iter().zip(controls).map(|(scenario, controls)| scenario(controls)).collect();

        Self {
            kind,
            engines,
            first_client: 0,
            work: together(works),
            faults,
            started_at: None,
            deadline: None,
        }
    }

    /// The time at which the scenarios have to continue if no reply arrives earlier. `None` before the first step.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.deadline
    }

    /// Whether the scenarios have to start or continue now, even without replies.
    pub(crate) fn is_due(&self, now: Duration) -> bool {
        self.started_at.is_none() || self.deadline().is_some_and(|deadline| deadline <= now)
    }

    /// Delivers these replies and polls the scenarios. Returns their result, if they have ended.
    pub(crate) fn step(
        &mut self,
        now: Duration,
        replies: &[(usize, Arc<str>)],
    ) -> Option<Result<(), String>> {
        let started_at = *self.started_at.get_or_insert(now);
        let elapsed = now.saturating_sub(started_at);
        let clients = self.clients();

        // A late reply to the setup is for no scenario.
        for (client, reply) in replies.iter().filter(|(client, _)| clients.contains(client)) {
            self.engines[client - clients.start].receive(elapsed, reply.as_bytes());
        }
        for engine in &mut self.engines {
            engine.advance(elapsed);
        }

        let polled = panics::catch(|| Participant::poll(self.work.as_mut()));
        self.deadline =
            self.engines.iter().filter_map(Engine::deadline).min().and_then(|at| started_at.checked_add(at));

        if self.kind == ScriptKind::Setup
            && let Some(fault) = self.faults.borrow_mut().extract_if(.., |fault| !is_join(fault)).next()
        {
            return Some(Err(format!(
                "the setup causes the fault `{}`, which only a scenario may do",
                fault.name()
            )));
        }

        let noun = self.kind.noun();
        match polled {
            Ok(Poll::Pending) => None,
            Ok(Poll::Ready(result)) => Some(result.map_err(|error| format!("the {noun} failed {error}"))),
            Err((location, message)) => Some(Err(format!("the {noun} panicked at {location}: {message}"))),
        }
    }

    /// Says that a change of a node which the script has asked for is impossible. `obstacle` begins with the node's name.
    pub(crate) fn describe_impossible(&self, change: NodeChange, obstacle: &str) -> String {
        format!("the {}'s `{}` is impossible: {obstacle}", self.kind.noun(), change.name())
    }

    pub(super) fn clients(&self) -> Range<usize> {
        self.first_client..self.first_client + self.engines.len()
    }

    pub(crate) fn awaits_reply(&self, client: usize, msg_id: u64) -> bool {
        awaits_reply(&self.engines[client - self.first_client], msg_id)
    }

    /// Moves a client's messages of the last step to `output`.
    pub(crate) fn take_output(&mut self, client: usize, output: &mut Output) {
        self.engines[client - self.first_client].take_output(output);
    }

    /// Returns the faults of the last step, which come after its messages.
    pub(crate) fn take_faults(&self) -> Vec<Fault> {
        self.faults.take()
    }
}

/// Whether the step starts a spare node. That is the only step that a setup may make, since it harms no node.
fn is_join(step: &Fault) -> bool {
    matches!(step, Fault::Node(NodeChange::Join, _))
}

/// Combines scenarios into one future that runs until all have ended, or one fails. A failure does not drop the others, whose
/// calls would then seem to time out.
fn together(mut running: Vec<ScenarioFuture>) -> ScenarioFuture {
    Box::pin(poll_fn(move |context| {
        let mut next = 0;
        while let Some(scenario) = running.get_mut(next) {
            match scenario.as_mut().poll(context)? {
                Poll::Ready(()) => drop(running.remove(next)),
                Poll::Pending => next += 1,
            }
        }

        if running.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
    }))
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
        // The error of a typed call is within a `CallError`.
        let mut chain = std::iter::successors(Some(&*self.error), |&error| error.source());
        chain.find_map(|error| error.downcast_ref()).map(maelstrom::Error::code)
    }
}

/// Formats the error with its source location: `at tests/bank.rs:52:14: …`.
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
