//! The results of runs, and the folders in which they are stored.
//!
//! The folder of a run has `run.json`, its [header](RunHeader), from the beginning, and `history.jsonl` and `journal.jsonl`
//! grow while it runs. A run is over when its folder has `results.json`. [`is_running`] distinguishes a run that is still
//! running from one that was aborted.
//!
//! The names in `results.json` are those of Maelstrom 0.2.4. Beside the checkers' results and `valid?`, it has members that
//! only this workbench knows:
//!
//! - [`format-version`](crate::format_version), which holds for the history and the journal, too
//! - `explanation`, and the same [`reasons`](crate::Reason) as data
//! - `problems`, [`possible-causes`](crate::PossibleCause) of a wrong result, `warnings` and `maelstrom-would`; `during-run`
//!   has those warnings and differences that were noted during the run, without the checkers'
//! - `errors` of operations [by function](crate::OperationErrors), and `latencies` in ms by function and quantile
//! - the [figures](crate::run_report::ReportData::figures) of the report
//! - the `seed` and the `options` that reproduce the run, and `interrupted` if a signal ended it
//!
//! Maelstrom's checkers `perf` and `timeline` only draw, and have no results here; the report shows the same.
//!
//! For scripts that were written for Maelstrom, the folder also has its `results.edn`, `history.edn`, `history.txt` and
//! `jepsen.log`.
//!
//! A simulated run that fails has a folder `shrunk` of the same kind, with a smaller run that fails in the same way, if one
//! was found. Its results have `shrunk`, the [reduction](crate::shrink::Reduction). Both have `turning-point`, the
//! [event](crate::turning_point) at which failure became inevitable in the whole run, if it was found.
//!
//! One that does not repeat has neither, and its first `warnings` say so. If it is a rerun that failed in the same way as
//! the first run, that is in the folder `first-run`.

mod edn;
mod pretty_json;
mod recorder;
mod run_header;
mod store;

#[doc(hidden)]
pub use pretty_json::PrettyJson;
pub use recorder::Recorder;
#[doc(hidden)]
pub use run_header::RunHeader;
pub(crate) use store::FIRST_RUN;
pub use store::Store;
#[doc(hidden)]
pub use store::is_running;

use std::time::Duration;

use serde::{Serialize, de::DeserializeOwned};
use signal_hook::low_level;

use crate::{
    Difference, Quirk, Value,
    base::{
        format_version::{self, Format},
        history::{History, OperationErrors, nanos::nanos},
    },
    harness::{
        record::{Run, Traffic},
        schedule::Schedule,
    },
    report::html::{self, RunInfo},
};

/// Returns the content of `results.json`. `interrupted` is the number of the signal that ended the run, if one did.
pub fn results(run: &Run, interrupted: Option<i32>, info: &RunInfo) -> Value {
    let during_run = Value::object([
        ("maelstrom-would", to_value(&run.maelstrom_would)),
        ("warnings", run.warnings.clone().into()),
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
        interrupted.map(|signal| ("interrupted", signal_name(signal).into())),
        info.shrunk.as_ref().map(|reduction| ("shrunk", to_value(reduction))),
        info.turning_point.as_ref().map(|point| ("turning-point", to_value(point))),
    ];
    let own = own.into_iter().chain(sometimes.into_iter().flatten());
    let own = own.map(|(name, value)| (name.to_owned(), value));
    Value::object(verdict_members(run).chain(own))
}

/// Returns the result of Maelstrom's `net` checker. `init`, `topology` and everything else is counted.
#[doc(hidden)]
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
        let ratio = run.per_operation(traffic.sent).map(|ratio| ("msgs-per-op", ratio.into()));
        Value::object(counts(traffic).into_iter().chain(ratio))
    };
    Value::object([
        ("all", with_ratio(all)),
        ("clients", Value::object(counts(run.clients))),
        ("servers", with_ratio(run.servers)),
        ("valid?", true.into()),
    ])
}

/// Returns those members of the results that depend on the checkers.
#[doc(hidden)]
pub fn verdict_members(run: &Run) -> impl Iterator<Item = (String, Value)> {
    let reasons = run.reasons();
    let own = [
        ("valid?", run.verdict().into()),
        ("explanation", reasons.iter().map(|reason| Value::from(reason.to_string())).collect()),
        ("reasons", to_value(&reasons)),
        ("maelstrom-would", run.differences().iter().map(|it| Value::from(it.to_string())).collect()),
        ("warnings", run.all_warnings().into()),
    ];
    let results = run.check_results.iter();
    let results =
        results.map(|(name, check_result)| (name.clone(), Value::Object(check_result.result().clone())));
    results.chain(own.map(|(name, value)| (name.to_owned(), value)))
}

/// Returns a stored run as it was before it was checked. Check its version first: [`Format::check_json`].
#[doc(hidden)]
pub fn stored_run(results: &Value, history: History, schedule: Schedule) -> Run {
    let start = member(results, "history-start").map_or(Duration::ZERO, Duration::from_nanos);
    let during_run = results.get("during-run");
    let maelstrom_would = match during_run {
        Some(during_run) => member(during_run, "maelstrom-would").unwrap_or_default(),
        None => differences_from_texts(results),
    };

    Run {
        problems: member(results, "problems").unwrap_or_default(),
        possible_causes: member(results, "possible-causes").unwrap_or_default(),
        maelstrom_would,
        warnings: member(during_run.unwrap_or(results), "warnings").unwrap_or_default(),
        ..Run::unjudged(history, schedule, start)
    }
}

/// Returns the differences that were noted during a run of release bb78a97, which stored them only as texts,
/// together with those of the checkers.
fn differences_from_texts(results: &Value) -> Vec<Difference> {
    let parse = |line: &String| {
        let (text, name) = line.strip_suffix(')')?.rsplit_once(" (")?;
        let quirk = Quirk::ALL.iter().find(|quirk| quirk.name() == name.trim_start_matches("quirk "))?;
        Some(Difference { quirk: *quirk, text: text.to_owned() })
    };

    // A checker's difference is another verdict: "say valid: …".
    let lines: Vec<String> = member(results, "maelstrom-would").unwrap_or_default();
    lines.iter().filter(|line| !line.starts_with("say ")).filter_map(parse).collect()
}

/// Returns a member of the results as typed data. `None` if there is none, or one of another version.
#[doc(hidden)]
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
    low_level::signal_name(signal).map_or_else(|| signal.to_string(), str::to_owned)
}

// A name of release bb78a97. A deprecated alias could not be used as a constructor.
#[doc(hidden)]
pub use PrettyJson as Layout;

#[doc(hidden)]
#[deprecated(note = "use `RunHeader`")]
pub type Beginning = RunHeader;

#[doc(hidden)]
#[deprecated(note = "use `is_running`")]
pub fn is_going_on(folder: &std::path::Path) -> bool {
    is_running(folder)
}

#[doc(hidden)]
#[deprecated(note = "use `Run::all_warnings`")]
pub fn warnings(run: &Run) -> Vec<String> {
    run.all_warnings()
}

#[doc(hidden)]
#[deprecated(note = "use `Run::differences`")]
pub fn maelstrom_would(run: &Run) -> Vec<String> {
    run.differences().iter().map(ToString::to_string).collect()
}
