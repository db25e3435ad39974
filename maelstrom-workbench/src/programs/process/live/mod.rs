//! A cluster of processes that runs until it is stopped, with requests and faults from outside.
//!
//! [`remote`] carries those to the backend, and [`data_folder`] has what outlasts the run.
//!
//! This is the cluster of the command `run`. It is the same `Cluster` in the same backend as in a test of processes, and replies
//! to its callers pass the same detectors of mistakes. Since it may run for ever, its memory does not grow with the number of
//! requests, and no checker sees its history. With a data folder, what a service has written is durable before any node hears
//! of it.

mod data_folder;
mod remote;

use std::{
    fs, io,
    path::{self, PathBuf},
    sync::Arc,
    time::Duration,
};

pub(super) use self::remote::{Command, Inbox};
pub use self::{
    data_folder::DataFolder,
    remote::{NodeState, Remote},
};
use super::{
    Interrupt, Processes, Programs,
    backend::{Launch, Live, ProcessBackend},
};
use crate::{
    Value,
    harness::{checker::Options, record::Run, typed::Typed},
    report::{
        html::RunInfo,
        results::{CappedRecorder, RunHeader, Store},
    },
    timed::{
        cluster::Cluster,
        config::{ClusterOptions, RunLimits},
    },
};

/// The maximum size of a node's log, in bytes.
const MAX_LOG: u64 = 16 << 20;
/// The maximum total size of the messages in the journal, in bytes.
const MAX_JOURNAL: usize = 8 << 20;

/// A live cluster before its start.
#[expect(missing_debug_implementations, reason = "the data has none")]
pub struct LiveRun {
    /// The programs, with absolute paths.
    pub programs: Programs,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// How long a request waits for its reply.
    pub client_timeout: Duration,
    /// The folder for persistent data. Without it, nodes keep their data in the folder of the run, and services keep theirs in
    /// memory.
    pub data: Option<DataFolder>,
    /// Whether the nodes' stderr is copied to this program's.
    pub echo_stderr: bool,
}

/// An event that a live cluster reports while it runs.
#[derive(Debug)]
pub enum News {
    /// All nodes have answered their `init`.
    Ready(Remote),
    /// A problem or a warning.
    Trouble(String),
}

/// A live cluster that has stopped.
#[derive(Debug)]
pub struct LiveRecord {
    /// The record of the cluster's run. Its verdict is unknown, unless the run has problems.
    pub run: Run,
    /// The number of requests, recorded or not.
    pub requests: u64,
    /// The signal that has stopped it.
    pub interrupted: Option<i32>,
    /// Whether it has ended by itself.
    pub has_failed: bool,
    /// Whether its files and its report were written.
    pub stored: io::Result<()>,
}

impl LiveRun {
    /// The workload name under which a live run is stored.
    pub const WORKLOAD: &str = "run";

    /// Returns the folder in which each node on our runtime lists what clients can send it, in a file of its name.
    pub fn requests_in(store: &Store) -> PathBuf {
        store.path().join("requests")
    }

    /// Returns the file in that folder to which a node writes its OpenAPI document, if it has one.
    pub fn openapi_in(requests: &path::Path, node: &str) -> PathBuf {
        requests.join(format!("{node}.openapi.json"))
    }

    /// Returns the folder in which each node on our runtime keeps its status, as the first line of a file of its name.
    pub fn statuses_in(store: &Store) -> PathBuf {
        store.path().join("statuses")
    }

    /// Runs the nodes until a signal comes or the [`Remote`] stops them, and writes the report.
    ///
    /// # Errors
    /// If a program can't be started, or a file or pipe can't be used.
    pub fn run(self, store: &Store, tell: Box<dyn FnMut(News)>) -> io::Result<LiveRecord> {
        // The protocol is unknown, so there is no set-up, load or model.
        let workload = Typed::new(Self::WORKLOAD, None);
        let processes = self.processes(store, &workload)?;

        let options = Value::object([("workload", Self::WORKLOAD.into()), ("nodes", self.nodes.into())]);
        let info = RunInfo { workload: Self::WORKLOAD.to_owned(), options, ..RunInfo::default() };
        let recorder = store.record(RunHeader::new(&info, &processes.config, &workload))?;
        let recording = Arc::new(CappedRecorder::new(recorder, MAX_JOURNAL));

        let mut config = processes.config.clone();
        config.observer = Some(Arc::clone(&recording) as _);

        let mut cluster = Cluster::new(config, &workload);
        let entries = self.data.as_ref().map(DataFolder::entries).transpose()?.unwrap_or_default();
        let first_msg_id = self.data.as_ref().map_or(1, DataFolder::unused_msg_id);
        cluster.make_live(entries, first_msg_id, self.client_timeout);
        let connection = remote::connect(Arc::clone(&processes.stop))?;
        let mut live = Live::new(connection, self.data, processes.data.clone(), tell);

        // The signal handling lasts until the report is written, so that a second Ctrl-C does not lose the
        // report.
        let interrupt = Interrupt::new()?;
        let start = |launch: Launch| {
            // The status of its last process, if it had one, is no longer true.
            let _ = fs::remove_file(Self::statuses_in(store).join(&processes.config.nodes[launch.node]));

            let mut process = processes.start_node(&processes.programs, launch)?;
            process.log_limit = MAX_LOG;
            Ok(process)
        };
        let mut backend = ProcessBackend::new(cluster, Box::new(start), &interrupt)?;
        backend.live = Some(&mut live);
        let (cluster, _, interrupted) = backend.run(&Options::default(), &processes.stop)?;

        let (requests, has_failed) = (cluster.callers().sent, cluster.is_done());
        // Requests that still wait end now.
        drop(live);
        let mut run = Run::without_check(cluster);

        run.warn(recording.warning(run.history_start));
        let stored = recording.finish().and_then(|()| store.write_recorded(&run, interrupted, info));
        Ok(LiveRecord { run, requests, interrupted, has_failed, stored })
    }

    fn processes<'w>(&self, store: &Store, workload: &'w Typed) -> io::Result<Processes<'w>> {
        let config =
            ClusterOptions { rate: 0.0, limits: RunLimits::NONE, ..ClusterOptions::new(&self.nodes) };
        let data = self.data.as_ref().map_or_else(|| store.data(), |data| data.root.clone());
        let requests = path::absolute(Self::requests_in(store))?;
        let statuses = path::absolute(Self::statuses_in(store))?;
        fs::create_dir_all(&requests)?;
        fs::create_dir_all(&statuses)?;

        Ok(Processes {
            node_logs: Some(path::absolute(store.node_logs())?),
            data: Some(path::absolute(data)?),
            requests: Some(requests),
            statuses: Some(statuses),
            echo_stderr: self.echo_stderr,
            ..Processes::of(self.programs.clone(), config, workload)
        })
    }
}
