//! One run: its history and messages, and what checkers say of them.

mod reasons;
mod verdict;

use std::time::Duration;

use maelstrom::engine::LogLine;
use maelstrom_check::checker::CheckResult;
use serde::{Deserialize, Serialize};

pub(crate) use self::reasons::lines_of;
pub use self::{
    reasons::{MinorityActivity, Reason},
    verdict::judge,
};
use super::possible_cause::PossibleCause;
use crate::{
    Difference,
    base::{
        history::History,
        journal::{Cause, Event},
    },
    harness::schedule::Schedule,
};

/// A run with one seed, and its verdict.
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

/// The numbers of messages, as Maelstrom's `net` checker counts them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Messages sent.
    pub sent: u64,
    /// Messages received.
    pub received: u64,
}

/// The state of a simulated node after a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeState {
    /// The time since the beginning of the run.
    pub time: Duration,
    /// The node's index.
    pub node: usize,
    /// The message that it handled, or a timer.
    pub cause: Cause,
    /// Its state, formatted with `Debug`.
    pub text: String,
}

/// Something that makes a run invalid whatever its history says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    /// The time since the beginning of the run.
    #[serde(with = "crate::base::history::nanos")]
    pub time: Duration,
    /// A sentence that describes it.
    pub text: String,
}

impl Run {
    /// A run that was not checked: one that is still running, or that was read from its folder.
    pub fn unjudged(history: History, schedule: Schedule, history_start: Duration) -> Self {
        let last = history.last().map_or(0, |operation| operation.time);
        let duration = history_start + Duration::from_nanos(last);
        let history = history.with_nodes_of_clients(schedule.nodes_of_workers());
        Self { seed: schedule.seed, duration, history_start, history, schedule, ..Self::default() }
    }
}
