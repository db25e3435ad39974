//! What nodes did, step by step: their states, their statuses and their log lines.
//!
//! The table of states is built from `Debug` texts. Nodes implement `Debug` anyway, so the table needs no further trait
//! and no schema. In return, a handwritten `Debug` in another format appears as a single column of text.

use std::{
    collections::{BTreeMap, HashSet},
    ops::Range,
};

use maelstrom::engine::LogLine;
use serde::{Deserialize, Serialize};

use super::{history_time, long_states, micros, table::number_of, text, window};
use crate::harness::{
    checker::{Verdict, format},
    node::SIMULATED_EPOCH,
    record::{NodeState, Run, StatusChange},
};

/// The maximum number of log lines. `MAX_LOG` limits the length of each, in bytes.
const MAX_LOGS: usize = 3_000;
const MAX_LOG: usize = 500;
/// The maximum length of a status, and of the names of a step's timers, in bytes.
const MAX_STATUS: usize = 100;
/// The maximum total length of all different states, once they are abridged, in bytes.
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
    /// The states, formatted with `Debug`. Long ones have `… 900 more` for entries that stay the same.
    pub texts: Vec<String>,
    /// The steps: the time in µs by the history's clock, the node's index, the number of the message that it handled or -1 for
    /// a timer, and the index of its state.
    pub steps: Vec<(i64, usize, i64, usize)>,
}

/// The status that a node has from a time on, in µs by the history's clock.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ShownStatus {
    pub(super) time: i64,
    pub(super) node: String,
    pub(super) status: String,
}

/// The details of a step that [`States`] does not have.
#[derive(Clone, Debug)]
pub(super) struct StepDetails {
    /// The handlers that ran in the step, if it handled no message and they are known.
    pub(super) timers: Option<String>,
    /// The node's status, if the step has changed it.
    pub(super) status: Option<String>,
    pub(super) has_restarted: bool,
}

pub(super) fn statuses(run: &Run) -> Vec<ShownStatus> {
    let shown = |change: &StatusChange| ShownStatus {
        time: history_time(change.time, run.history_start),
        node: change.node.to_string(),
        status: text::cut(&change.status, MAX_STATUS),
    };
    run.statuses.iter().map(shown).collect()
}

/// Returns the details of the steps that are shown, in their order.
pub(super) fn details(run: &Run, shown: &States) -> Vec<StepDetails> {
    let Some((last, ..)) = shown.steps.last() else { return Vec::new() };
    let end = run.states.partition_point(|state| history_time(state.time, run.history_start) <= *last);

    let details = |state: &NodeState| StepDetails {
        timers: (!state.handlers.is_empty())
            .then(|| text::cut(&format::list(&state.handlers, "and"), MAX_STATUS)),
        status: state.status.as_deref().map(|status| text::cut(status, MAX_STATUS)),
        has_restarted: state.has_restarted,
    };
    run.states[end.saturating_sub(shown.steps.len())..end].iter().map(details).collect()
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

/// Returns the texts of a run's states. Each is compared with its node's next one, and the last ones with each other.
fn abridged_texts(states: &[NodeState]) -> Vec<String> {
    let (mut compared, mut last) = (Vec::new(), BTreeMap::new());
    for (at, state) in states.iter().enumerate() {
        compared.extend(last.insert(state.node, at).map(|before| [before, at]));
    }
    compared.extend(last.values().zip(last.values().skip(1)).map(|(one, other)| [*one, *other]));

    let texts: Vec<&str> = states.iter().map(|state| &*state.text).collect();
    long_states::abridged(&texts, &compared)
}

/// Returns the positions of all states of a run if their texts fit, and otherwise of those that lead to its failure.
fn shown_states(run: &Run, texts: &[String]) -> Range<usize> {
    let last = last_that_fit(texts);
    if last.start == 0 || run.verdict() != Verdict::Invalid {
        return last;
    }

    // The range ends at a whole µs, so that `details` can find it again by its time.
    let end = run.failure_window().end().saturating_sub(run.history_start).as_micros();
    match run.states.partition_point(|state| state.time.saturating_sub(run.history_start).as_micros() <= end)
    {
        0 => last,
        until_failure => last_that_fit(&texts[..until_failure]),
    }
}

fn last_that_fit(texts: &[String]) -> Range<usize> {
    let (mut size, mut counted) = (0, HashSet::new());
    let fitting = texts.iter().rev().take_while(|&text| {
        if counted.insert(text) {
            size += text.len();
        }
        size <= MAX_STATES_SIZE
    });

    texts.len() - fitting.count()..texts.len()
}

impl States {
    pub(super) fn of(run: &Run) -> Self {
        let texts = abridged_texts(&run.states);
        let shown = shown_states(run, &texts);
        let (texts, positions) = long_states::distinct(texts[shown.clone()].iter().map(String::as_str));

        let step = |(state, text): (&NodeState, usize)| {
            (history_time(state.time, run.history_start), state.node, number_of(state.cause), text)
        };
        Self {
            texts: texts.into_iter().map(str::to_owned).collect(),
            steps: run.states[shown].iter().zip(positions).map(step).collect(),
        }
    }
}
