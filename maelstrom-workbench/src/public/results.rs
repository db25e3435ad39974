//! The results of runs, and the folders in which they are stored.
//!
//! The folder of a run has `run.json`, its [header](RunHeader), from the beginning, and `history.jsonl` and `journal.jsonl`
//! grow while it runs. A run is over when its folder has `results.json`. [`is_running`] distinguishes a run that is still
//! running from one that was aborted.
//!
//! The names in `results.json` are those of Maelstrom. Beside the checkers' results and `valid?`, it has
//! fields that only this workbench knows:
//!
//! - `format-version`, which holds for the history and the journal, too
//! - `explanation`, the same [`reasons`](crate::Reason) as data, and `reason-kinds`: the
//!   [kinds](crate::Diagnostic::kind_name) of all that makes the verdict invalid or unknown
//! - `problems`, [`possible-causes`](crate::PossibleCause) of a wrong result, `warnings` and `maelstrom-would`; `during-run`
//!   has those warnings and differences that were noted during the run, without the checkers'. Its `diagnostics` are
//!   those warnings as objects. Like `problems`, each has a `kind`, a `severity` and a `text`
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

#[cfg(all(unix, feature = "programs"))]
pub use crate::report::results::Recorder;
pub use crate::report::results::{RunHeader, Store, is_running, results};
