//! `run.json`: what is known about a run before it has results.

use std::{
    io::{self, BufRead},
    str::FromStr,
    time::Duration,
};

use serde::{Deserialize, Serialize};

use crate::{
    Value,
    base::{format_version::Format, history::History},
    harness::{record::Run, schedule::Schedule, workload::Workload},
    report::html::{ReportData, RunInfo},
    timed::config::ClusterOptions,
};

/// The content of `run.json`. With the history and the journal so far, it makes a report of a run that is
/// still running, or that was aborted. `results.json` has fields of the same names.
///
/// ```
/// use maelstrom_workbench::{cluster::ClusterOptions, results::RunHeader, run_report::RunInfo, workload::Echo};
///
/// let header = RunHeader::new(&RunInfo::new("echo"), &ClusterOptions::new(["n0", "n1"]), &Echo);
/// assert_eq!(header.to_value().to_string().parse(), Ok(header));
/// ```
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct RunHeader {
    /// The workload's name.
    pub workload: String,
    /// Whether it is simulated.
    #[serde(rename = "simulate")]
    pub is_simulated: bool,
    /// The command that reproduces it.
    #[serde(alias = "again")]
    pub reproduce: Option<String>,
    /// The options of the run.
    pub options: Value,
    /// The seed of the run.
    pub seed: u64,
    /// The nodes, in order.
    pub nodes: Vec<String>,
    /// The number of concurrent clients.
    pub concurrency: usize,
    /// When the history's clock began by that of the journal, in ns, if it has.
    pub history_start: Option<u64>,
}

impl RunHeader {
    /// The header of a run with these options.
    pub fn new(info: &RunInfo, options: &ClusterOptions, workload: &dyn Workload) -> Self {
        Self {
            workload: info.workload.clone(),
            is_simulated: info.is_simulated,
            reproduce: info.reproduce.clone(),
            options: info.options.clone(),
            seed: options.seed,
            nodes: options.nodes.clone(),
            concurrency: options.clients(workload),
            history_start: None,
        }
    }

    /// Returns it as JSON, with the version of the format.
    pub fn to_value(&self) -> Value {
        super::to_value(&Format::Run.versioned(self))
    }

    /// Returns the report data of a run without results: its verdict is `running`, or `unknown` if it was aborted.
    ///
    /// # Errors
    /// If the journal can't be read: see [`journal::read`](crate::journal::read).
    #[doc(hidden)]
    pub fn report_data(
        self,
        history: History,
        journal: impl BufRead,
        is_running: bool,
    ) -> io::Result<ReportData> {
        let Self { workload, is_simulated, reproduce, options, seed, nodes, concurrency, history_start } =
            self;
        let info = RunInfo { workload, is_simulated, reproduce, options, ..RunInfo::default() };
        let schedule = Schedule { seed, nodes, concurrency, ..Schedule::default() };
        let start = Duration::from_nanos(history_start.unwrap_or_default());
        let run = Run::of_history(history, schedule, start).read_back();

        let mut data = ReportData::read(&run, info, journal)?;
        data.end = data.end.max(data.messages.sent.last().copied().unwrap_or_default());
        // These are counted at the end only.
        data.messages_per_operation = None;
        if is_running {
            "running".clone_into(&mut data.verdict);
            // The last line is being written.
            data.is_journal_cut_off = false;
        } else {
            "unknown".clone_into(&mut data.verdict);
            data.explanations.push("the run was aborted before it was checked".to_owned());
        }
        Ok(data)
    }
}

impl FromStr for RunHeader {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Format::Run.check_json(text).map_err(|error| error.to_string())?;
        serde_json::from_str(text).map_err(|error| error.to_string())
    }
}
