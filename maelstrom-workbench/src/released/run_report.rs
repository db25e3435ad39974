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
//!   values which the sender knows. Otherwise the value counts from the first read that shows it.
//! - **Anomalies** show one of the longest legal orders of a history that is not linearizable, or a cycle of
//!   transactions with the reason for each edge.

use std::{fs, io, path::Path};

use super::run::Run;
#[doc(hidden)]
pub use crate::report::html::{
    Charts, Controls, Delivery, FaultWindow, HistoryOrigin, LogEntry, MAX_MESSAGES, MAX_OPERATIONS,
    MAX_PAGE_SIZE, MessageRow, Messages, MissingValues, Operation, PropagatedValue, Propagation, Quantile,
    Rate, States, StoppedMessages, StoryStep, StoryTarget, TypeCounts, ValueTrace, latencies, runs_page,
};
pub use crate::report::html::{ReportData, ReportPage, RunInfo};
use crate::{base::journal::Event, harness::record::RunRecord};

impl ReportData {
    /// The data of a run that has its journal.
    pub fn new(run: &Run, info: RunInfo) -> Self {
        Self::of_events(run, info, &run.journal)
    }

    /// The data of a run with the events of its journal. Not all of them are kept.
    pub fn of_events<'e>(run: &Run, info: RunInfo, events: impl IntoIterator<Item = &'e Event>) -> Self {
        run.outline().report_data_with(info, &mut events.into_iter())
    }

    /// The data of a run whose journal is in a file.
    ///
    /// # Errors
    /// If the journal can't be read: see [`journal::read`](crate::journal::read).
    pub fn read(run: &Run, info: RunInfo, journal: impl io::BufRead) -> io::Result<Self> {
        run.outline().read_report_data(info, None, journal)
    }

    /// The data of a run whose journal is in a file, with the messages of an operation, given by the index of its
    /// invocation, and the [trace](Propagation::trace) of the value that it added.
    ///
    /// # Errors
    /// See [`read`](Self::read).
    pub fn read_operation(
        run: &Run,
        info: RunInfo,
        index: usize,
        journal: impl io::BufRead,
    ) -> io::Result<Self> {
        run.outline().read_report_data(info, Some(index), journal)
    }
}

impl ReportPage {
    /// The page of a run that has its journal.
    pub fn new(run: &Run, info: RunInfo) -> Self {
        Self::of(run, ReportData::new(run, info))
    }

    /// The page of a run, given its data.
    pub fn of(run: &Run, data: ReportData) -> Self {
        RunRecord { byte_counter: run.byte_counter(), ..run.outline() }.page(data)
    }
}

impl Run {
    #[doc(hidden)]
    #[deprecated(note = "use `ReportData::new(run, info).page()`")]
    pub fn report(&self, info: RunInfo) -> String {
        ReportData::new(self, info).page()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `ReportData::new(run, info).page()`")]
    pub fn write_report(&self, info: RunInfo, path: &Path) -> io::Result<()> {
        fs::write(path, ReportData::new(self, info).page())
    }
}
