//! Participants: a node, a client, or Maelstrom's services. Each is a deterministic function of its inputs.

mod client;
mod fired;
mod node;
mod node_plan;
mod services;
mod unreadable;

use std::{fmt, io, rc::Rc, sync::Arc, time::Duration};

use maelstrom::{
    ErrorCode,
    driver_api::StepUses,
    engine::{self, Output},
    storage::Snapshot,
};

pub(super) use self::{
    client::RunningClient,
    fired::Fired,
    node::RunningNode,
    node_plan::{NodePlan, init_of},
    services::RunningServices,
};
use super::hashing::{Digest, PinnedHash};
use crate::{
    base::layout::NodeChange,
    harness::{
        detectors::unreadable::Finding,
        handshake::{HandshakeError, Stage},
        properties::Condition,
        workload::Op,
    },
    model_check::{scripts::ScriptKind, trace::Outcome},
    timed::backend::ScenarioError,
};

pub(super) trait Participant {
    /// Performs a step, and replaces `output` with the step's output. `name` is a hash of the event and of the state that was
    /// readable before it.
    fn step(
        &mut self,
        name: Digest,
        event: StepInput<'_>,
        outcome: Outcome,
        output: &mut Output,
    ) -> Result<(), Failure>;

    /// Describes the last step.
    fn report(&self) -> StepReport {
        StepReport::default()
    }

    /// Returns the data that a node could not deserialize in the last step, and may have tolerated.
    fn findings(&self) -> &[Finding] {
        &[]
    }

    /// Returns warnings about what the last step has left unchecked.
    fn warnings(&self) -> &[String] {
        &[]
    }

    /// Returns a fingerprint of the participant's state, or `None` if that state can't be inspected. Its past inputs then
    /// identify the state.
    fn fingerprint(&mut self) -> Option<Fingerprint> {
        None
    }

    /// Returns the workload's operation whose request this client sent last.
    fn operation(&self) -> Option<&Op> {
        None
    }

    /// Whether the participant is a client whose script has reached its end without an error.
    fn is_finished(&self) -> bool {
        false
    }

    /// Returns the time until the participant's next timer fires.
    fn timer(&self) -> Option<Duration> {
        None
    }

    /// Returns the times until the timers and the sleeps of a node are due.
    fn pending_timers(&self) -> Vec<Duration> {
        Vec::new()
    }

    /// Returns a node's pending timers and sleeps, if its last step has changed them and delays are bounded.
    fn changed_timers(&self) -> Option<&[PendingTimer]> {
        None
    }

    /// Returns the ids of the requests whose replies a node awaits, if it is known to ignore all others.
    fn awaited_replies(&self) -> Option<Vec<u64>> {
        None
    }

    /// Returns the part of the handshake that a node has yet to answer.
    fn unanswered(&self) -> Option<Stage> {
        None
    }

    /// Returns the version that a node runs, if it is a member.
    fn version(&self) -> Option<usize> {
        None
    }

    /// Returns the state and the storage of a node, for properties.
    fn condition(&self) -> Option<(Condition<'_>, &Snapshot)> {
        None
    }

    /// Whether the participant holds threads, as an intercepted node does, and this process has too many threads.
    fn is_short_of_threads(&self) -> bool {
        false
    }

    /// Returns the state and the status of a node, for reports.
    fn show(&mut self) -> Shown {
        Shown::default()
    }
}

/// What a report shows of a node.
#[derive(Clone, Default)]
pub(crate) struct Shown {
    /// The node's state, formatted with `Debug`.
    pub(crate) state: Option<String>,
    pub(crate) status: Option<String>,
    pub(crate) fired: Fired,
}

/// Formats a node's status as in the story of a timed run: `[n0: leader]`. The text is a single line, since `in_order` would
/// parse a second line as a step.
pub(super) fn describe_status(node: &str, status: &str) -> String {
    format!("[{node}: {}]", status.replace(char::is_control, " "))
}

/// A timer or a sleep after a step.
#[derive(Clone, Copy, Debug)]
pub(super) struct PendingTimer {
    pub(super) remaining: Duration,
    /// The timer's position among the timers that were pending before the step, or `None` if the step has set
    /// it.
    pub(super) earlier_position: Option<usize>,
}

/// What happens to a participant in a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum StepInput<'l> {
    /// The participant starts. If it is running already, it is killed, and restarts with its storage.
    Start,
    /// A spare node starts, with this `init`.
    Join(&'l Arc<str>),
    /// A node change other than a join.
    Change(NodeChange),
    Message(&'l Arc<str>),
    /// A call of a client times out, with this error.
    Timeout(&'l Arc<str>),
    Timers(Firing),
    /// The participant's clock advances, and timers fire when they are due.
    Wait(Duration),
}

/// How many timers fire in a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum Firing {
    /// Timers fire until one sends a message or changes the state. A recurring timer that does nothing is not worth a step.
    UntilEffect,
    /// As many timers fire as when the step was first executed, which saves comparing states.
    Exactly(u8),
}

/// What a step has involved besides messages.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct StepReport {
    /// The number of random outcomes that the step's event can have.
    pub(super) outcomes: u16,
    pub(super) timers_fired: u8,
    /// How far the participant's clock has advanced.
    pub(super) elapsed: Duration,
    pub(super) uses: StepUses,
    pub(super) may_have_jitter: bool,
    pub(super) may_know_clients: bool,
    /// Whether the step has used nothing but its input and the node's [view](Fingerprint::view).
    pub(super) is_self_contained: bool,
    /// Whether the step also ran work that a handler had deferred without a delay.
    pub(super) has_continued: bool,
    /// The node's version, if the fingerprint after the step has found that the node hides some of its state.
    pub(super) hidden_version: Option<usize>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Fingerprint {
    /// A hash of all that determines what the participant does next, except for its clock.
    pub(super) identity: Digest,
    pub(super) clock: Digest,
    /// A hash of what a task can read: a node's fields and its storage.
    pub(super) readable: Digest,
    /// A hash of what a handler or a property sees of a node: like `identity`, but without tasks and timers.
    pub(super) view: Option<Digest>,
    /// Whether the fingerprint is certain to cover all fields of the node.
    pub(super) is_exact: bool,
}

/// A bug that a participant showed in a step.
pub(crate) enum Failure {
    /// The node's engine has reported a failure, such as a panic in a handler.
    Engine(engine::Failure),
    /// A node's process can't be driven any more.
    Process(io::Error),
    Handshake(HandshakeError),
    Unreadable(Box<Finding>),
    UnknownDestination {
        node: String,
        dest: String,
        message: String,
    },
    ScenarioFailed(Rc<ScenarioError>),
    SetupFailed(String),
    /// The scenario has returned an error, as with `?`, which says that a node did not serve a request, or may not have.
    ScenarioGaveUp(Rc<ScenarioError>),
    ScriptPanicked {
        script: ScriptKind,
        location: String,
        message: String,
    },
    /// The script waits for time to pass.
    ScriptBlocked(ScriptKind),
}

impl Failure {
    fn of_scenario(error: Rc<ScenarioError>) -> Self {
        match error.code() {
            Some(code) if !code.is_definite() || code == ErrorCode::TemporarilyUnavailable => {
                Self::ScenarioGaveUp(error)
            }
            _ => Self::ScenarioFailed(error),
        }
    }

    /// Whether this failure makes a trace a counterexample. `is_disturbed` says whether a fault or a timer has occurred in the
    /// trace.
    pub(super) fn is_witness(&self, is_disturbed: bool) -> bool {
        match self {
            Self::ScriptBlocked(_) => false,
            // The order of deliveries alone explains only these two.
            Self::ScenarioGaveUp(error) => {
                let is_expected =
                    matches!(error.code(), Some(ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable));
                !is_expected && !is_disturbed
            }
            _ => true,
        }
    }
}

impl Default for StepReport {
    fn default() -> Self {
        Self {
            outcomes: 1,
            timers_fired: 0,
            elapsed: Duration::ZERO,
            uses: StepUses::default(),
            may_have_jitter: false,
            may_know_clients: false,
            is_self_contained: false,
            has_continued: false,
            hidden_version: None,
        }
    }
}

/// Returns the seed of a step in a trace of version 1. The numbers are arbitrary, but those traces rely on them.
fn v1_seed(state: PinnedHash, event: StepInput<'_>) -> PinnedHash {
    state.and(match event {
        StepInput::Start | StepInput::Join(_) | StepInput::Change(_) => PinnedHash(1),
        StepInput::Message(line) | StepInput::Timeout(line) => PinnedHash::of_text(line),
        StepInput::Timers(_) | StepInput::Wait(_) => PinnedHash(0),
    })
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Engine(failure) => failure.fmt(f),
            Self::SetupFailed(text) => f.write_str(text),
            Self::Process(error) => error.fmt(f),
            Self::Handshake(error) => error.fmt(f),
            Self::Unreadable(finding) => f.write_str(&finding.to_string().replace('\n', "\n  ")),
            Self::UnknownDestination { node, dest, message } => {
                write!(f, "{node} sent a message to {dest}, which does not exist: `{message}`")
            }
            Self::ScenarioFailed(error) | Self::ScenarioGaveUp(error) => {
                write!(f, "the scenario failed {error}")
            }
            Self::ScriptPanicked { script, location, message } => {
                write!(f, "the {} panicked at {location}: {message}", script.name())
            }
            Self::ScriptBlocked(script) => f.write_str(script.why_blocked()),
        }
    }
}
