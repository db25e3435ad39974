//! The summary of a test: its verdict, the reasons, and key figures.

use std::fmt::Write;

use maelstrom_workbench::{OperationErrors, Value, checker::Verdict, results, run_report::RunInfo};

use crate::{
    Status,
    arguments::{Plan, command_line, warnings},
    test::Outcome,
};

/// The number of lines with the same label; the results have all.
const MAX_ROWS: usize = 8;

/// Prints the summary, with Maelstrom's closing line at the end if there is one.
pub(super) fn print(plan: &Plan, outcome: &Outcome) {
    let closing = match outcome.status {
        Status::Judged(Verdict::Valid) => "\nEverything looks good! ヽ(‘ー`)ノ\n",
        Status::Judged(Verdict::Invalid) => "\nAnalysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻\n",
        Status::Judged(Verdict::Unknown) => {
            "\nErrors occurred during analysis, but no anomalies found. ಠ~ಠ\n"
        }
        Status::Interrupted(_) => "\nInterrupted.\n",
        Status::Failed => "",
    };
    print!("{}{closing}", figures(plan, outcome));
}

/// Prints the turning point and the shrunk run of an invalid simulation.
pub(super) fn print_diagnosis(plan: &Plan, Outcome { status, diagnosis, store, .. }: &Outcome) {
    if !plan.test.simulate || *status != Status::Judged(Verdict::Invalid) {
        return;
    }

    let mut lines = Lines::default();
    if let Some(turning_point) = &diagnosis.turning_point {
        lines.row("turning point", &turning_point.to_string());
    }

    let Some(shrunk) = &diagnosis.shrunk else {
        print!("{}", lines.0);
        println!("no smaller run was found that fails in the same way; `--shrink` searches longer\n");
        return;
    };

    lines.row("shrunk", &shrunk.to_string());
    if let Some(error) = &diagnosis.store_error {
        eprintln!("{error}");
    } else {
        let command = command_line::for_workbench(&plan.of_shrunk(shrunk, store), shrunk.run.seed);
        lines.row("reproduce it", &command);
    }
    println!("{}", lines.0);
}

/// Returns the summary without the closing line.
pub(super) fn figures(plan: &Plan, outcome: &Outcome) -> String {
    let (run, test) = (&outcome.run, &plan.test);
    let results = results::results(run, None, &RunInfo::default());
    let mut lines = Lines::default();
    let host = if test.simulate { "simulated" } else { "processes" };
    let nodes = count(plan.cluster.nodes.len(), "node");
    lines.row(plan.workload.name(), &format!("{} ({nodes}, {host}, seed {})", verdict(outcome), run.seed));
    if run.set_up_failed {
        // The results for an empty history do not matter.
        lines.rows("because", &run.problems.iter().map(|problem| &problem.text).collect::<Vec<_>>());
    } else {
        lines.rows("because", &run.reasons());
    }
    lines.rows("errors", &OperationErrors::of(&run.history));
    if !run.set_up_failed {
        let operations = run.history.invocations().count();
        lines.row("availability", &availability(&results, operations));
        lines.row("messages", &messages(&results));
        if let Some(latencies) = stable_latencies(&results) {
            lines.row("stable after", &latencies);
            let mean = plan.cluster.latency.mean.as_millis();
            if mean > 0 && !plan.cluster.compat {
                // in Maelstrom, a message waits for the one before it, and not for partitions.
                lines
                    .row("", &format!("(in Maelstrom up to {mean} ms less, and time-outs may come earlier)"));
            }
        }
    }
    lines.rows("warnings", &[warnings::for_summary(), run.all_warnings()].concat());
    lines.rows("Maelstrom would", &run.differences());
    lines.row("results", &outcome.store.path().display().to_string());
    lines.row("report", &outcome.store.report().display().to_string());
    let clients = Some(run.schedule.concurrency).filter(|clients| *clients != plan.cluster.concurrency);
    lines.row("in Maelstrom", &command_line::for_maelstrom(plan, clients));
    if outcome.status != Status::Judged(Verdict::Valid) {
        lines.row("reproduce", &command_line::for_workbench(plan, run.seed));
        if test.simulate {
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

/// `0.98 of 50 operations: ok 49, failed 0, indeterminate 1`.
pub(super) fn availability(results: &Value, operations: usize) -> String {
    let stats = |name: &str| at(results, &["stats", name]).map_or_else(|| "0".to_owned(), Value::to_string);
    let fraction = at(results, &["availability", "ok-fraction"]).map_or_else(String::new, Value::to_string);
    format!(
        "{fraction} of {}: ok {}, failed {}, indeterminate {}",
        count(operations, "operation"),
        stats("ok-count"),
        stats("fail-count"),
        stats("info-count"),
    )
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
    let latencies = at(results, &["workload", "stable-latencies"])?;
    let quantile = |name: &str| latencies.get(name).map_or_else(|| "?".to_owned(), Value::to_string);
    let (median, p95, p99, max) = (quantile("0.5"), quantile("0.95"), quantile("0.99"), quantile("1"));
    Some(format!("median {median} ms, 95 % {p95} ms, 99 % {p99} ms, max {max} ms"))
}

pub(super) fn at<'v>(value: &'v Value, names: &[&str]) -> Option<&'v Value> {
    names.iter().try_fold(value, |value, name| value.get(name))
}

/// `1 node`, `5 nodes`.
pub(super) fn count(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

#[derive(Default)]
pub(super) struct Lines(pub(super) String);

impl Lines {
    pub(super) fn row(&mut self, label: &str, text: &str) {
        // Further lines have no label.
        for (k, line) in text.lines().enumerate() {
            let label = if k == 0 { label } else { "" };
            // Texts of nodes may contain control sequences for terminals.
            let line = line.replace(char::is_control, "\u{fffd}");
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
