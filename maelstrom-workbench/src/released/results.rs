//! The results of runs, and the folders in which they are stored.
//!
//! The folder of a run has `run.json`, its [header](RunHeader), from the beginning, and `history.jsonl` and `journal.jsonl`
//! grow while it runs. A run is over when its folder has `results.json`. [`is_running`] distinguishes a run that is still
//! running from one that was aborted.
//!
//! The names in `results.json` are those of Maelstrom. Beside the checkers' results and `valid?`, it has members that
//! only this workbench knows:
//!
//! - `format-version`, which holds for the history and the journal, too
//! - `explanation`, and the same [`reasons`](crate::Reason) as data
//! - `problems`, [`possible-causes`](crate::PossibleCause) of a wrong result, `warnings` and `maelstrom-would`; `during-run`
//!   has those warnings and differences that were noted during the run, without the checkers'
//! - `errors` of operations [by function](crate::OperationErrors), and `latencies` in ms by function and quantile
//! - the [figures](crate::run_report::ReportData::figures) of the report
//! - `report-on-demand`, if `demo` has left the report to `serve`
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

use std::io;

use super::{options::ClusterOptions, run::Run, schedule::Schedule};
#[cfg(all(unix, feature = "programs"))]
pub use crate::report::results::Recorder;
pub use crate::report::results::Store;
#[doc(hidden)]
pub use crate::report::results::{PrettyJson, RunHeader, is_running, member};
use crate::{
    Value,
    base::history::History,
    harness::workload::Workload,
    report::{html::RunInfo, results as inner},
    timed::config::RunConfig,
};

/// Returns the content of `results.json`. `interrupted` is the number of the signal that ended the run, if one did.
pub fn results(run: &Run, interrupted: Option<i32>, info: &RunInfo) -> Value {
    inner::results(&run.outline(), interrupted, info)
}

/// Returns the result of Maelstrom's `net` checker. `init`, `topology` and everything else is counted.
#[doc(hidden)]
pub fn net(run: &Run) -> Value {
    inner::net(&run.outline())
}

/// Returns those members of the results that depend on the checkers.
#[doc(hidden)]
pub fn verdict_members(run: &Run) -> impl Iterator<Item = (String, Value)> {
    inner::verdict_members(&run.outline()).collect::<Vec<_>>().into_iter()
}

/// Returns a stored run as it was before it was checked.
#[doc(hidden)]
pub fn stored_run(results: &Value, history: History, schedule: Schedule) -> Run {
    inner::stored_run(results, history, schedule.into()).into()
}

impl Store {
    /// Writes `history.jsonl`, `schedule.json` and `results.json`, and `journal.jsonl` and the logs if the run has them. Then
    /// it writes `report.html` with the messages of `journal.jsonl`, which has to be complete. `interrupted` is for the
    /// [`results`].
    ///
    /// It also writes Maelstrom's `results.edn`, `jepsen.log`, `history.edn` and `history.txt`, all before `results.json`.
    ///
    /// # Errors
    /// If a file can't be written, or `journal.jsonl` can't be read. Without a readable journal there is still
    /// `results.json`, but no report.
    pub fn write(&self, run: &Run, interrupted: Option<i32>, info: RunInfo) -> io::Result<()> {
        run.record().write(self, interrupted, info)
    }

    /// Like [`write`](Self::write), for the run whose history was [recorded](Self::record) here without an error.
    #[doc(hidden)]
    pub fn write_recorded(&self, run: &Run, interrupted: Option<i32>, info: RunInfo) -> io::Result<()> {
        run.record().write_recorded(self, interrupted, info)
    }
}

impl RunHeader {
    /// The header of a run with these options.
    pub fn new(info: &RunInfo, options: &ClusterOptions, workload: &dyn Workload) -> Self {
        RunConfig::from(options.clone()).header(info, workload)
    }
}

// A deprecated alias could not be used as a constructor.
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
