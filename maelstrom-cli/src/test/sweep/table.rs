//! The table of a sweep, with a chart if there are several latencies, and the failed seeds.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_workbench::{
    __private::{input::excerpt, quantile},
    checker::Verdict,
};

use super::record::Record;
use crate::{style::Style, summary::printable, test::reruns, warning_list::WarningList};

pub(super) const MAX_FAILURES: usize = 20;
/// Width of the longest bar of the chart, in characters.
const MAX_WIDTH: f64 = 50.0;
/// The number of types whose bytes are listed for a row.
const MAX_TYPES: usize = 4;

/// A combination of options: the workload, the nodes, the bits of the rate, and the latency.
type Row<'r> = (&'r str, usize, u64, u64);
/// The runs of each row of the table.
type Cells<'r> = BTreeMap<Row<'r>, Vec<&'r Record>>;

pub(super) fn text(records: &[Record]) -> String {
    let mut cells = Cells::new();
    for record in records {
        // The bits of positive numbers have the same order as the numbers.
        let key = (&*record.workload, record.nodes, record.rate.to_bits(), record.latency);
        cells.entry(key).or_default().push(record);
    }
    [
        rows(&cells),
        real_time_note(records),
        bytes_by_type(&cells),
        chart(&cells),
        warnings(&cells),
        failures(records),
        not_repeated(records),
        last_line(records),
    ]
    .concat()
    .join("\n")
        + "\n"
}

fn rows(cells: &Cells<'_>) -> Vec<String> {
    // A sweep file may have none.
    let has_bytes = cells.values().flatten().any(|record| record.bytes_per_op.is_some());
    let bytes_column = |text: &str| if has_bytes { format!(" {text:>9}") } else { String::new() };

    let bytes = bytes_column("bytes/op");
    let mut lines = vec![format!(
        "{:<16} {:>5} {:>7} {:>8} {:>13} {:>9} {:>8}{bytes} {:>17} {:>17}",
        "workload", "nodes", "rate", "latency", "valid", "available", "msgs/op", "stable ms", "operation ms"
    )];
    for ((workload, nodes, rate, latency), records) in cells {
        let valid = records.iter().filter(|record| record.verdict() == Verdict::Valid).count();
        let available = mean(records, |record| record.availability);
        let available = available.map_or_else(|| "-".to_owned(), |part| format!("{:.1} %", 100.0 * part));
        lines.push(format!(
            "{workload:<16} {nodes:>5} {:>7} {latency:>5} ms {:>13} {available:>9} {:>8}{} {:>17} {:>17}",
            f64::from_bits(*rate),
            format!("{valid} of {}", records.len()),
            figure(mean(records, |record| record.messages_per_op), 2),
            bytes_column(&figure(bytes_per_op(records), 0)),
            times(records, |record| record.stable_median, |record| record.stable_max),
            times(records, |record| record.operation_median, |record| record.operation_max),
        ));
    }
    lines.push("(times: median / max)".to_owned());
    lines
}

fn real_time_note(records: &[Record]) -> Vec<String> {
    let which = match records.iter().filter(|record| record.real_time).count() {
        0 => return Vec::new(),
        count if count == records.len() => "the runs".to_owned(),
        count => format!("{count} of the {} runs", records.len()),
    };
    vec![format!("({which} had processes in real time, so they are not exactly reproducible)")]
}

fn figure(number: Option<f64>, digits: usize) -> String {
    number.map_or_else(|| "-".to_owned(), |number| format!("{number:.digits$}"))
}

fn values(records: &[&Record], value: impl Fn(&Record) -> Option<f64>) -> Vec<f64> {
    records.iter().filter_map(|record| value(record)).collect()
}

#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn mean(records: &[&Record], value: impl Fn(&Record) -> Option<f64>) -> Option<f64> {
    let values = values(records, value);
    (!values.is_empty()).then(|| values.iter().sum::<f64>() / values.len() as f64)
}

/// Returns the mean bytes per operation, or `None` if some runs were stored without that figure.
fn bytes_per_op(records: &[&Record]) -> Option<f64> {
    let are_known =
        records.iter().all(|record| record.bytes_per_op.is_some() || record.messages_per_op.is_none());
    mean(records, |record| record.bytes_per_op).filter(|_| are_known)
}

/// Splits the bytes per operation of each row by the types of the messages.
fn bytes_by_type(cells: &Cells<'_>) -> Vec<String> {
    let mut lines = Vec::new();

    for (key, records) in cells.iter().filter(|(_, records)| bytes_per_op(records) > Some(0.0)) {
        let names: BTreeSet<&String> =
            records.iter().flat_map(|record| record.bytes_by_type.keys()).collect();
        let of_type =
            |name: &String| mean(records, |record| record.bytes_per_op_of(name)).unwrap_or_default();

        let mut types: Vec<(f64, &String)> = names.into_iter().map(|name| (of_type(name), name)).collect();
        types.sort_by(|a, b| b.0.total_cmp(&a.0));

        let mut shown: Vec<String> = types
            .iter()
            .take(MAX_TYPES)
            .map(|(bytes, name)| format!("{} {bytes:.0}", excerpt(name)))
            .collect();
        shown.extend((types.len() > MAX_TYPES).then(|| "…".to_owned()));
        lines.push(format!("  {}: {}", row_name(key), shown.join(", ")));
    }

    if !lines.is_empty() {
        lines.insert(0, "\nbytes per operation by type".to_owned());
    }
    lines
}

fn row_name((workload, nodes, rate, latency): &Row<'_>) -> String {
    format!("{workload}, {nodes} nodes, rate {}, latency {latency} ms", f64::from_bits(*rate))
}

/// Returns the median of the runs' medians, and the greatest time.
fn times(
    records: &[&Record],
    median: fn(&Record) -> Option<f64>,
    maximum: fn(&Record) -> Option<f64>,
) -> String {
    let [median, maximum] = [(median, 50), (maximum, 100)].map(|(time, percent)| {
        let mut times = values(records, time);
        times.sort_by(f64::total_cmp);
        figure(quantile(&times, percent), 1)
    });
    format!("{median} / {maximum}")
}

/// Draws a bar with the messages per operation for each latency.
fn chart(cells: &Cells<'_>) -> Vec<String> {
    let mut groups: BTreeMap<_, Vec<(u64, f64)>> = BTreeMap::new();
    for ((workload, nodes, rate, latency), records) in cells {
        if let Some(messages) = mean(records, |record| record.messages_per_op) {
            groups.entry((workload, nodes, rate)).or_default().push((*latency, messages));
        }
    }
    let mut lines = Vec::new();
    let longest = groups.values().flatten().map(|(_, messages)| *messages).fold(0.0, f64::max);
    for ((workload, nodes, rate), bars) in groups.iter().filter(|(_, bars)| bars.len() > 1) {
        let rate = f64::from_bits(**rate);
        lines.push(format!("\nmessages per operation by latency ({workload}, {nodes} nodes, rate {rate})"));
        let line = |(latency, messages): &(u64, f64)| {
            format!("{latency:>8} ms │{} {messages:.2}", bar(*messages, longest))
        };
        lines.extend(bars.iter().map(line));
    }
    lines
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is from 0 to the width")]
fn bar(value: f64, longest: f64) -> String {
    let length = if longest > 0.0 { (MAX_WIDTH * value / longest).round() as usize } else { 0 };
    "█".repeat(length)
}

/// Returns the warnings that all runs of a row have, and those of a kind that matters in any run. Another warning of only some runs,
/// such as of a fault that missed, is bad luck.
fn warnings(cells: &Cells<'_>) -> Vec<String> {
    let mut lines = Vec::new();

    for (key, records) in cells {
        let is_common = |warning: &&String| records.iter().all(|record| record.warnings.contains(warning));
        let row = row_name(key);

        for warning in records[0].warnings.iter().filter(is_common) {
            lines.push(format!("\nwarning in every run ({row}): {}", Style::of_stdout().prose(warning)));
        }

        for (text, runs) in list_of(records.iter().copied()).iter().filter(|(text, _)| !is_common(text)) {
            let text = Style::of_stdout().prose(text);
            lines.push(format!("\nwarning in {runs} of {} runs ({row}): {text}", records.len()));
        }
    }
    lines
}

fn list_of<'r>(records: impl IntoIterator<Item = &'r Record>) -> WarningList {
    let mut list = WarningList::default();
    for record in records {
        list.add(record.warnings_by_kind.clone());
    }
    list
}

/// Counts the warnings that matter in any run, since the failures push them off the screen.
fn last_line(records: &[Record]) -> Vec<String> {
    let in_short = list_of(records).in_short();
    if in_short.is_empty() { Vec::new() } else { vec![format!("\n{}", in_short.join(" · "))] }
}

fn failures(records: &[Record]) -> Vec<String> {
    let mut failed: Vec<_> = records.iter().filter(|record| record.verdict() != Verdict::Valid).collect();
    failed.sort_by(|a, b| (a.seed, &a.again).cmp(&(b.seed, &b.again)));
    // A program that is not deterministic can repeat some runs by chance.
    let repeats = records.iter().all(|record| record.not_repeated.is_none());
    let label = if repeats { "reproduce" } else { "its options" };

    let mut lines: Vec<String> =
        failed.iter().take(MAX_FAILURES).map(|record| failure(record, label)).collect();
    let more = failed.len().saturating_sub(MAX_FAILURES);
    lines.extend((more > 0).then(|| format!("\n… and {more} more")));
    lines
}

/// Returns the warning about the first run that did not repeat.
fn not_repeated(records: &[Record]) -> Vec<String> {
    let differing = records.iter().filter_map(|record| Some((record.seed, record.not_repeated.as_deref()?)));
    let warning = |(seed, text)| format!("\n{}", Style::of_stdout().prose(&reruns::warning(seed, text)));
    differing.min().map(warning).into_iter().collect()
}

fn failure(record: &Record, label: &str) -> String {
    let why = record.explanation.as_deref().unwrap_or_default();

    // The stored run has the rest of a long reason, such as the output of a node that crashed.
    let (why, stored) = match &record.stored {
        Some(folder) => {
            (why.lines().next().unwrap_or_default(), format!("\n  stored: {}", printable(folder)))
        }
        None => (why, String::new()),
    };
    let Record { seed, again, .. } = record;
    let style = Style::of_stdout();
    let verdict = style.verdict(record.verdict(), &record.verdict().to_string());
    let why: Vec<String> = why.lines().map(|line| style.prose(&printable(line))).collect();

    format!("\nseed {seed} is {verdict}: {}{stored}\n  {label}: {again}", why.join("\n    "))
}
