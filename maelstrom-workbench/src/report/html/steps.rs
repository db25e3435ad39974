//! What nodes did, step by step: their states, their statuses and their log lines.
//!
//! The table of states is built from `Debug` texts. Nodes implement `Debug` anyway, so the table needs no further trait
//! and no schema. In return, a handwritten `Debug` in another format appears as a single column of text.

use std::collections::{HashMap, HashSet};

use maelstrom::engine::LogLine;
use serde::{Deserialize, Serialize};

use super::{history_time, micros, text, window};
use crate::{
    base::journal::Cause,
    harness::{
        checker::{Verdict, format},
        node::SIMULATED_EPOCH,
        record::{NodeState, Run, StatusChange},
    },
};

/// The number of log lines, and the length of one, in bytes.
const MAX_LOGS: usize = 3_000;
const MAX_LOG: usize = 500;
/// The length of a status, and of the names of a step's timers, in bytes.
const MAX_STATUS: usize = 100;
/// The length of a state, and of all different states, in bytes.
const MAX_STATE: usize = 10_000;
const MAX_STATES_SIZE: usize = 8_000_000;

/// A log line of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogEntry {
    /// When it was written, in µs by the history's clock.
    pub time: i64,
    /// The node.
    pub node: String,
    /// The text.
    pub text: String,
}

/// The states of nodes after their steps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct States {
    /// The states, formatted with `Debug`.
    pub texts: Vec<String>,
    /// The steps: the time in µs by the history's clock, the node's index, the number of the message that it handled or -1 for
    /// a timer, and the index of its state.
    pub steps: Vec<(i64, usize, i64, usize)>,
}

/// The status that a node has from a time on, in µs by the history's clock.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ShownStatus {
    time: i64,
    node: String,
    status: String,
}

pub(super) fn statuses(run: &Run) -> Vec<ShownStatus> {
    let shown = |change: &StatusChange| ShownStatus {
        time: history_time(change.time, run.history_start),
        node: change.node.to_string(),
        status: text::cut(&change.status, MAX_STATUS),
    };
    run.statuses.iter().map(shown).collect()
}

/// Returns the handlers of the steps that handled no message, by their positions in [`States::steps`].
pub(super) fn timers(run: &Run) -> Vec<(usize, String)> {
    let of_timers = shown_states(run).iter().enumerate().filter(|(_, state)| state.cause == Cause::Timer);

    let named = of_timers.filter_map(|(position, state)| {
        let handlers = run.timer_handlers.get(&(state.time, state.node))?;
        Some((position, text::cut(&format::list(handlers, "and"), MAX_STATUS)))
    });
    named.collect()
}

fn time_of(run: &Run, line: &LogLine) -> i64 {
    history_time(line.time.saturating_sub(SIMULATED_EPOCH), run.history_start)
}

/// Returns the log lines around a time, in ns by the history's clock, or the last ones.
pub(super) fn logs(run: &Run, focus: Option<u64>) -> Vec<LogEntry> {
    let entries = run.logs_without_statuses().map(|log| LogEntry {
        time: time_of(run, log),
        node: log.node.as_deref().unwrap_or("?").to_owned(),
        text: text::cut(&log.text, MAX_LOG),
    });
    let mut all: Vec<_> = entries.collect();
    let at = focus.map_or(all.len(), |focus| all.partition_point(|log| log.time <= micros(focus)));
    all.drain(window(at, all.len(), MAX_LOGS)).collect()
}

/// Returns all states of a run if they fit, and otherwise those that lead to its failure.
fn shown_states(run: &Run) -> &[NodeState] {
    let last = last_that_fit(&run.states);
    if last.len() == run.states.len() || run.verdict() != Verdict::Invalid {
        return last;
    }

    let end = *run.failure_window().end();
    match run.states.partition_point(|state| state.time <= end) {
        0 => last,
        until_failure => last_that_fit(&run.states[..until_failure]),
    }
}

fn last_that_fit(states: &[NodeState]) -> &[NodeState] {
    let (mut size, mut counted) = (0, HashSet::new());
    let fitting = states.iter().rev().take_while(|&state| {
        if counted.insert(&state.text) {
            size += state.text.len().min(MAX_STATE);
        }
        size <= MAX_STATES_SIZE
    });

    &states[states.len() - fitting.count()..]
}

impl States {
    pub(super) fn of(run: &Run) -> Self {
        let (mut states, mut known) = (Self::default(), HashMap::new());
        for state in shown_states(run) {
            let text = *known.entry(&*state.text).or_insert_with(|| {
                states.texts.push(text::cut(&state.text, MAX_STATE));
                states.texts.len() - 1
            });
            let message = match state.cause {
                Cause::Message(id) => i64::try_from(id).unwrap_or(i64::MAX),
                _ => -1,
            };
            states.steps.push((history_time(state.time, run.history_start), state.node, message, text));
        }
        states
    }
}
