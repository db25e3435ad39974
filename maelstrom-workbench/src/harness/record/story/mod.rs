//! The *story* of a failing run: a chronological list of its operations and faults, followed by a description
//! of the failure.
//!
//! The text and the page have the same [entries](entry). [`steps`] fits them to a number of lines for the text, [`statuses`] adds what
//! the nodes say of themselves, and [`ending`] the last messages. A model checker's [`trace`] brings its own steps.

mod ending;
mod entry;
mod hit_messages;
mod hops;
mod loop_turn;
mod statuses;
mod steps;
mod trace;

use std::{cmp::Reverse, collections::BTreeSet};

use maelstrom_check::__private::{CompactSort, client_names, sent_requests};

pub use self::entry::StoryTarget;
use self::{
    ending::MAX_SHORT_RUN,
    statuses::Statuses,
    steps::{Detail, StepKind, Steps, ToldStep},
};
pub(crate) use self::{
    entry::Entry,
    trace::{RECOVERY_BEGINS, ToldTraceStep},
};
use super::{
    DiagnosticKind, Reason, Run,
    reasons::{lines_of, suspicion},
};
use crate::{
    Value,
    base::{
        history::{Kind, Operation, OperationError, OperationErrors, nanos::nanos},
        journal::is_client,
    },
    harness::{
        checker::{Verdict, format},
        nemesis::{Fate, FaultSubject, ToldFault},
    },
};

/// The lines of a story and of its nodes' errors. With its headings and remarks, a failure then fits on a screen of 35 lines.
const MAX_LINES: usize = 26;
/// The lines that are left for the steps in any case.
const MIN_LINES_OF_STEPS: usize = 14;

/// How much of a run its story lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoryExtent {
    /// Every step, for a run that was shrunk, in which each step may matter.
    Shrunk,
    /// Only the operations that show the failure, and the last steps before it.
    Excerpt,
}

impl StoryExtent {
    fn max_operations(self) -> usize {
        match self {
            Self::Shrunk => 16,
            Self::Excerpt => 4,
        }
    }

    /// Formats the value of an operation. Any field of a shrunk run may be the cause, so there only a huge field is truncated.
    fn value_of(self, operation: &Operation) -> String {
        const MAX_FIELD_CHARS: usize = 2_000;

        let (Self::Shrunk, Value::Object(fields)) = (self, &operation.value) else {
            return short_value_of(operation);
        };
        let shown = fields.iter().map(|(name, value)| {
            format!(
                "{}:{}",
                Value::from(name.as_str()),
                format::truncated(&value.to_string(), MAX_FIELD_CHARS)
            )
        });

        format!(" {{{}}}", shown.collect::<Vec<_>>().join(","))
    }

    /// Returns the maximum number of fault steps that a story lists. The beginning and the end of a fault are two steps.
    fn max_steps_of_faults(self) -> usize {
        match self {
            Self::Shrunk => 40,
            Self::Excerpt => 6,
        }
    }
}

impl Run {
    /// Returns the [steps](Self::told_steps), and the [conclusions](Self::conclusions) of these reasons.
    pub(crate) fn story(&self, extent: StoryExtent, reasons: &[Reason]) -> Vec<String> {
        let mut conclusions = Vec::new();
        for (number, text) in self.conclusions(reasons).iter().enumerate() {
            let word = if number == 0 { "so" } else { "and" };
            conclusions.extend(format!("{word} {}", text.replace('\n', "\n  ")).lines().map(str::to_owned));
        }

        let taken = conclusions.len() + self.unseen_errors().count();
        [self.lines_of_steps(extent, taken), conclusions].concat()
    }

    /// Returns the steps of the [story](Self::story) in the order of time, including those that do not fit on
    /// a screen.
    pub(crate) fn story_entries(&self, extent: StoryExtent) -> Vec<Entry> {
        if !self.trace_steps.is_empty() {
            return self.trace_entries();
        }

        // The failure of a shrunk run needs all faults that it has kept.
        let max_faults =
            if extent == StoryExtent::Shrunk { usize::MAX } else { extent.max_steps_of_faults() };
        let statuses = Statuses::of(self);
        let steps = self.steps(extent, max_faults, &statuses);

        // A message comes before the status that it has changed.
        let mut entries = self.ending(extent, steps.length()).map_or_default(|it| it.messages);
        entries.extend(steps.entries(&statuses, Detail::Full));
        entries.extend(self.recovery_entry());
        entries.compact_sort_by_key(|entry| entry.time);
        entries
    }

    /// Returns the entry of the operation whose invocation has this index.
    pub(crate) fn operation_entry(&self, index: usize, extent: StoryExtent) -> Option<Entry> {
        let invocation = &self.history.outline().operations()[self.history.position(index)?];
        let text = self.describe_operation(invocation, extent);

        Some(Entry::new(invocation.time, text, StoryTarget::Operation(index)))
    }

    /// Returns the entries of all faults of a run that is still going on. A late message is told where it was sent.
    pub(crate) fn fault_entries(&self) -> Vec<Entry> {
        let faults = self.faults.told(&self.history, &self.schedule.nodes, u64::MAX);
        let steps = self.steps_of_faults(faults, &Statuses::of(self));

        steps.into_iter().map(|step| Entry::new(step.time, step.text, step.target)).collect()
    }

    /// Whether the run has a failure that its steps can explain. No step is to blame for a lack of evidence.
    #[doc(hidden)]
    pub fn has_story(&self) -> bool {
        self.verdict() == Verdict::Invalid || self.discounted_problem().is_some() || self.has_failing_check()
    }

    /// Returns the lines that name the errors within nodes, and what was not simulated.
    pub(crate) fn unseen_errors(&self) -> impl Iterator<Item = String> {
        let errors = self.typed_warnings().filter(|warning| warning.kind == DiagnosticKind::UnseenError);
        errors.chain(self.gaps()).map(|error| format!("  {}", error.text.replace('\n', "\n      ")))
    }

    /// Returns a line for each operation, each fault and the changes of status between them, in the order of time. If some are left
    /// out, the first line counts them. The last messages of a long run follow, if it has its journal.
    #[doc(hidden)]
    pub fn told_steps(&self, extent: StoryExtent) -> Vec<String> {
        self.lines_of_steps(extent, 0)
    }

    /// Returns the lines for the steps and the ending of a story, shortened to fit a screen on which `taken` other lines are
    /// shown.
    fn lines_of_steps(&self, extent: StoryExtent, taken: usize) -> Vec<String> {
        let statuses = Statuses::of(self);
        let steps = self.steps(extent, extent.max_steps_of_faults(), &statuses);
        let ending = self.ending(extent, steps.length()).map_or_default(|ending| ending.lines());

        let max_lines = MAX_LINES.saturating_sub(taken + ending.len()).max(MIN_LINES_OF_STEPS);
        [steps.into_lines(&statuses, max_lines), ending].concat()
    }

    fn steps(&self, extent: StoryExtent, max_faults: usize, statuses: &Statuses<'_>) -> Steps {
        let (operations_until, faults_until) = match extent {
            // Final reads follow a panic, and explain nothing about it.
            StoryExtent::Shrunk if !self.problems.is_empty() => (self.time_of_failure(), u64::MAX),
            StoryExtent::Shrunk => (u64::MAX, u64::MAX),
            StoryExtent::Excerpt => (self.time_of_failure(), self.time_of_failure()),
        };
        let (mut told, further_operations) = self.operation_steps(operations_until, extent);
        let (faults, further_faults) = self.fault_steps(faults_until, max_faults, statuses);

        told.extend(faults);
        told.compact_sort_by_key(|step| (step.time, step.position));
        let mut steps = Steps { told, hit_messages: Vec::new(), further_operations, further_faults };

        // A long run ends with its last messages instead.
        if extent == StoryExtent::Shrunk && steps.length() <= MAX_SHORT_RUN {
            steps.hit_messages = self.hits_of_lasting_faults();
        }
        steps
    }

    /// Returns the texts of the reasons that are no steps. A problem that repeats is there once.
    #[doc(hidden)]
    pub fn conclusions(&self, reasons: &[Reason]) -> Vec<String> {
        let texts = lines_of(reasons.iter().filter(|reason| !reason.is_fault()));
        texts.iter().map(|lines| self.without_addresses_of_processes(&lines.join("\n"))).collect()
    }

    /// Returns the failures of this run that its `shrunk` version lacks, since shrinking keeps only one failure: the first
    /// problem of another kind, and the errors of functions that never succeeded.
    #[doc(hidden)]
    pub fn failures_beyond(&self, shrunk: &Self) -> Vec<String> {
        let problem = self.problems.iter().find(|problem| !shrunk.has_problem(&problem.kind));
        let headline =
            problem.map(|problem| self.without_addresses_of_processes(problem.headline_and_details().0));

        let shown = OperationErrors::of(&shrunk.history);
        let mut unserved = OperationErrors::of(&self.history);
        unserved.retain(|function| {
            let failed: usize = function.errors.iter().map(|error| error.count).sum();
            failed == function.operations && shown.iter().all(|other| other.f != function.f)
        });

        headline.into_iter().chain(unserved.iter().map(ToString::to_string)).collect()
    }

    /// Shortens `` `add` from c7 `` to `` `add` ``, unless the story also names a client `c7`. Nodes write such texts, and know
    /// clients only by their addresses, not as processes.
    pub(crate) fn without_addresses_of_processes(&self, text: &str) -> String {
        let mut pieces = text.split("` from ");
        let mut shorter = pieces.next().unwrap_or_default().to_owned();

        for piece in pieces {
            let end = piece.find(|letter: char| !letter.is_alphanumeric()).unwrap_or(piece.len());
            let (sender, rest) = piece.split_at(end);
            let is_named =
                client_names(&self.history).values().chain(&self.schedule.nodes).any(|name| name == sender);

            shorter.extend(if is_client(sender) && !is_named { ["`", rest] } else { ["` from ", piece] });
        }
        shorter
    }

    /// Returns when the first problem occurred, or else when the history showed the failure.
    pub(crate) fn time_of_failure(&self) -> u64 {
        match self.problems.first().or(self.discounted_problem()) {
            Some(problem) => nanos(problem.time.saturating_sub(self.history_start)),
            None => *suspicion(self).0.end(),
        }
    }

    /// Returns the operations that a checker blames or a failed node was serving, then the last ones that were not refused, and the
    /// number of the others.
    fn operation_steps(&self, until: u64, extent: StoryExtent) -> (Vec<ToldStep>, usize) {
        let max = extent.max_operations();
        let history = &self.history;
        let evidence = self.check_results.iter().flat_map(|(_, result)| &result.evidence().operations);
        let blamed: BTreeSet<usize> = evidence
            .filter_map(|index| history.position(*index))
            .flat_map(|position| [position, history.other_half(position).unwrap_or(position)])
            .collect();

        let entries = history.outline().client_operations();
        let mut invocations: Vec<_> =
            entries.filter(|(_, entry)| entry.kind == Kind::Invoke && entry.time <= until).collect();

        let kind = |position: usize| {
            let operations = history.outline().operations();
            let completion = history.other_half(position).map(|end| &operations[end]);

            if blamed.contains(&position) || self.is_open_at_failed_node(&operations[position], completion) {
                StepKind::Blamed
            } else if completion.is_some_and(|completion| self.is_refusal_before_problem(completion)) {
                StepKind::Refused
            } else {
                StepKind::Operation
            }
        };
        invocations.compact_sort_by_key(|(position, _)| Reverse((kind(*position), *position)));

        let step = |&(position, invocation): &(usize, &Operation)| ToldStep {
            time: invocation.time,
            position,
            kind: kind(position),
            text: self.describe_operation(invocation, extent),
            target: StoryTarget::Operation(invocation.index),
        };
        (invocations.iter().take(max).map(step).collect(), invocations.len().saturating_sub(max))
    }

    /// `process 1 (at n1): read → ok [0,3] after 20 ms`.
    fn describe_operation(&self, invocation: &Operation, extent: StoryExtent) -> String {
        let client = self.history.describe_process(invocation.process);
        let completion = self.history.completion(invocation);
        let outcome = self.outcome(invocation, completion.as_deref(), extent);
        let mark =
            if self.is_open_at_broken_rule(completion.as_deref()) { " (open at the failure)" } else { "" };

        format!("{client}: {}{} → {outcome}{mark}", invocation.f, extent.value_of(invocation))
    }

    /// Whether an operation was refused and was not open when a problem occurred. An operation that was open then may be the
    /// cause, whatever its reply.
    fn is_refusal_before_problem(&self, completion: &Operation) -> bool {
        completion.kind == Kind::Fail
            && (self.problems.is_empty() || !self.is_open_at_failure(Some(completion)))
    }

    /// Whether an operation went to a node whose failure is the first problem, and was still open at that time.
    fn is_open_at_failed_node(&self, invocation: &Operation, completion: Option<&Operation>) -> bool {
        let failed_node = self.problems.first().and_then(|problem| problem.failed_node.as_deref());

        failed_node.is_some_and(|node| self.history.node_of(invocation.process) == Some(node))
            && self.is_open_at_failure(completion)
    }

    /// Whether an operation was open when a node broke a rule of its engine, if that is the first problem. Nothing else points to
    /// such an operation: it gets its usual reply, and need not be the last to begin.
    fn is_open_at_broken_rule(&self, completion: Option<&Operation>) -> bool {
        self.problems.first().is_some_and(|problem| problem.kind.is_broken_rule())
            && self.is_open_at_failure(completion)
    }

    fn is_open_at_failure(&self, completion: Option<&Operation>) -> bool {
        completion.is_none_or(|completion| completion.time >= self.time_of_failure())
    }

    /// Returns the last steps of faults, and the number of the others. Those of single messages are left out first.
    fn fault_steps(&self, until: u64, max: usize, statuses: &Statuses<'_>) -> (Vec<ToldStep>, usize) {
        let mut faults = self.faults.told(&self.history, &self.schedule.nodes, self.time_of_failure());
        faults.retain(|fault| fault.time <= until);
        self.tell_arrivals(&mut faults, self.time_of_failure());
        faults.compact_sort_by_key(|fault| !matches!(fault.subject, FaultSubject::Message(_)));

        let further = faults.len().saturating_sub(max);
        (self.steps_of_faults(faults.split_off(further), statuses), further)
    }

    fn steps_of_faults(&self, mut faults: Vec<ToldFault<'_>>, statuses: &Statuses<'_>) -> Vec<ToldStep> {
        self.add_bodies(&mut faults);

        let step = |ToldFault { time, position, text, subject, hit }| ToldStep {
            time,
            position,
            kind: if matches!(subject, FaultSubject::Message(_)) {
                StepKind::MessageFault
            } else {
                StepKind::Fault
            },
            text: statuses.at(time, &hit).map(|status| format!("{text} {status}")).unwrap_or(text),
            target: self.target_of_fault(subject),
        };
        faults.into_iter().map(step).collect()
    }

    fn target_of_fault(&self, subject: FaultSubject<'_>) -> StoryTarget {
        match subject {
            FaultSubject::Cluster => StoryTarget::Run,
            FaultSubject::Node(node) => StoryTarget::Node(node),
            FaultSubject::Message(event) => {
                // The arrow of a message ends where the original has arrived, and not its copy.
                let to = event.fault.to.to_string();
                let is_at_node =
                    matches!(event.fault.fate, Fate::Copy(_)) && self.schedule.nodes.contains(&to);

                if is_at_node { StoryTarget::Node(to) } else { StoryTarget::Message(event.id) }
            }
        }
    }

    /// `ok [0,3] after 20 ms`.
    fn outcome(&self, invocation: &Operation, completion: Option<&Operation>, extent: StoryExtent) -> String {
        let Some(completion) = completion else { return "not completed".to_owned() };
        let took = format::time(completion.time.saturating_sub(invocation.time));
        let after = if self.lacks_times { String::new() } else { format!(" after {took}") };

        match completion.kind {
            _ if completion.is_one_way() => "sent, one-way".to_owned(),
            Kind::Ok if completion.value != invocation.value => {
                format!("ok{}{after}", extent.value_of(completion))
            }
            Kind::Ok => format!("ok{after}"),
            kind => {
                let request = sent_requests(completion).last().filter(|request| request.name != completion.f);
                let place = request.map_or_default(|request| format!(", in `{}`", request.name));
                format!("{kind}{after}{place}: {}", self.error_in_brief(completion))
            }
        }
    }

    fn error_in_brief(&self, completion: &Operation) -> String {
        let mut error = OperationError::of(completion);

        // The reply to a panic has its text, which the conclusion gives.
        let mut failures = self.problems.iter().filter(|problem| problem.failed_node.is_some());
        if failures.any(|problem| error.text.split('…').all(|part| problem.text.contains(part))) {
            error.text.clear();
        }
        error.to_string().replace('\n', " ")
    }
}

fn short_value_of(operation: &Operation) -> String {
    if operation.value.is_null() { String::new() } else { format!(" {}", format::value(&operation.value)) }
}
