//! The summary of a test: its verdict, the reasons, and key figures.

use std::{fmt::Write, fs};

use maelstrom_check::__private::format;
pub(super) use maelstrom_workbench::__private::harmless_line as printable;
use maelstrom_workbench::{
    __private::{
        DiagnosticKind, StoryExtent,
        html::{OutcomeCounts, describe_stable_latencies},
        results,
    },
    OperationErrors, Run, Value,
    checker::Verdict,
    history::History,
    run_report::RunInfo,
};

use crate::{
    Status,
    arguments::{Flags, Plan, command_line, warnings},
    style::Style,
    test::Outcome,
};

/// The number of lines with the same label; the results have all.
const MAX_ROWS: usize = 8;

/// The options for a longer diagnosis that a summary may suggest. They are those that the command accepts, and that would make a
/// difference.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Suggestions {
    None,
    Time,
    TimeAndShrink,
}

/// Prints what follows the [`figures`]: Maelstrom's closing line, if there is one.
pub(super) fn print_closing(plan: &Plan, outcome: &Outcome) {
    let closing = match outcome.status {
        Status::Judged(Verdict::Valid) => "\nEverything looks good! ヽ(‘ー`)ノ\n",
        Status::Judged(Verdict::Invalid) => "\nAnalysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻\n",
        Status::Judged(Verdict::Unknown) => {
            "\nErrors occurred during analysis, but no anomalies found. ಠ~ಠ\n"
        }
        Status::Interrupted(_) => "\nInterrupted.\n",
        Status::Failed => "",
    };
    print!("{}{closing}", maelstroms_results(plan, outcome).unwrap_or_default());
}

/// Returns the results as Maelstrom prints them, for scripts that search its output. Only compatibility mode has them.
fn maelstroms_results(plan: &Plan, outcome: &Outcome) -> Option<String> {
    if !plan.cluster.compat || !matches!(outcome.status, Status::Judged(_)) {
        return None;
    }

    let text = fs::read_to_string(outcome.store.path().join("results.edn")).ok()?;
    let lines: Vec<String> = text.lines().map(printable).collect();
    Some(format!("\n{}\n", lines.join("\n")))
}

/// Adds what has led to the verdict, in the order of time: in the shrunk run, if there is one.
fn add_story(lines: &mut Lines, Outcome { run, diagnosis, .. }: &Outcome) {
    if run.set_up_failed {
        // The results for an empty history do not matter.
        lines.rows("because", &run.problems.iter().map(|problem| &problem.text).collect::<Vec<_>>());
    } else if let Some(shrunk) = &diagnosis.shrunk {
        lines.row("shrunk", &shrunk.to_string());
        lines.rows("before shrinking", &run.failures_beyond(&shrunk.run));
    } else if run.has_story() {
        lines.row(
            "steps",
            &diagnosis.with_statuses.as_ref().unwrap_or(run).told_steps(StoryExtent::Excerpt).join("\n"),
        );
        lines.rows("because", &run.conclusions(&run.reasons()));
    } else {
        lines.rows("because", &run.reasons());
    }
}

/// Adds the turning point of an invalid simulation, and what its diagnosis lacks.
fn add_diagnosis(
    lines: &mut Lines,
    plan: &Plan,
    Outcome { run, status, diagnosis, .. }: &Outcome,
    suggestions: Suggestions,
) {
    let is_interrupted = matches!(status, Status::Interrupted(_));
    let is_invalid = *status != Status::Failed && run.verdict() == Verdict::Invalid;

    // The warnings of a run that does not repeat say why there is none.
    if !plan.test.simulate || !is_invalid || diagnosis.evidence.is_some() {
        return;
    }

    lines.rows("hint", diagnosis.lack_of_statuses().as_slice());
    if let Some(turning_point) = &diagnosis.turning_point {
        lines.row("turning point", &turning_point.to_string());
    }

    if plan.diagnosis_time.is_some_and(|time| time.is_zero()) {
        return;
    }
    if is_interrupted {
        lines.row("diagnosis", "it was interrupted");
    } else if diagnosis.is_cut_short {
        let advice = if suggestions == Suggestions::None { "" } else { "; `--diagnosis-time` gives it more" };
        lines.row("diagnosis", &format!("it ran out of time{advice}"));
    }

    match (&diagnosis.shrunk, &diagnosis.store_error) {
        (None, _) if !is_interrupted => {
            // With a time of its own, a diagnosis that is made at all is thorough already.
            let was_brief = plan.diagnosis_time.is_none() || run.has_hit_slow_limit();
            let would_help = suggestions == Suggestions::TimeAndShrink && was_brief;

            let advice = if would_help { "; `--shrink` searches longer" } else { "" };
            lines.row("shrunk", &format!("no smaller run was found that fails in the same way{advice}"));
        }
        (Some(_), Some(error)) => eprintln!("{error}"),
        _ => {}
    }
}

fn add_measurements(lines: &mut Lines, plan: &Plan, run: &Run) {
    lines.rows("errors", &OperationErrors::of(&run.history));
    if run.set_up_failed {
        return;
    }

    let results = results::results(run, None, &RunInfo::default());
    lines.row("availability", &availability(&run.history));
    lines.row("messages", &messages(&results));
    lines.rows("traffic", run.bytes().filter(|bytes| bytes.total() > 0).as_slice());
    if let Some(latencies) = stable_latencies(&results) {
        lines.row("stable after", &latencies);
        let mean = plan.cluster.latency.mean.as_millis();
        if mean > 0 && !plan.cluster.compat {
            // `Quirk::OneMessageAtATime`: in Maelstrom, a message waits for the one before it, and not for partitions.
            lines.row("", &format!("(in Maelstrom up to {mean} ms less, and time-outs may come earlier)"));
        }
    }
}

/// Returns the summary, which begins with the verdict.
pub(super) fn figures(plan: &Plan, outcome: &Outcome, suggestions: Suggestions) -> String {
    let (run, test) = (&outcome.run, &plan.test);
    let mut lines = Lines::default();
    let host = if test.simulate { "simulated" } else { "processes" };
    let nodes = count(plan.cluster.nodes.len(), "node");
    let fell_behind = run.warning(DiagnosticKind::FellBehind).is_some();
    let caveat = if fell_behind { ", but the run fell behind" } else { "" };
    let verdict_colour = if outcome.status == Status::Failed { Verdict::Invalid } else { run.verdict() };
    lines.verdict(
        plan.workload.name(),
        (verdict_colour, &verdict(outcome)),
        &format!("{caveat} ({nodes}, {host}, seed {})", run.seed),
    );
    add_story(&mut lines, outcome);
    add_diagnosis(&mut lines, plan, outcome, suggestions);
    lines.rows("warnings", &[warnings::for_summary(), run.all_warnings()].concat());
    if run.verdict() == Verdict::Valid {
        // For a run that is not valid, the changes already appear among the steps or the reasons.
        lines.rows("changes", run.faults.summary_of_changes(u64::MAX).as_slice());
    }
    // The measurements describe the whole run, so omit them after shrinking. `explain` and the report have
    // them.
    if outcome.diagnosis.shrunk.is_none() {
        add_measurements(&mut lines, plan, run);
    }
    lines.rows("Maelstrom would", &run.differences());
    // A warning says why one is missing.
    for (label, path) in [("results", outcome.store.path()), ("report", &outcome.store.report())] {
        if path.exists() {
            lines.verbatim(label, &path.display().to_string());
        }
    }
    let clients = Some(run.schedule.concurrency).filter(|clients| *clients != plan.cluster.concurrency);
    let suits_maelstrom = Flags::new(test).contrary_to_maelstrom().next().is_none();
    // Maelstrom treats some names that begin with `c` as those of clients.
    if suits_maelstrom && !plan.cluster.nodes.iter().any(|node| node.starts_with('c')) {
        lines.verbatim("in Maelstrom", &command_line::for_maelstrom(plan, clients));
    }
    if outcome.diagnosis.evidence.is_some() {
        lines.verbatim("its options", &command_line::for_workbench(plan, run.seed));
    } else if outcome.status != Status::Judged(Verdict::Valid) {
        lines.verbatim("reproduce", &command_line::for_workbench(plan, run.seed));
        if test.simulate && !run.set_up_failed && !matches!(outcome.status, Status::Interrupted(_)) {
            lines.row("step debugger", "the same with `MAELSTROM_STEP=1` before it, from the last good step");
        }
    }
    lines.0
}

fn verdict(outcome: &Outcome) -> String {
    match outcome.status {
        Status::Judged(verdict) => verdict.to_string(),
        Status::Interrupted(_) => format!("{}, interrupted", outcome.run.verdict()),
        Status::Failed if outcome.run.set_up_failed => "a node did not start".to_owned(),
        Status::Failed => "a node crashed".to_owned(),
    }
}

/// Summarises the outcomes of a history, as `98 % of 50 operations: ok 49, failed 0, indeterminate 1`.
pub(super) fn availability(history: &History) -> String {
    let counts @ OutcomeCounts { ok, failed, indeterminate, open } = OutcomeCounts::of(history);
    let operations = counts.total();
    if operations == 0 {
        return "no operations".to_owned();
    }

    let outcomes = format!("ok {ok}, failed {failed}, indeterminate {indeterminate}");

    // The fraction of a run that ended early is that of the completed operations.
    if open > 0 {
        return format!("{}: {outcomes}, unfinished {open}", count(operations, "operation"));
    }

    format!("{} of {}: {outcomes}", format::percent(ok, operations), count(operations, "operation"))
}

pub(super) fn messages(results: &Value) -> String {
    let per_op = |who: &str| at(results, &["net", who, "msgs-per-op"]);
    if let (Some(Value::Float(servers)), Some(Value::Float(all))) = (per_op("servers"), per_op("all")) {
        return format!("{servers:.2} between nodes per operation, {all:.2} with those of clients");
    }
    let sent = at(results, &["net", "all", "send-count"]);
    format!("{} in all, and no operations", sent.unwrap_or(&0.into()))
}

pub(super) fn stable_latencies(results: &Value) -> Option<String> {
    describe_stable_latencies(|name| at(results, &["workload", name]))
}

pub(super) fn at<'v>(value: &'v Value, names: &[&str]) -> Option<&'v Value> {
    names.iter().try_fold(value, |value, name| value.get(name))
}

/// Formats a count with its noun: `1 node`, `5 nodes`.
pub(super) fn count(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

#[derive(Default)]
pub(super) struct Lines(pub(super) String);

impl Lines {
    /// Adds a labelled row of prose.
    pub(super) fn row(&mut self, label: &str, text: &str) {
        let style = Style::of_stdout();
        self.add(label, text.lines().map(|line| style.prose(&printable(line))));
    }

    /// Adds a labelled row with a command or a path. It is not styled, since readers copy it.
    pub(super) fn verbatim(&mut self, label: &str, text: &str) {
        self.add(label, text.lines().map(printable));
    }

    /// Adds the words of a verdict in its colour, and what follows them.
    pub(super) fn verdict(&mut self, label: &str, (verdict, words): (Verdict, &str), rest: &str) {
        self.add(label, [Style::of_stdout().verdict(verdict, words) + &printable(rest)]);
    }

    fn add(&mut self, label: &str, lines: impl IntoIterator<Item = String>) {
        // Further lines have no label.
        for (k, line) in lines.into_iter().enumerate() {
            let label = if k == 0 { label } else { "" };
            let row = format!("{label:<16} {line}");
            writeln!(self.0, "{}", row.trim_end()).expect("strings take all");
        }
    }

    pub(super) fn rows(&mut self, label: &str, texts: &[impl ToString]) {
        for (k, text) in texts.iter().take(MAX_ROWS).enumerate() {
            self.row(if k == 0 { label } else { "" }, &text.to_string());
        }
        if texts.len() > MAX_ROWS {
            self.row("", &format!("… and {} more, in results.json", texts.len() - MAX_ROWS));
        }
    }
}
