//! Problems and warnings of a run. Their kinds are for logic, and their texts for people.
//!
//! No logic reads the wording of a problem, a warning or a fault, in Rust or in the viewer. There are two exceptions.
//! `read_back.rs` parses the texts of runs that come from files. `story` shortens texts for
//! printing: it leaves out a client's address, and does not repeat the text of an error.

use std::{fmt, sync::Arc, time::Duration};

use maelstrom::{driver_api::Rule, engine::Failure};
use serde::{Deserialize, Serialize};

use crate::{base::history::without_numbers, harness::handshake::HandshakeError};

/// The name of the property that nodes fall silent. Stored runs rely on it.
pub(crate) const TRAFFIC_STOPS: &str = "traffic stops";

/// Something that makes a run invalid whatever its history says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    /// The time since the beginning of the run. In a [`Reason`](super::Reason) it is by the history's clock, like all times there.
    #[serde(with = "crate::base::history::nanos")]
    pub time: Duration,
    /// Files have only the text, from which [`read_back`](super::Run::read_back) tells the kind.
    #[serde(skip)]
    pub(crate) kind: ProblemKind,
    /// The node that has crashed, failed or stopped answering, if that is the problem.
    #[serde(skip)]
    pub(crate) failed_node: Option<String>,
    /// A sentence that describes it.
    pub text: String,
}

/// What a problem is, whatever its node and its time. Runs with problems of an equal kind fail in the same way.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProblemKind {
    /// A node answered the request that has this reply wrongly, or not at all.
    Handshake { reply_type: &'static str, is_timeout: bool },
    /// A node wrote a line that is no valid message.
    InvalidLine,
    /// A node misused the protocol, in a way that has this fix.
    Mistake(&'static str),
    /// A node can't read what another version or role wrote, for this cause.
    Unreadable(String),
    /// A node answers no request, or does not read its input.
    Silence,
    /// A reply is malformed, or refuses what it must not.
    WrongReply,
    /// A handler failed, or a node could not be driven any more.
    NodeFailure(Gist),
    /// A node broke a rule that its engine checks, such as an `#[invariant]`.
    BrokenRule(Rule),
    /// A restarted copy of the node differs in this request or field.
    RestartedCopy(String),
    /// A durable timer of this event has kept failing through the final jumps of time.
    FailingTimer(String),
    /// A process ended by itself.
    Crash,
    /// The invariant with this name does not hold, or the property panicked.
    Property(Arc<str>),
    /// The liveness property with this name does not hold at the end.
    Liveness(Arc<str>),
    /// Nodes go on sending. Unlike a liveness property, that they stop needs no operation.
    Traffic,
    /// A scenario returned an error, or panicked.
    ScenarioFailure(Gist),
    /// A scenario asked for an impossible change of a node.
    ImpossibleChange,
    /// The run has reached a limit.
    Limit(Limit),
    /// Maelstrom could not run this test, which was to behave like it.
    RefusedByMaelstrom,
    /// The machine did not start or stop a process.
    Machine,
    /// Two runs with the same options differ.
    DoesNotRepeat,
    /// Only its text is known: it is from a file.
    Untyped(Gist),
}

/// A limit at which a run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Limit {
    /// The number of messages.
    Messages,
    /// The size of messages, of the journal, or of the values in services.
    Memory,
    /// The time or the output of one step of a program.
    Step,
    /// The size of a simulated disk.
    Disk,
    /// The number of steps at one instant.
    Livelock,
    /// The number of failures of handlers.
    Failures,
    /// The time limit, for a scenario.
    ScenarioTime,
}

/// What the code under test has said, without its numbers. It can be compared, but not read.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Gist(String);

/// Something that a reader of a verdict should know, and that does not change it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Warning {
    /// A sentence that describes it. Warnings are listed in the order of their texts.
    pub text: String,
    /// What it is about.
    pub kind: WarningKind,
}

/// What a warning is about. It has a kind of its own if something depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WarningKind {
    /// Two runs with the same options differ.
    DoesNotRepeat,
    /// A run in real time was slower than the clock.
    FellBehind,
    /// The run was to have no operations, so it needs no successful ones.
    WithoutLoad,
    /// A node sent a message to one that was not ready.
    EarlyMessage,
    /// A process has answered its `init` later than Maelstrom allows.
    LateInit,
    /// The same goes for the workload's set-up request, such as `topology`.
    LateSetUp,
    /// An error within a node, which a failure is to name.
    UnseenError,
    /// A node has replied to a one-way message, and has a handler for that reply. A pass is to name that.
    LostAcknowledgement,
    /// A node has done what is not simulated or not checked, so any verdict may be wrong. A failure is to name that, too.
    Gap,
    /// A fault that the test asked for had no effect. Of several runs, that is worth showing only if it holds for all.
    UnusedFault,
    /// Like an unused fault, for a change of nodes, such as an upgrade. Then a test has missed what it is for.
    UnusedChange,
    /// A property had nothing to check. The same goes for that.
    HollowProperty,
    /// A run without faults has ended with nothing but timeouts, or messages never stop. One such run among many is worth showing.
    Stall,
    /// A durable timer fails, or its event never ran. Of several runs, their joint findings are shown instead.
    Timer,
    /// It is only shown.
    Remark,
}

impl Problem {
    pub(crate) fn new(time: Duration, kind: ProblemKind, text: String) -> Self {
        Self { time, kind, failed_node: None, text }
    }

    /// Returns the first line of its text, and the rest.
    pub(crate) fn headline_and_details(&self) -> (&str, &str) {
        self.text.split_at(self.text.find('\n').unwrap_or(self.text.len()))
    }
}

impl ProblemKind {
    /// Returns the kind of a bug that an engine has caught, and that is reported with this text.
    pub(crate) fn of_failure(failure: &Failure, text: &str) -> Self {
        Rule::of(failure).cloned().map_or_else(|| Self::NodeFailure(Gist::of(text)), Self::BrokenRule)
    }

    /// Whether something that the test expects has not happened. A right node has that problem too, if a run lacks the
    /// operations, the changes of nodes or the time for it.
    pub(crate) fn is_lack_of_progress(&self) -> bool {
        matches!(self, Self::Liveness(_) | Self::ScenarioFailure(_) | Self::Limit(Limit::ScenarioTime))
    }

    /// Returns the name of the property that does not hold, if that is the problem.
    pub(crate) fn property(&self) -> Option<&str> {
        match self {
            Self::Property(name) | Self::Liveness(name) => Some(name),
            Self::Traffic => Some(TRAFFIC_STOPS),
            _ => None,
        }
    }

    /// Whether the user has written what does not hold: a property, an `#[invariant]` or an assertion of a scenario.
    pub(crate) fn is_own_property(&self) -> bool {
        self.property().is_some()
            || matches!(self, Self::BrokenRule(Rule::Invariant(_)) | Self::ScenarioFailure(_))
    }

    /// Whether the test has set this expectation, for its own cluster and its own load.
    pub(crate) fn is_of_test(&self) -> bool {
        let is_limit = matches!(self, Self::Limit(Limit::Messages | Limit::Memory | Limit::Disk));
        is_limit || matches!(self, Self::Property(_) | Self::Traffic) || self.is_lack_of_progress()
    }
}

impl Limit {
    /// The words by which a problem's text names it, where stored runs rely on these.
    pub(crate) const MEMORY: &str = "memory limit exceeded";
    pub(crate) const STEP: &str = "the limit for one step in lock step";
    pub(crate) const DISK: &str = "the size of a simulated disk";
}

impl Gist {
    pub(crate) fn of(text: &str) -> Self {
        Self(without_numbers(text))
    }
}

impl Warning {
    /// The words with which the text of each kind begins. Stored runs rely on these.
    pub(crate) const DOES_NOT_REPEAT: &str = "this run does not repeat: ";
    pub(crate) const FELL_BEHIND: &str = "the run fell behind";
    pub(crate) const UNSEEN_ERROR: &str = "error at ";
    pub(crate) const WITHOUT_LOAD: &str = "the rate is 0, so the run shows only that the nodes start, send well-formed messages and do not crash";

    pub(crate) fn of_hollow_property(text: String) -> Self {
        Self { text, kind: WarningKind::HollowProperty }
    }

    /// Returns the text for an invariant that `#[loaded]` has broken.
    pub(crate) fn broken_by_loaded(invariant: &str) -> String {
        format!(
            "`#[loaded]` has broken the invariant `{invariant}`, whose `before` had the stored data. \
             `.allow_loaded_to_break({invariant:?})` accepts that"
        )
    }

    /// A warning that is only shown.
    pub fn remark(text: impl ToString) -> Self {
        Self { text: text.to_string(), kind: WarningKind::Remark }
    }
}

impl From<&HandshakeError> for ProblemKind {
    fn from(error: &HandshakeError) -> Self {
        Self::Handshake { reply_type: error.stage().reply_type(), is_timeout: error.is_timeout() }
    }
}

impl Default for ProblemKind {
    fn default() -> Self {
        Self::Untyped(Gist::default())
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
