//! The results of runs, and the folders in which they are stored. The [public module](crate::results) describes them.
//!
//! | module | job |
//! | --- | --- |
//! | `store`, `run_header` | the folder of a run, and what it has from the beginning |
//! | `recorder`, `capped_recorder` | the history and the journal, written while the run goes on |
//! | `pretty_json`, `edn` | the layout of `results.json`, and Maelstrom's own files |

#[cfg(all(unix, feature = "programs"))]
mod capped_recorder;
mod edn;
mod pretty_json;
#[cfg(all(unix, feature = "programs"))]
mod recorder;
mod run_header;
mod store;

#[cfg(all(unix, feature = "programs"))]
pub use capped_recorder::CappedRecorder;
pub use pretty_json::PrettyJson;
#[cfg(all(unix, feature = "programs"))]
pub use recorder::Recorder;
pub use run_header::RunHeader;
pub(crate) use store::FIRST_RUN;
pub use store::Store;
pub use store::is_running;

use std::{collections::BTreeSet, time::Duration};

use serde::{Serialize, de::DeserializeOwned};

use crate::{
    Value,
    base::{
        format_version::{self, Format},
        history::{History, OperationErrors, nanos::nanos},
    },
    harness::{
        record::{
            Diagnostic, DiagnosticKind, Run, Severity, StoredBytes, Traffic, per_operation,
            read_back_differences,
        },
        schedule::Schedule,
    },
    report::html::{self, RunInfo},
};

/// Returns the content of `results.json`. `interrupted` is the number of the signal that ended the run, if one did.
pub fn results(run: &Run, interrupted: Option<i32>, info: &RunInfo) -> Value {
    let during_run = Value::object([
        ("maelstrom-would", to_value(&run.maelstrom_would)),
        ("warnings", run.warnings.iter().map(String::as_str).collect()),
        ("diagnostics", to_value(&run.remarks)),
    ]);
    let own = [
        version_member(),
        ("history-start", nanos(run.history_start).into()),
        ("net", net(run)),
        ("latencies", html::latency_quantiles(&run.history)),
        ("possible-causes", to_value(&run.possible_causes)),
        ("errors", to_value(&OperationErrors::of(&run.history))),
        ("during-run", during_run),
        ("problems", to_value(&run.problems)),
        ("seed", run.seed.into()),
        ("options", info.options.clone()),
    ];
    let sometimes = [
        run.counted_bytes().map(|bytes| ("bytes", to_value(&StoredBytes::from(bytes)))),
        interrupted.map(|signal| ("interrupted", signal_name(signal).into())),
        info.shrunk.as_ref().map(|reduction| ("shrunk", to_value(reduction))),
        info.turning_point.as_ref().map(|point| ("turning-point", to_value(point))),
    ];
    let own = own.into_iter().chain(sometimes.into_iter().flatten());
    let own = own.map(|(name, value)| (name.to_owned(), value));
    Value::object(verdict_members(run).chain(own))
}

/// Returns the result of Maelstrom's `net` checker. `init`, `topology` and everything else is counted.
pub fn net(run: &Run) -> Value {
    let all = Traffic {
        sent: run.clients.sent + run.servers.sent,
        received: run.clients.received + run.servers.received,
    };
    let counts = |traffic: Traffic| {
        [
            ("send-count", Value::from(traffic.sent)),
            ("recv-count", traffic.received.into()),
            // The messages among these events. Each has been sent once, and none is received that was not sent.
            ("msg-count", traffic.sent.into()),
        ]
    };
    let with_ratio = |traffic: Traffic| {
        let ratio = per_operation(traffic.sent, &run.history).map(|ratio| ("msgs-per-op", ratio.into()));
        Value::object(counts(traffic).into_iter().chain(ratio))
    };
    Value::object([
        ("all", with_ratio(all)),
        ("clients", Value::object(counts(run.clients))),
        ("servers", with_ratio(run.servers)),
        ("valid?", true.into()),
    ])
}

/// Returns those fields of the results that depend on the checkers.
pub fn verdict_members(run: &Run) -> impl Iterator<Item = (String, Value)> {
    let reasons = run.reasons();
    let decisive = run.diagnostics().filter(|diagnostic| diagnostic.severity >= Severity::Unknown);
    let kinds: BTreeSet<&str> = decisive.map(|diagnostic| diagnostic.kind_name()).collect();

    let own = [
        ("valid?", run.verdict().into()),
        ("explanation", reasons.iter().map(|reason| Value::from(reason.to_string())).collect()),
        ("reasons", to_value(&reasons)),
        ("reason-kinds", kinds.into_iter().collect()),
        ("maelstrom-would", run.differences().iter().map(|it| Value::from(it.to_string())).collect()),
        ("warnings", run.all_warnings().into()),
    ];
    let results = run.check_results.iter();
    let results =
        results.map(|(name, check_result)| (name.clone(), Value::Object(check_result.result().clone())));
    results.chain(own.map(|(name, value)| (name.to_owned(), value)))
}

/// Returns a stored run as it was before it was checked. Check its version first: [`Format::check_json`].
pub fn stored_run(results: &Value, history: History, schedule: Schedule) -> Run {
    let start = member(results, "history-start").map_or(Duration::ZERO, Duration::from_nanos);
    let during_run = results.get("during-run");
    let maelstrom_would = match during_run {
        Some(during_run) => member(during_run, "maelstrom-would").unwrap_or_default(),
        None => read_back_differences(&member::<Vec<String>>(results, "maelstrom-would").unwrap_or_default()),
    };

    let noted = during_run.unwrap_or(results);
    let remarks: Vec<Diagnostic> = member(noted, "diagnostics").unwrap_or_else(|| {
        let texts: Vec<String> = member(noted, "warnings").unwrap_or_default();
        texts
            .into_iter()
            .map(|text| Diagnostic::new(DiagnosticKind::of_stored_warning(&text), text))
            .collect()
    });

    let mut run = Run {
        problems: member(results, "problems").unwrap_or_default(),
        possible_causes: member(results, "possible-causes").unwrap_or_default(),
        byte_counter: results.get("bytes").and_then(|bytes| member(bytes, "types")),
        maelstrom_would,
        ..Run::of_history(history, schedule, start)
    };
    run.warn(remarks);
    run.read_back()
}

/// Returns a field of the results as typed data. `None` if there is none, or one of another version.
pub fn member<T: DeserializeOwned>(results: &Value, name: &str) -> Option<T> {
    serde_json::from_str(&results.get(name)?.to_string()).ok()
}

fn version_member() -> (&'static str, Value) {
    (format_version::KEY, Format::Run.version().into())
}

fn to_value(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("JSON can hold it").into()
}

fn signal_name(signal: i32) -> String {
    #[cfg(all(unix, feature = "programs"))]
    if let Some(name) = signal_hook::low_level::signal_name(signal) {
        return name.to_owned();
    }
    signal.to_string()
}
