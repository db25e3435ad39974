//! Explains the verdict of a stored run, with its reasons and key figures.

use maelstrom_workbench::{
    __private::{
        describe_shrunk,
        html::{Messages, latencies},
        quantile,
        results::member,
    },
    OperationErrors, Reason, Value,
    history::History,
    turning_point::TurningPoint,
};

use super::{
    super::{
        stored::{Stored, Unfinished},
        summary::{self, Lines, at, count},
    },
    ms,
};

/// The number of message types that are counted separately.
const MAX_TYPES: usize = 6;

/// Describes a run. If there is a smaller run that fails in the same way, its description stands for the reasons.
pub(super) fn describe(stored: &Stored) -> Result<String, String> {
    let (results, history) = (&stored.results, &stored.run.history);
    let mut lines = Lines::default();
    lines.verdict(
        &stored.workload(),
        (stored.verdict(), &stored.verdict().to_string()),
        &circumstances(stored),
    );
    let unfinished = match stored.unfinished {
        Some(Unfinished::Running) => "the run is still running; these are its figures so far",
        Some(Unfinished::Aborted) => "the run was aborted; `check` judges its history so far",
        None => "",
    };
    lines.row("unfinished", unfinished);
    lines.rows("turning point", member::<TurningPoint>(results, "turning-point").as_slice());
    let reasons = stored.reasons();
    let smaller = stored.smaller()?;
    let shrunk = smaller.as_ref().unwrap_or(stored);
    if let Some(reduction) = member(&shrunk.results, "shrunk") {
        let text = describe_shrunk(reduction, &shrunk.run, &shrunk.reasons());
        lines.row("shrunk", &text);
        lines.verbatim("its files", &shrunk.folder.display().to_string());
        lines.rows("whole run", &stored.run.possible_causes);
    } else {
        lines.row("because", &reasons.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    }
    lines.rows("errors", &OperationErrors::of(history));
    if at(results, &["stats"]).is_some() {
        lines.row("availability", &summary::availability(history));
        lines.rows("operations", &operations(history));
        lines.row("messages", &summary::messages(results));
        if let Some(bytes) = stored.run.bytes().filter(|bytes| bytes.total() > 0) {
            lines.row("traffic", &bytes.to_string());
            lines.rows("", bytes.by_type());
        }
        lines.rows("stable after", summary::stable_latencies(results).as_slice());
    } else if stored.unfinished.is_some() {
        lines.rows("operations", &operations(history));
    }
    if let Some(data) = stored.report_data(None)? {
        lines.rows("journal", &messages(&data.messages));
        lines.row("", if data.is_journal_cut_off { maelstrom_workbench::journal::CUT_OFF } else { "" });
    }
    let faults = stored.run.fault_windows().into_iter().map(Reason::Fault);
    // The others are among the reasons.
    let faults: Vec<String> = faults.filter(|it| !reasons.contains(it)).map(|it| it.to_string()).collect();
    lines.row("faults", &faults.join("\n"));
    let changes: Vec<String> = stored.run.faults.changes.iter().map(ToString::to_string).collect();
    lines.row("changes", &changes.join("\n"));
    lines.rows("single messages", stored.run.faults.summary_of_messages(u64::MAX).as_slice());
    lines.rows("warnings", &stored.warnings());
    lines.rows("Maelstrom would", &stored.texts("maelstrom-would"));
    lines.verbatim("results", &stored.folder.display().to_string());
    Ok(lines.0)
}

/// Describes how a run was made, as ` (5 nodes, simulated, seed 3)`.
fn circumstances(stored: &Stored) -> String {
    let nodes = count(stored.run.schedule.nodes.len(), "node");
    let seed = stored.results.get("seed").unwrap_or(&Value::Null);

    // Without options, as after a model check, the folder does not say how the run was made.
    if stored.results.get("options") == Some(&Value::Null) {
        return format!(" ({nodes}, seed {seed})");
    }

    let host = if stored.option("simulate") == Some(&true.into()) { "simulated" } else { "processes" };
    format!(" ({nodes}, {host}, seed {seed})")
}

/// Returns the latencies of successful operations, by function.
fn operations(history: &History) -> Vec<String> {
    let texts = latencies(history).into_iter().map(|(f, latencies)| {
        match [50, 95, 100].map(|percent| quantile(&latencies, percent).map(ms)) {
            [Some(median), Some(p95), Some(max)] => {
                format!("{f}: {} ok, median {median}, 95 % {p95}, max {max}", latencies.len())
            }
            _ => format!("{f}: none ok"),
        }
    });
    texts.collect()
}

/// Returns the numbers of messages by outcome and by type.
fn messages(messages: &Messages) -> Vec<String> {
    let end = |name: &str| messages.ends.get(name).copied().unwrap_or_default();
    let types = messages.types.iter().take(MAX_TYPES);
    let mut types: Vec<String> = types.map(|counts| format!("{} {}", counts.kind, counts.sent)).collect();
    let others: u64 = messages.types.iter().skip(MAX_TYPES).map(|counts| counts.sent).sum();
    types.extend((others > 0).then(|| format!("others {others}")));
    let ends = format!(
        "sent {}, received {}, lost {}, partitioned {}, receiver down {}",
        messages.total,
        end("received"),
        end("lost"),
        end("partitioned"),
        end("gone")
    );
    vec![ends, types.join(", ")]
}
