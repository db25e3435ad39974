//! The table of all kinds of diagnostics, and so of every reason for an invalid or unknown verdict.
//!
//! A test of the manual checks that `docs/guide/verdicts.md` lists the same reasons. `results.json` stores the names, so
//! a name must not change.

use std::borrow::Cow;

use maelstrom::{driver_api::Rule, engine::Failure};
use maelstrom_check::{
    __private::Cause,
    checker::{CheckResult, Verdict},
};
use serde::{Deserialize, Serialize};

use super::Severity;
use crate::{base::history::without_numbers, harness::handshake::HandshakeError};

/// The name of the property that nodes fall silent. Stored runs rely on it.
pub(crate) const TRAFFIC_STOPS: &str = "traffic stops";

macro_rules! kinds {
    ($($severity:ident { $($(#[$doc:meta])* $name:literal => $variant:ident $(($tuple:ty))? $({ $($fields:tt)* })?,)* })*) => {
        /// What a diagnostic is about, whatever its node and its time. Runs whose first problems have equal kinds fail in
        /// the same way.
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(tag = "kind", content = "detail", rename_all_fields = "kebab-case")]
        #[expect(missing_docs, reason = "the comment of a variant describes its fields")]
        pub enum DiagnosticKind {
            $($($(#[$doc])* #[serde(rename = $name)] $variant $(($tuple))? $({ $($fields)* })?,)*)*
        }

        impl DiagnosticKind {
            /// The name and the severity of each kind.
            pub const TABLE: &[(&str, Severity)] = &[$($(($name, Severity::$severity),)*)*];

            /// Returns its name in files and in the manual.
            pub fn name(&self) -> &'static str {
                match self { $($(Self::$variant { .. } => $name,)*)* }
            }

            /// Returns the highest severity that a diagnostic of this kind can have.
            pub(super) fn severity(&self) -> Severity {
                match self { $($(Self::$variant { .. })|* => Severity::$severity,)* }
            }
        }
    };
}

kinds! {
    Invalid {
        /// A checker or a model has found an anomaly in the history.
        "anomaly" => Anomaly,
        /// Fewer operations have succeeded than the test requires.
        "availability" => Availability,
        /// A reply is malformed, or refuses what it must not.
        "wrong-reply" => WrongReply,
        /// The invariant with this name does not hold, or the property panicked.
        "property" => Property(String),
        /// The liveness property with this name does not hold at the end.
        "liveness" => Liveness(String),
        /// Nodes go on sending. Unlike a liveness property, this one needs no operation to hold.
        "traffic" => Traffic,
        /// The `#[invariant]` with this name is false.
        "invariant" => Invariant(String),
        /// The handler with this name has changed durable data, and then returned a definite error.
        "change-on-error" => ChangeOnError(String),
        /// A scenario has returned an error or panicked, with this text without its numbers.
        "scenario-failure" => ScenarioFailure(String),
        /// A scenario asked for an impossible change of a node.
        "impossible-change" => ImpossibleChange,
        /// A handler has failed or a node could not be driven any more, with this text without its numbers.
        "node-failure" => NodeFailure(String),
        /// A process ended by itself.
        "crash" => Crash,
        /// A node answered the request that has this reply wrongly, or not at all.
        "handshake" => Handshake { reply_type: Cow<'static, str>, is_timeout: bool },
        /// A node wrote a line that is no valid message.
        "invalid-line" => InvalidLine,
        /// A node misused the protocol, in a way that has this fix.
        "protocol-mistake" => Mistake(Cow<'static, str>),
        /// A node answers no request, or does not read its input.
        "silence" => Silence,
        /// A node can't read what another version or role wrote, for this cause.
        "unreadable" => Unreadable(String),
        /// A restarted copy of the node differs in this request or field.
        "restarted-copy" => RestartedCopy(String),
        /// A durable timer of this event has kept failing through the final jumps of time.
        "failing-timer" => FailingTimer(String),
        /// The run has reached a limit.
        "limit" => Limit(Limit),
        /// Two runs with the same options differ.
        "does-not-repeat" => DoesNotRepeat,
        /// Maelstrom could not run this test, which was to behave like it.
        "refused-by-maelstrom" => RefusedByMaelstrom,
        /// The machine did not start or stop a process.
        "machine" => Machine,
        /// A problem was stored without a kind that this release knows. This is its text without its numbers.
        "untyped" => Untyped(String),
    }
    Unknown {
        /// The history has no operations.
        "no-operations" => NoOperations,
        /// No request of some type has succeeded.
        "never-served" => NeverServed,
        /// A node has replied to no request in time.
        "silent-node" => SilentNode,
        /// A node has served no final read.
        "no-final-read" => NoFinalRead,
        /// The cluster does not serve some request although all faults have ended.
        "no-recovery" => NoRecovery,
        /// The search for a linearization has used up its budget.
        "checker-limit" => CheckerLimit,
        /// A checker could not judge the history, for another reason.
        "undecided" => Undecided,
        /// A failure may be due to the load or the length that a search has chosen for the run.
        "varied-load" => VariedLoad,
        /// Assumptions have ended a run, or too many runs of a test.
        "ended-early" => EndedEarly,
        /// A `sometimes` property has never held.
        "unreached" => Unreached,
        /// No handler or timer of any node has run.
        "idle-nodes" => IdleNodes,
        /// No reply shows the effect of a one-way message that changes the model.
        "ignored-message" => IgnoredMessage,
        /// A derived test has left handlers untested, or found one in a deadlock.
        "untested" => Untested,
        /// The calls of a saved schedule no longer fit the node.
        "outdated-schedule" => OutdatedSchedule,
        /// A model check has run out of time or states.
        "incomplete" => Incomplete,
        /// A model check has reached the limit of some size, which a correct node may exceed.
        "search-limit" => SearchLimit,
        /// A signal has ended a model check.
        "interrupted" => Interrupted,
        /// A model check has merged states by a `Debug` that it could not verify.
        "unverified-debug" => UnverifiedDebug,
        /// A node is no function of its inputs.
        "nondeterministic" => Nondeterministic,
        /// A counterexample did not fail again in the same way.
        "unconfirmed" => Unconfirmed,
        /// A request that may not block has got no reply, in a trace without faults.
        "deadlock" => Deadlock,
        /// A trace lacks evidence that a timed run would need too, such as a final read.
        "missing-evidence" => MissingEvidence,
        /// A scenario has reached its end in no trace.
        "unfinished-scenario" => UnfinishedScenario,
        /// A scenario or a load waits for time, which a model check does not have.
        "blocked-script" => BlockedScript,
        /// A property has asked for the time, which a model check does not have.
        "timed-property" => TimedProperty,
        /// A liveness property does not hold in the empty trace.
        "starved-property" => StarvedProperty,
        /// The model specifies nothing for a call, or does what no specification may.
        "unfit-model" => UnfitModel,
        /// A call lacks the field by which operations are independent.
        "missing-key" => MissingKey,
        /// A saved trace can't be read, or has a line that no run of this cluster can have.
        "malformed-trace" => MalformedTrace,
        /// A saved trace has a step that is not possible at its place.
        "impossible-step" => ImpossibleStep,
    }
    Warning {
        /// A run in real time was slower than the clock.
        "fell-behind" => FellBehind,
        /// The run was to have no operations, so it needs no successful ones.
        "without-load" => WithoutLoad,
        /// A node sent a message to one that was not ready.
        "early-message" => EarlyMessage,
        /// A process has answered its `init` later than Maelstrom allows.
        "late-init" => LateInit,
        /// A process has answered the workload's set-up request, such as `topology`, later than Maelstrom allows.
        "late-set-up" => LateSetUp,
        /// A node had an error that no client saw. A failing test prints it.
        "unseen-error" => UnseenError,
        /// A node has replied to a one-way message, and has a handler for that reply. A passing test prints it.
        "lost-acknowledgement" => LostAcknowledgement,
        /// A node has done something that is not simulated or not checked, so any verdict may be wrong.
        "gap" => Gap,
        /// A fault that the test asked for had no effect. A test prints it only if all its runs have it.
        "unused-fault" => UnusedFault,
        /// A change of nodes, such as an upgrade, had no effect. A test prints it only if all its runs have it.
        "unused-change" => UnusedChange,
        /// A property had nothing to check. A test prints it only if all its runs have it.
        "hollow-property" => HollowProperty,
        /// A run without faults has ended with nothing but timeouts, or messages never stop. A test prints the first.
        "stall" => Stall,
        /// The durable timers of an event were in this state at the end of the run with this seed. Other runs can refute it.
        "timer" => Timer { event: String, state: TimerState, seed: u64 },
        /// Any other warning.
        "remark" => Remark,
    }
    Note {
        /// A node has met stored data that another version may write only once no rollback is planned.
        "one-way-change" => OneWayChange,
    }
}

/// A limit at which a run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Limit {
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

/// What is suspicious about the durable timers of one event. The most serious state comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TimerState {
    /// One timer keeps failing. That counts even if the event has succeeded for other timers.
    Failing,
    /// The event has failed each time that a timer fired.
    NeverSucceeded,
    /// A timer is pending, but none has fired.
    NeverRan,
}

impl DiagnosticKind {
    /// Returns the kind of a bug that an engine has caught, and that is reported with this text.
    pub(crate) fn of_failure(failure: &Failure, text: &str) -> Self {
        match Rule::of(failure) {
            Some(Rule::Invariant(name)) => Self::Invariant(name.clone()),
            Some(Rule::Refusal(handler)) => Self::ChangeOnError(handler.clone()),
            None => Self::NodeFailure(without_numbers(text)),
        }
    }

    /// Returns the kind of the result of the checker with this name, unless the result is valid.
    pub(crate) fn of_check(name: &str, result: &CheckResult) -> Option<Self> {
        Some(match (result.verdict(), name, Cause::of(result)) {
            (Verdict::Valid, ..) => return None,
            (Verdict::Invalid, _, Some(Cause::WrongReply)) => Self::WrongReply,
            (Verdict::Invalid, "availability" | "stats", _) => Self::Availability,
            (Verdict::Invalid, ..) => Self::Anomaly,
            (_, "assumptions", _) => Self::EndedEarly,
            (_, "load" | "time", _) => Self::VariedLoad,
            (.., Some(Cause::NoOperations)) => Self::NoOperations,
            (.., Some(Cause::Unserved)) => Self::NeverServed,
            (.., Some(Cause::SilentNode)) => Self::SilentNode,
            (.., Some(Cause::NoFinalRead | Cause::UnservedAtEnd)) => Self::NoFinalRead,
            (.., Some(Cause::NoReply)) => Self::NoRecovery,
            (.., Some(Cause::SearchExhausted)) => Self::CheckerLimit,
            _ => Self::Undecided,
        })
    }

    /// Whether a model check may have skipped traces because the test is not deterministic.
    pub(crate) fn is_about_determinism(&self) -> bool {
        matches!(self, Self::Nondeterministic | Self::Unconfirmed)
    }

    /// Whether a node has broken a rule that its engine checks after each handler.
    pub(crate) fn is_broken_rule(&self) -> bool {
        matches!(self, Self::Invariant(_) | Self::ChangeOnError(_))
    }

    /// Whether something that the test expects has not happened. A correct node has that problem too, if a run lacks the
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
        self.property().is_some() || matches!(self, Self::Invariant(_) | Self::ScenarioFailure(_))
    }

    /// Whether the test has set this expectation, for its own cluster and its own load.
    pub(crate) fn is_of_test(&self) -> bool {
        let is_limit = matches!(self, Self::Limit(Limit::Messages | Limit::Memory | Limit::Disk));
        is_limit || matches!(self, Self::Property(_) | Self::Traffic) || self.is_lack_of_progress()
    }
}

impl Limit {
    /// The words by which a problem's text names a limit. Folders that were stored without kinds rely on these.
    pub(crate) const MEMORY: &str = "memory limit exceeded";
    pub(crate) const STEP: &str = "the limit for one step in lock step";
    pub(crate) const DISK: &str = "the size of a simulated disk";
}

impl From<&HandshakeError> for DiagnosticKind {
    fn from(error: &HandshakeError) -> Self {
        Self::Handshake { reply_type: error.stage().reply_type().into(), is_timeout: error.is_timeout() }
    }
}
