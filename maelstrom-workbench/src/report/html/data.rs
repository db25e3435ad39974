//! The data of a report.

use std::io;

use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use super::{
    Charts, LogEntry, Messages, MissingValues, Operation, Propagation, States, StoryStep, StoryTarget,
    Totals, charts,
    evidence::{Focus, missing_values},
    headline::headline,
    history_time,
    message_rows::Delivery,
    messages::{self, Collector},
    micros, operations, steps, story, text, window,
};
use crate::{
    Value,
    base::{
        history::OperationErrors,
        journal::{self, Event, EventKind},
    },
    harness::{
        checker::{Cycle, LinearizationFailure},
        nemesis::{Effect, FaultWindows, LinkFaultKind, NodeChange},
        record::Run,
    },
    report::findings::{Reduction, TurningPoint},
};

/// The maximum number of sentences in a list.
const MAX_SENTENCES: usize = 50;
/// The maximum length of a sentence, in bytes.
const MAX_SENTENCE: usize = 4_000;

/// How a run was made. The run itself does not know.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunInfo {
    /// The workload's name.
    pub workload: String,
    /// Whether it was simulated. Then its journal has the cause of every message.
    pub is_simulated: bool,
    /// What reproduces it: a command line, or a line of a test.
    pub reproduce: Option<String>,
    /// The options of the run.
    pub options: Value,
    /// How much smaller it is than the failing run from which it was [shrunk](crate::shrink).
    pub shrunk: Option<Reduction>,
    /// A link to the report of that failing run.
    pub whole_run: Option<String>,
    /// The event at which failure became inevitable. For a shrunk run, it refers to the original failing run.
    pub turning_point: Option<TurningPoint>,
}

impl RunInfo {
    /// A simulated run of a workload.
    pub fn new(workload: &str) -> Self {
        Self { workload: workload.to_owned(), is_simulated: true, ..Self::default() }
    }
}

/// The data of a report. Times are in µs by the history's clock, which begins after the handshakes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReportData {
    /// How the run was made.
    pub info: RunInfo,
    /// The version of the workbench.
    pub version: String,
    /// The seed, as text: a reader that takes JSON numbers for floats would change it.
    pub seed: String,
    /// `valid`, `invalid`, `unknown`, or `running`.
    pub verdict: String,
    /// The reasons why it is not valid.
    pub explanations: Vec<String>,
    /// The most frequent errors of operations.
    pub errors: Vec<String>,
    /// What Maelstrom would have done differently.
    pub maelstrom_would: Vec<String>,
    /// Warnings, which do not change the verdict.
    pub warnings: Vec<String>,
    /// The nodes, in order.
    pub nodes: Vec<String>,
    /// The number of concurrent clients.
    pub concurrency: usize,
    /// When the run ended.
    pub end: i64,
    /// When the recovery began, if it is the run of a trace.
    pub recovery: Option<i64>,
    /// When it failed, if that is known.
    pub focus: Option<i64>,
    /// The indices of the operations that the explanation names, in order; the last one shows the failure.
    pub evidence: Vec<usize>,
    /// The cycle of transactions, by the indices of their invocations.
    pub cycle: Option<Cycle>,
    /// Why an operation of a register can't be linearized, by the indices of invocations.
    pub linearization_failure: Option<LinearizationFailure>,
    /// The values that reads among the evidence miss, where clients add integers.
    pub missing_values: Vec<MissingValues>,
    /// Messages between nodes per operation.
    pub messages_per_operation: Option<f64>,
    /// Stable latencies in ms by quantile, where the workload has them.
    pub stable_latencies: Option<Value>,
    /// The totals of the whole run, in words.
    #[serde(default)]
    pub totals: Totals,
    /// The faults.
    pub faults: Vec<FaultWindow>,
    /// Latency and throughput of all operations.
    pub charts: Charts,
    /// The operations, or as many as fit.
    pub operations: Vec<Operation>,
    /// The number of all operations.
    pub operation_count: usize,
    /// The messages, or as many as fit.
    pub messages: Messages,
    /// Whether the last line of the journal was cut off.
    pub is_journal_cut_off: bool,
    /// How values reached the nodes, where clients add integers.
    pub propagation: Option<Propagation>,
    /// The turning point in one sentence; empty if it is not known.
    pub turning_point: String,
    /// The cause of the verdict in a few words; empty if the run is valid.
    pub headline: String,
    /// What led to the failure, in order of time.
    pub story: Vec<StoryStep>,
    /// The log lines of simulated nodes around the failure.
    pub logs: Vec<LogEntry>,
    /// The states of simulated nodes around the failure, where they were recorded.
    pub states: States,
    /// What a person can do next, if the cluster is driven by hand.
    pub by_hand: Option<Controls>,
    /// What the page does not show, one sentence each; empty until the [page](Self::page) is made.
    pub left_out: Vec<String>,
}

/// The controls of a cluster that is [driven by hand](crate::ByHand).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Controls {
    /// The address of the current point.
    pub at: String,
    /// What an author wrote about the next steps, and the address after them, if there are any.
    pub text: Option<(String, Option<String>)>,
    /// The messages in flight and the nodes, each with what can happen to it, and the address that does it.
    pub next: Vec<(String, Vec<(String, String)>)>,
    /// Other links, such as those that continue at random.
    pub further: Vec<(String, String)>,
    /// The number of the first listed step.
    pub first_step: usize,
    /// The last steps so far, with the addresses that go back to them.
    pub path: Vec<(String, String)>,
    /// The ends of other paths, with their addresses.
    pub others: Vec<(String, String)>,
    /// An example of each request of a client, as JSON.
    pub requests: Vec<String>,
    /// A Rust test that repeats the steps.
    pub test: String,
    /// Why the last step was not possible, or empty.
    pub problem: String,
}

/// The time of a fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultWindow {
    /// What it did: `n1 was paused`.
    pub what: String,
    /// The node that it concerns, if it is a single one.
    pub node: Option<String>,
    /// When it began.
    pub start: i64,
    /// When it ended, if it did.
    pub end: Option<i64>,
    /// The messages that it stopped, if it did.
    pub stops: Option<StoppedMessages>,
}

/// The messages that a fault stops.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoppedMessages {
    /// The outcome of the stopped messages, as in [`Messages::end`].
    pub end: u8,
    /// The senders and receivers. An empty list stands for all.
    pub links: Vec<(Vec<String>, Vec<String>)>,
}

impl ReportData {
    /// The data of a run that has its journal.
    pub fn new(run: &Run, info: RunInfo) -> Self {
        Self::of_events(run, info, &run.journal)
    }

    /// The data of a run with the events of its journal. Not all of them are kept.
    pub fn of_events<'e>(run: &Run, info: RunInfo, events: impl IntoIterator<Item = &'e Event>) -> Self {
        let focus = Focus::of(run);
        let mut collector = Collector::new(run, &focus);
        events.into_iter().for_each(|event| collector.take(event));

        Self::collected(run, info, focus, collector)
    }

    /// The data of a run whose journal is in a file.
    ///
    /// # Errors
    /// If the journal can't be read: see [`journal::read`].
    pub fn read(run: &Run, info: RunInfo, journal: impl io::BufRead) -> io::Result<Self> {
        Self::read_around(Focus::of(run), run, info, journal)
    }

    /// The data of a run whose journal is in a file, with the messages of an operation, given by the index of its
    /// invocation, and the [trace](Propagation::trace) of the value that it added.
    ///
    /// # Errors
    /// See [`read`](Self::read).
    pub fn read_operation(
        run: &Run,
        info: RunInfo,
        index: usize,
        journal: impl io::BufRead,
    ) -> io::Result<Self> {
        Self::read_around(Focus::on(run, index), run, info, journal)
    }

    fn read_around(focus: Focus, run: &Run, info: RunInfo, journal: impl io::BufRead) -> io::Result<Self> {
        let mut collector = Collector::new(run, &focus);
        let is_journal_cut_off = journal::read(journal, |event| collector.take(&event))?;

        Ok(Self { is_journal_cut_off, ..Self::collected(run, info, focus, collector) })
    }
}

impl ReportData {
    /// The data of a run that has its journal, with only the last `count` messages and those of its story. Its figures count all.
    pub(crate) fn of_last_messages(run: &Run, info: RunInfo, count: usize) -> Self {
        let focus = Focus::of(run);
        let mut collector = Collector::new(run, &Focus { time: Some(u64::MAX), ..focus.clone() });
        for event in &run.journal {
            collector.take(event);
        }
        let mut data = Self::collected(run, info, focus, collector);

        let first = data.messages.len().saturating_sub(count);
        let is_step =
            |at: usize| data.story.iter().any(|it| it.target == StoryTarget::Message(data.messages.id[at]));
        let kept: Vec<usize> = (0..data.messages.len()).filter(|at| *at >= first || is_step(*at)).collect();

        data.messages.keep(&kept);
        data
    }

    fn collected(run: &Run, info: RunInfo, focus: Focus, collector: Collector) -> Self {
        let (messages, propagation) = collector.finish(run);
        let mut results = run.check_results.iter().map(|(_, check_result)| check_result.result());
        let missing =
            focus.evidence.operations.iter().filter_map(|index| missing_values(&run.history, *index));
        let mut data = Self {
            turning_point: info.turning_point.as_ref().map_or_default(ToString::to_string),
            info,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            seed: run.seed.to_string(),
            verdict: run.verdict().to_string(),
            explanations: sentences(&run.reasons()),
            errors: sentences(&OperationErrors::of(&run.history)),
            maelstrom_would: sentences(&run.differences()),
            warnings: sentences(&run.all_warnings()),
            nodes: run.schedule.nodes.clone(),
            concurrency: run.schedule.concurrency,
            end: end(run),
            recovery: run.recovery_start.map(|time| history_time(time, run.history_start)),
            focus: focus.time.map(micros),
            missing_values: missing.collect(),
            operations: operations::around(run, &focus.evidence.operations),
            operation_count: run.history.outline().invocations().count(),
            evidence: focus.evidence.operations,
            cycle: focus.evidence.cycle,
            linearization_failure: focus.evidence.linearization_failure,
            messages_per_operation: run.messages_per_operation(),
            stable_latencies: results.find_map(|result| result.get("stable-latencies")).cloned(),
            totals: Totals::of(run, &messages, propagation.as_ref()),
            faults: faults(run),
            charts: charts::charts(run),
            messages,
            propagation,
            logs: steps::logs(run, focus.time),
            states: States::of(run),
            ..Self::default()
        };
        data.story = story::story(run, &data);
        data.headline = headline(run, focus.evidence.headline);
        data
    }

    /// Returns what is only counted, or missing.
    pub(super) fn omissions(&self) -> Vec<String> {
        let mut omissions = Vec::new();
        let mut add = |shown: usize, total: usize, what: &str| {
            if shown < total {
                omissions.push(format!(
                    "{shown} of {total} {what} are shown one by one; the rest is only counted"
                ));
            }
        };
        add(self.operations.len(), self.operation_count, "operations");
        add(self.messages.len(), usize::try_from(self.messages.total).unwrap_or(usize::MAX), "messages");
        if let Some(propagation) = &self.propagation {
            add(propagation.values.len(), propagation.total, "values");
        }
        omissions.extend(self.is_journal_cut_off.then(|| journal::CUT_OFF.to_owned()));
        omissions
    }

    /// Halves the individually shown messages, operations, values and faults, to make the page smaller. Items near the failure
    /// and the steps of the story are kept.
    pub(super) fn thin(&mut self) {
        let focus = self.focus.unwrap_or(i64::MIN);
        // The messages were sampled around the same time.
        let lost = self.propagation.as_ref().and_then(Propagation::traced);
        let focus = lost.map_or(focus, |(value, _)| focus.min(value.added + messages::LOSS_TIME));
        let at = self.messages.sent.partition_point(|sent| *sent < focus);
        let targets = self.messages.id.iter().map(|id| StoryTarget::Message(*id));
        self.messages.keep(&self.half(at, targets));

        let at = self.operations.partition_point(|operation| operation.invoked < focus);
        let targets = self.operations.iter().map(|operation| StoryTarget::Operation(operation.index));
        self.operations = self.half(at, targets).into_iter().map(|at| self.operations[at].clone()).collect();

        if let Some(propagation) = &mut self.propagation {
            let at = propagation.values.partition_point(|value| value.added < focus);
            propagation.keep(window(at, propagation.values.len(), propagation.values.len() / 2));
        }
        self.faults.truncate(self.faults.len() / 2 + 1);
    }

    /// Returns the indices of the targets to keep: the half around `at`, and the targets that the story refers to.
    fn half(&self, at: usize, targets: impl ExactSizeIterator<Item = StoryTarget>) -> Vec<usize> {
        let near = window(at, targets.len(), targets.len() / 2);
        // In the end the steps go as well, or a page that is still too large would be thinned for ever.
        let steps = if targets.len() > 2 * self.story.len() { &self.story[..] } else { &[] };

        let is_kept = |(at, target): &(usize, StoryTarget)| {
            near.contains(at) || steps.iter().any(|step| step.target == *target)
        };
        targets.enumerate().filter(is_kept).map(|(at, _)| at).collect()
    }
}

fn end(run: &Run) -> i64 {
    let whole = run.duration.saturating_sub(run.history_start);
    let last = run.history.last().map_or(0, |operation| micros(operation.time));
    i64::try_from(whole.as_micros()).unwrap_or(i64::MAX).max(last)
}

fn faults(run: &Run) -> Vec<FaultWindow> {
    let windows = |FaultWindows { effect, windows }: FaultWindows| {
        let (node, stops) = (effect.node().map(str::to_owned), stops(&effect));
        windows.into_iter().map(move |(start, end)| FaultWindow {
            what: description(&effect, (start, end)),
            node: node.clone(),
            start: micros(start),
            end: end.map(micros),
            stops: stops.clone(),
        })
    };
    let mut faults: Vec<_> = run.fault_windows().into_iter().flat_map(windows).collect();
    faults.extend(run.faults.crashes.iter().map(|crash| {
        let node = &run.schedule.nodes[crash.node];
        FaultWindow {
            what: crash.what(&run.schedule.nodes),
            node: Some(node.clone()),
            start: micros(crash.start),
            end: crash.end.map(micros),
            stops: stops(&Effect::Killed(node.clone())),
        }
    }));
    faults.extend(run.faults.changes.iter().map(|event| FaultWindow {
        what: event.what(),
        node: Some(event.node.clone()),
        start: micros(event.time),
        end: (event.change != NodeChange::Leave).then_some(micros(event.time)),
        stops: None,
    }));
    faults.extend(run.faults.jumps.iter().map(|jump| FaultWindow {
        what: jump.what(),
        node: None,
        start: micros(jump.time),
        end: Some(micros(jump.time)),
        stops: None,
    }));
    faults.extend(run.faults.messages.iter().map(|event| {
        FaultWindow {
            what: event.what(),
            node: [&event.fault.to, &event.fault.from]
                .map(ToString::to_string)
                .into_iter()
                .find(|name| run.schedule.nodes.contains(name)),
            start: micros(event.time),
            end: Some(micros(event.time)),
            stops: None,
        }
    }));
    faults.compact_sort_by_key(|fault| fault.start);
    faults
}

/// Describes what a fault did from its start to its end, which are in ns.
pub(super) fn description(effect: &Effect, (start, end): (u64, Option<u64>)) -> String {
    match effect {
        Effect::Killed(node) if end.map(micros) == Some(micros(start)) => {
            format!("{node} was killed and restarted")
        }
        _ => effect.to_string(),
    }
}

fn stops(effect: &Effect) -> Option<StoppedMessages> {
    let (end, links) = match effect {
        Effect::Partition([here, there]) => {
            let (here, there) = (here.clone(), there.clone());
            (EventKind::Partitioned, vec![(here.clone(), there.clone()), (there, here)])
        }
        Effect::Blocked { receiver, senders } => {
            (EventKind::Partitioned, vec![(senders.clone(), vec![receiver.clone()])])
        }
        Effect::Killed(node) => (EventKind::ReceiverDown, vec![(Vec::new(), vec![node.clone()])]),
        Effect::Messages(LinkFaultKind::Loss) => (EventKind::Lost, vec![(Vec::new(), Vec::new())]),
        Effect::Held { .. }
        | Effect::HeldBetween(_)
        | Effect::Paused(_)
        | Effect::WrongClock { .. }
        | Effect::Messages(_) => {
            return None;
        }
    };
    Some(StoppedMessages { end: Delivery::after(end).code(), links })
}

/// Returns texts, not too many and not too long.
fn sentences<T: ToString>(texts: &[T]) -> Vec<String> {
    let further = texts.len().saturating_sub(MAX_SENTENCES);
    let shown = texts.iter().take(MAX_SENTENCES).map(|text| text::cut(&text.to_string(), MAX_SENTENCE));
    shown.chain((further > 0).then(|| format!("… and {further} more, in results.json"))).collect()
}
