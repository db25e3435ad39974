//! The HTML report of a run. `docs/guide/failures.md` in the repository explains how to read one.
//!
//! A failing test writes its own report. This makes one for any run; it shows messages only if the run has a
//! [journal](crate::Simulation::journal):
//!
//! ```
//! use maelstrom_workbench::{Simulation, run_report::{ReportPage, RunInfo}, workload::Echo};
//!
//! #[derive(Default)]
//! struct EchoNode;
//!
//! #[maelstrom::node]
//! impl EchoNode {
//!     #[rpc(reply(echo))]
//!     fn echo(&self, echo: String) -> String { echo }
//! }
//!
//! let run = Simulation::<EchoNode>::new(Echo).journal().run_seed(0);
//! let page = ReportPage::new(&run, RunInfo::new("echo"));
//! let data = page.data();
//! assert_eq!(data.operations.len(), run.history.invocations().count());
//! assert!(data.messages.types.iter().any(|of| of.kind == "echo_ok"));
//!
//! assert!(page.html().starts_with("<!doctype html>"));
//! ```
//!
//! # What a report contains
//! A report never exceeds 5 MB. For a long run, it keeps what surrounds the failure, and counts the rest.
//!
//! - **States** are recorded around a failure, by rerunning the simulation, and in the step debugger. A list or a set
//!   is drawn as up to ten cells, starting where the nodes differ. Each cell is coloured by the first value in its
//!   item. If `term` comes first in an entry, logs look as they do in the Raft paper.
//! - **Statuses** are recorded after each step of a simulation that makes a report or a journal, and never in real
//!   time. Each change is also a line of the node's log. A node without a `#[status]` shows the status of its first
//!   part that has one. A panic in a status does not change the verdict.
//! - **Logs** are the last 16 kB of each file in `node-logs`, or less if there are more than 25 files. The whole files
//!   are linked if they are below the report's folder. A simulated run also lists the 3,000 lines around the failure
//!   with their times.
//! - **Causes:** a message belongs to the operation whose request led to it. Messages from timers belong to no
//!   operation. For processes in real time, only `in_reply_to` links messages.
//! - **Propagation** is inferred. A node has a value once it receives the value in a field that only ever holds added
//!   values which the sender knows. Otherwise the value counts from the first read that shows it. The quantiles are of all
//!   added values, and "all nodes" are the members at the end of the run.
//! - **Anomalies** show one of the longest legal orders of a history that is not linearizable, or a cycle of
//!   transactions with the reason for each edge.

pub use crate::report::html::{ReportData, ReportPage, RunInfo};
