//! A run as programs get it, with sentences for its problems and warnings.

use std::{fmt, ops::RangeInclusive, time::Duration};

use maelstrom::engine::LogLine;
use serde::{Deserialize, Serialize};

use super::{fault_history::FaultWindows, schedule::Schedule};
use crate::{
    Difference,
    base::{history::History, journal::Event},
    harness::{
        checker::{CheckResult, Verdict},
        possible_cause::PossibleCause,
        record::{
            self as inner, ByteCounter, MessageBytes, MinorityActivity, NodeState, ProblemKind, RunRecord,
            Traffic, Warning,
        },
    },
};

/// A run with one seed, and its verdict.
///
/// A simulated run keeps at most 32 MiB each of log lines and of states, and the last 20,000 changes of status. It ends
/// after 10,000 panics or other failures of nodes. It reports at most ten causes of incompatibility between versions,
/// and counts bytes separately for at most 32 types of messages.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// The seed.
    pub seed: u64,
    /// Its length, in virtual time if it was simulated.
    pub duration: Duration,
    /// When the history's clock began, by that of the journal: after the handshakes.
    pub history_start: Duration,
    /// The result of each checker, by its name in Maelstrom's results.
    pub check_results: Vec<(String, CheckResult)>,
    /// What makes the run invalid whatever its history says, such as panics and messages to unknown nodes.
    pub problems: Vec<Problem>,
    /// Whether it ended before the first operation, as a node did not start.
    pub set_up_failed: bool,
    /// What may have led to the wrong result, if it is wrong.
    pub possible_causes: Vec<PossibleCause>,
    /// What Maelstrom would have done differently during the run.
    pub maelstrom_would: Vec<Difference>,
    /// Warnings of the cluster, which do not change the verdict.
    pub warnings: Vec<String>,
    /// The number of messages with a client at one end.
    pub clients: Traffic,
    /// The number of messages between nodes.
    pub servers: Traffic,
    /// The operations of clients, with their results.
    pub history: History,
    /// The operations and faults of the main phase.
    pub schedule: Schedule,
    /// All messages, if they were recorded.
    pub journal: Vec<Event>,
    /// The log lines of simulated nodes, in order; the last ten thousand. In a run for a report, each change of a node's
    /// status is a further line.
    pub logs: Vec<LogLine>,
    /// The states of simulated nodes after each of their steps, in order, if they were
    /// [recorded](crate::cluster::ClusterOptions::states); the last five thousand.
    pub states: Vec<NodeState>,
    /// The number of messages and timers that simulated nodes have handled: the work that the run took, on
    /// any machine.
    pub steps: u64,
    /// The properties that have to hold [sometimes](crate::Simulation::sometimes), and did in this run.
    pub reached: Vec<String>,
}

/// Something that makes a run invalid whatever its history says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    /// The time since the beginning of the run. In a [`Reason`] it is by the history's clock, like all times there.
    #[serde(with = "crate::base::history::nanos")]
    pub time: Duration,
    /// A sentence that describes it.
    pub text: String,
}

/// One reason why a run is not valid.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    /// Something that makes a run invalid whatever its history says.
    Problem(Problem),
    /// What a checker found in the history; after those, also how nodes [were changed](crate::nemesis::NodeEvent), and
    /// which [single messages](crate::nemesis::MessageEvent) faults hit. Also a fault that has no [`Effect`](crate::nemesis::Effect).
    Finding(String),
    /// Nodes went on without a majority.
    WithoutMajority(MinorityActivity),
    /// A fault that the nodes in question met.
    Fault(FaultWindows),
    /// Something that may have led to the wrong result.
    PossibleCause(PossibleCause),
    /// A fault that ended before the failure shows. What nodes have agreed on may have gone wrong then.
    EarlierFault(FaultWindows),
}

impl Run {
    /// A run that was not checked: one that is still running, or that was read from its folder.
    pub fn unjudged(history: History, schedule: Schedule, history_start: Duration) -> Self {
        RunRecord::of_history(history, schedule.into(), history_start).into()
    }

    /// The verdict: false beats unknown beats true.
    pub fn verdict(&self) -> Verdict {
        inner::verdict(&self.check_results, !self.problems.is_empty())
    }

    /// Returns the reasons why it is not valid; none if it is.
    pub fn reasons(&self) -> Vec<Reason> {
        self.outline().reasons().into_iter().flat_map(released_reasons).collect()
    }

    /// Returns the [`reasons`](Self::reasons) as text, one sentence each.
    pub fn explanations(&self) -> Vec<String> {
        self.outline().explanations()
    }

    /// Returns what Maelstrom would have done differently, during the run and in its verdict over all checkers.
    pub fn differences(&self) -> Vec<Difference> {
        inner::differences(&self.maelstrom_would, &self.check_results, !self.problems.is_empty())
    }

    /// Returns the warnings of the cluster and of the checkers.
    pub fn all_warnings(&self) -> Vec<String> {
        inner::all_warnings(self.warnings.clone(), &self.check_results)
    }

    /// Messages between nodes per operation, as Maelstrom's `net` checker counts them.
    pub fn messages_per_operation(&self) -> Option<f64> {
        inner::per_operation(self.servers.sent, &self.history)
    }

    /// Returns the bytes between nodes, if it has a [journal](crate::Simulation::journal). [`Report::bytes`](crate::Report::bytes)
    /// needs none.
    pub fn bytes(&self) -> Option<MessageBytes> {
        let operations = self.history.outline().invocations().count();
        Some(self.byte_counter()?.into_bytes(operations as u64))
    }

    /// Returns the time around the failure, by the journal's clock. A simulation that runs again can record the
    /// [states](crate::cluster::ClusterOptions::states) of nodes in it.
    pub fn failure_window(&self) -> RangeInclusive<Duration> {
        self.outline().failure_window()
    }

    /// Returns its record.
    pub(super) fn record(&self) -> RunRecord {
        RunRecord { journal: self.journal.clone(), byte_counter: self.byte_counter(), ..self.outline() }
    }

    pub(super) fn byte_counter(&self) -> Option<ByteCounter> {
        (!self.journal.is_empty()).then(|| ByteCounter::of_journal(&self.journal))
    }

    /// Returns its record without the journal, which may be very long.
    pub(super) fn outline(&self) -> RunRecord {
        let untyped = RunRecord {
            seed: self.seed,
            duration: self.duration,
            history_start: self.history_start,
            check_results: self.check_results.clone(),
            problems: self.problems.iter().map(Problem::to_inner).collect(),
            set_up_failed: self.set_up_failed,
            possible_causes: self.possible_causes.clone(),
            maelstrom_would: self.maelstrom_would.clone(),
            warnings: self.warnings.iter().map(Warning::remark).collect(),
            clients: self.clients,
            servers: self.servers,
            history: self.history.clone(),
            schedule: self.schedule.clone().into(),
            logs: self.logs.clone(),
            states: self.states.clone(),
            steps: self.steps,
            reached: self.reached.clone(),
            ..RunRecord::default()
        };
        untyped.read_back()
    }
}

impl From<RunRecord> for Run {
    fn from(record: RunRecord) -> Self {
        Self {
            seed: record.seed,
            duration: record.duration,
            history_start: record.history_start,
            check_results: record.check_results,
            problems: record.problems.into_iter().map(Problem::from).collect(),
            set_up_failed: record.set_up_failed,
            possible_causes: record.possible_causes,
            maelstrom_would: record.maelstrom_would,
            warnings: record.warnings.into_iter().map(|warning| warning.text).collect(),
            clients: record.clients,
            servers: record.servers,
            history: record.history,
            schedule: record.schedule.into(),
            journal: record.journal,
            logs: inner::with_statuses(record.logs, &record.statuses),
            states: record.states,
            steps: record.steps,
            reached: record.reached,
        }
    }
}

impl Problem {
    fn to_inner(&self) -> inner::Problem {
        inner::Problem::new(self.time, ProblemKind::default(), self.text.clone())
    }
}

impl From<inner::Problem> for Problem {
    fn from(inner::Problem { time, text, .. }: inner::Problem) -> Self {
        Self { time, text }
    }
}

impl Reason {
    pub(super) fn to_inner(&self) -> inner::Reason {
        match self {
            Self::Problem(problem) => inner::Reason::Problem(problem.to_inner()),
            Self::Finding(text) => inner::Reason::Finding(text.clone()),
            Self::WithoutMajority(activity) => inner::Reason::WithoutMajority(activity.clone()),
            Self::Fault(fault) => inner::Reason::Fault(fault.to_inner()),
            Self::PossibleCause(cause) => inner::Reason::PossibleCause(cause.clone()),
            Self::EarlierFault(fault) => inner::Reason::EarlierFault(fault.to_inner()),
        }
    }
}

/// A fault can have several released forms. What has none is a sentence.
fn released_reasons(reason: inner::Reason) -> Vec<Reason> {
    let sentence = Reason::Finding(reason.to_string());
    let faults = |fault| FaultWindows::of_inner(fault).into_iter();

    let released = match reason {
        inner::Reason::Problem(problem) => vec![Reason::Problem(problem.into())],
        inner::Reason::WithoutMajority(activity) => vec![Reason::WithoutMajority(activity)],
        inner::Reason::Fault(fault) => faults(fault).map(Reason::Fault).collect(),
        inner::Reason::PossibleCause(cause) => vec![Reason::PossibleCause(cause)],
        inner::Reason::EarlierFault(fault) => faults(fault).map(Reason::EarlierFault).collect(),
        _ => Vec::new(),
    };
    if released.is_empty() { vec![sentence] } else { released }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_inner().fmt(f)
    }
}
