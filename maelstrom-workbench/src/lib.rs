//! Judges what nodes did: histories of operations, and the checkers that say whether they are right.
//!
//! A [`History`](history::History) is the list of what clients asked and what came back, as Maelstrom records it. A
//! [`Checker`](checker::Checker) reads one and answers with a [`CheckResult`](checker::CheckResult): the verdict, the
//! figures under Maelstrom's own names, a sentence that says what is wrong, and what Maelstrom would have missed or
//! said otherwise.
//!
//! ```
//! use maelstrom_workbench::{check, checker::{Options, Verdict}, history::History};
//!
//! let history = r#"
//! {"index": 0, "time": 10000000, "process": 0, "type": "invoke", "f": "broadcast", "value": 41}
//! {"index": 1, "time": 20000000, "process": 0, "type": "ok", "f": "broadcast", "value": 41}
//! {"index": 2, "time": 1500000000, "process": 1, "type": "invoke", "f": "read", "value": null}
//! {"index": 3, "time": 1600000000, "process": 1, "type": "ok", "f": "read", "value": []}
//! "#;
//! let history = History::read(history.as_bytes())?;
//! let check_result = check("broadcast", &history, &Options::default())?;
//!
//! assert_eq!(check_result.verdict(), Verdict::Invalid);
//! assert_eq!(
//!     check_result.explanation(),
//!     Some("value 41, acknowledged to process 0 at 20 ms, was missing from the read that process 1 began at 1.50 s")
//! );
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Modules
//!
//! Each module uses only those before it in this list, which a test checks:
//!
//! 1. data: `format_version`, `value`, `history`, `random`, `quirk`, `quantile`, `nanos`, `panics`, `unknown_name`, `http`
//! 2. verdicts on histories: `checker`
//! 3. a cluster without its nodes: `journal`, `nemesis`, `network`, `topology`, `workload`, `schedule`, `service`, `cluster`
//! 4. a run that has ended: `run`, `shrink`, `turning_point`, `run_report`, `results`
//! 5. hosts of nodes: `simulated_node`, `exploration`, `simulation`, `process`

#![forbid(unsafe_code)]
#![warn(clippy::missing_errors_doc, clippy::missing_panics_doc)]

pub mod checker;
pub mod cluster;
mod deprecated;
pub mod format_version;
pub mod guide;
mod harness;
pub mod history;
pub mod http;
pub mod journal;
mod model_check;
mod nanos;
pub mod nemesis;
pub mod network;
mod panics;
pub mod process;
pub mod random;
pub mod results;
mod run;
pub mod run_report;
mod schedule;
pub mod service;
pub mod shrink;
mod simulation;
pub mod topology;
pub mod turning_point;
pub mod workload;

pub use cluster::{NodeState, PossibleCause, Run, RunObserver, StaleAnswer};
#[doc(hidden)]
pub use deprecated::*;
pub use history::{ErrorCount, OperationError, OperationErrors};
#[doc(hidden)]
pub use maelstrom_check::checker::quantile::quantile;
pub use maelstrom_check::{
    COMMON_CHECKERS, CheckFn, Difference, Integer, Quirk, UnknownName, Value, check, checker_of,
};
pub use model_check::{Bounds, ByHand, Exploration, FailingOrder};
pub use process::conformance;
pub use run::{MinorityActivity, Reason, judge};
pub use schedule::{ParseScheduleError, Schedule, Scheduled, Step};
pub use simulation::{AnyCall, Program, Report, ScenarioError, Simulation, TestCluster, lockstep, search};
