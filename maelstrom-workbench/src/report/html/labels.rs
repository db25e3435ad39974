//! Short names and kinds for the sentences of a report. The viewer looks them up, so that it never has to
//! parse a sentence.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::{FaultWindow, ReportData, data::description};
use crate::{
    base::history::OperationError,
    harness::{
        nemesis::Fate,
        record::{DiagnosticKind, Run},
    },
};

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Labels {
    /// The label of each fault, keyed by the fault's description.
    faults: BTreeMap<String, FaultLabel>,
    /// The names of the error replies, by the indices of their invocations.
    errors: BTreeMap<usize, String>,
    /// The explanations that add only a time to the headline.
    same_as_headline: BTreeSet<String>,
    does_not_repeat: bool,
    is_of_other_run: bool,
    failed_nodes: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
struct FaultLabel {
    kind: Shape,
    /// The fault's label in a diagram that already shows which node is affected.
    label: String,
}

/// How a fault is drawn.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Shape {
    Window,
    Change,
    Message,
    /// A copy of a message, which is drawn as an arrow of its own.
    Copy,
}

impl Labels {
    pub(super) fn of(run: &Run, data: &ReportData) -> Self {
        let mut labels = Self {
            faults: fault_labels(run),
            errors: error_names(run),
            same_as_headline: same_as_headline(run, &data.headline),
            does_not_repeat: run.warning(DiagnosticKind::DoesNotRepeat).is_some(),
            is_of_other_run: run.is_of_other_run,
            failed_nodes: failed_nodes(run),
        };

        labels.keep_only_for(data);
        labels
    }

    /// Whether a fault is the loss or the delay of one message, and is therefore shown at that message.
    pub(super) fn shows_at_its_message(&self, fault: &FaultWindow) -> bool {
        self.faults.get(&fault.what).is_some_and(|label| matches!(label.kind, Shape::Message))
    }

    /// Removes the labels of faults and operations that the data have left out.
    pub(super) fn keep_only_for(&mut self, data: &ReportData) {
        let faults: BTreeSet<&String> = data.faults.iter().map(|fault| &fault.what).collect();
        self.faults.retain(|what, _| faults.contains(what));

        self.errors.retain(|index, _| data.operations.binary_search_by_key(index, |it| it.index).is_ok());
    }
}

fn fault_labels(run: &Run) -> BTreeMap<String, FaultLabel> {
    let mut labels = BTreeMap::new();

    for fault in run.fault_windows() {
        for window in fault.windows {
            let label = FaultLabel { kind: Shape::Window, label: fault.effect.label() };
            labels.insert(description(&fault.effect, window), label);
        }
    }
    for crash in &run.faults.crashes {
        let label = FaultLabel { kind: Shape::Window, label: "crashed".to_owned() };
        labels.insert(crash.what(&run.schedule.nodes), label);
    }
    for event in &run.faults.changes {
        labels.insert(event.what(), FaultLabel { kind: Shape::Change, label: event.label() });
    }
    for jump in &run.faults.jumps {
        labels.insert(jump.what(), FaultLabel { kind: Shape::Change, label: jump.what() });
    }
    for event in &run.faults.messages {
        let kind = if matches!(event.fault.fate, Fate::Copy(_)) { Shape::Copy } else { Shape::Message };
        labels.insert(event.what(), FaultLabel { kind, label: event.what() });
    }
    labels
}

fn error_names(run: &Run) -> BTreeMap<usize, String> {
    let mut names = BTreeMap::new();

    for (invocation, completion) in run.history.outline().invocations() {
        let failed = completion.filter(|completion| completion.error.is_some());

        if let Some(error) = failed.map(OperationError::of).filter(|error| error.code.is_some()) {
            names.insert(invocation.index, error.name);
        }
    }
    names
}

/// Returns the explanations that only repeat the headline and add the problem's time.
fn same_as_headline(run: &Run, headline: &str) -> BTreeSet<String> {
    let problems = run.problems.iter().filter(|problem| problem.text.eq_ignore_ascii_case(headline));
    problems.map(|problem| run.clock().reason(problem).to_string()).collect()
}

/// Returns the nodes that have failed, in that order. The ends of their logs tell why.
fn failed_nodes(run: &Run) -> Vec<String> {
    let mut nodes = Vec::new();

    for node in run.problems.iter().filter_map(|problem| problem.failed_node.as_ref()) {
        if !nodes.contains(node) {
            nodes.push(node.clone());
        }
    }
    nodes
}
