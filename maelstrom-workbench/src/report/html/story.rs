//! The story of a run on its page: the entries that the text has too, the report's own [clues], and at last the failure.

use std::collections::BTreeSet;

use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use super::{Delivery, MessageRow, ReportData, clues, history_time, micros};
pub use crate::harness::record::StoryTarget;
use crate::harness::record::{Diagnostic, DiagnosticKind, Entry, Run, StoryExtent};

/// The maximum number of problems that the story lists, and also of operations that show the failure.
const MAX_EVIDENCE: usize = 9;
/// The maximum number of different errors that the story lists.
const MAX_ERRORS: usize = 3;

/// A step on the way to a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoryStep {
    /// When it happened, in µs by the history's clock.
    pub time: i64,
    /// What happened.
    pub text: String,
    /// Where to see it.
    pub target: StoryTarget,
}

impl StoryStep {
    fn of(entry: Entry) -> Self {
        Self { time: micros(entry.time), text: entry.text, target: entry.target }
    }
}

/// Returns the steps of a run that is not valid, in order of time. The failure is the last one, even if the run went on after it.
pub(super) fn story(run: &Run, data: &ReportData) -> Vec<StoryStep> {
    let mut problems = problems(run, data);
    if run.is_unchecked || data.explanations.is_empty() {
        return problems;
    }

    let first_problem = (!problems.is_empty()).then(|| problems.remove(0));
    let mut steps = told_steps(run, data);
    steps.extend(run.possible_causes.iter().map(|cause| clues::possible_cause(data, cause)));
    for clue in clues::lost_value(data) {
        // The clue replaces the entry for the same lost message, since it says more. Both times were rounded
        // to µs.
        let is_of_message = matches!(clue.target, StoryTarget::Message(_));
        steps
            .retain(|step| !is_of_message || step.target != clue.target || step.time.abs_diff(clue.time) > 1);
        steps.push(clue);
    }
    steps.extend(problems);
    steps.compact_sort_by_key(|step| step.time);

    let failure =
        first_problem.or_else(|| take_last_evidence(&mut steps, data)).or_else(|| finding(run, data));
    steps.extend(failure);
    steps
}

/// Returns the entries of the story, and the operations that show the failure, which the story may have left
/// out for lack of space.
fn told_steps(run: &Run, data: &ReportData) -> Vec<StoryStep> {
    let extent = if data.info.shrunk.is_some() { StoryExtent::Shrunk } else { StoryExtent::Excerpt };
    let mut entries = if run.has_story() { run.story_entries(extent) } else { Vec::new() };

    let mut needed = data.evidence[data.evidence.len().saturating_sub(MAX_EVIDENCE)..].to_vec();
    needed.extend(clues::stale_write(data));
    if entries.is_empty() && needed.is_empty() {
        needed.extend(first_errors(data));
    }
    for index in needed {
        if entries.iter().all(|entry| entry.target != StoryTarget::Operation(index)) {
            entries.extend(run.operation_entry(index, extent));
        }
    }

    let mut steps: Vec<StoryStep> = entries.into_iter().map(StoryStep::of).collect();
    for step in &mut steps {
        if let StoryTarget::Operation(index) = step.target
            && data.evidence.contains(&index)
        {
            step.text = clues::with_evidence(data, index, &step.text);
        }
    }
    steps
}

/// Returns the first operation with each error, for runs in which too little succeeded to show a failure.
fn first_errors(data: &ReportData) -> impl Iterator<Item = usize> {
    let mut known = BTreeSet::new();
    let failed = data.operations.iter().filter(move |it| it.outcome != "ok" && known.insert(&it.error));

    failed.take(MAX_ERRORS).map(|operation| operation.index)
}

/// Removes the operation that shows the failure, and returns it with the time of its result.
fn take_last_evidence(steps: &mut Vec<StoryStep>, data: &ReportData) -> Option<StoryStep> {
    let index = *data.evidence.last()?;
    let position = steps.iter().position(|step| step.target == StoryTarget::Operation(index))?;
    let step = steps.remove(position);

    let completed = clues::find(data, index).and_then(|operation| operation.completed);
    Some(StoryStep { time: completed.unwrap_or(step.time), ..step })
}

/// Returns the story's step for the failure of a run whose checker blames no operation.
fn finding(run: &Run, data: &ReportData) -> Option<StoryStep> {
    let text = data.explanations.first().filter(|_| run.has_story())?;

    Some(StoryStep { time: data.end, text: text.clone(), target: StoryTarget::Run })
}

/// Returns the first problem of each kind.
fn problems(run: &Run, data: &ReportData) -> Vec<StoryStep> {
    // A live cluster goes on after a crash, so each one is an event of its own.
    let is_live_crash = |problem: &Diagnostic| run.is_unchecked && problem.kind == DiagnosticKind::Crash;
    let mut kinds = BTreeSet::new();
    let told = run.problems.iter().filter(|problem| kinds.insert(&problem.kind) || is_live_crash(problem));

    let step = |problem: &Diagnostic| {
        let time = history_time(problem.time, run.history_start);
        let node = run.node_of_failing_step(problem).map(StoryTarget::Node);
        let target = node.unwrap_or_else(|| target_at(time, data, problem));

        StoryStep { time, text: problem.text.clone(), target }
    };
    told.take(MAX_EVIDENCE).map(step).collect()
}

/// Returns what the story links to for a problem such as a malformed reply: the message that was delivered, or else sent, at the
/// problem's time. Unless there is exactly one such message, returns the failed node, or else the run.
fn target_at(time: i64, data: &ReportData, problem: &Diagnostic) -> StoryTarget {
    // Both times were rounded to µs.
    let is_then = |other: i64| (other - time).abs() <= 1;
    let is_at = |node: &str| problem.failed_node.as_ref().is_none_or(|failed| failed == node);
    let delivered = data.messages.rows().filter(|it| {
        it.delivery() == Delivery::Received && it.ended().is_some_and(is_then) && is_at(it.dest())
    });

    let mut messages: Vec<u64> = delivered.map(MessageRow::id).collect();
    if messages.is_empty() {
        messages.extend(
            data.messages.rows().filter(|it| is_then(it.sent()) && is_at(it.src())).map(MessageRow::id),
        );
    }

    match (&messages[..], &problem.failed_node) {
        ([only], _) => StoryTarget::Message(*only),
        (_, Some(node)) => StoryTarget::Node(node.clone()),
        (_, None) => StoryTarget::Run,
    }
}
