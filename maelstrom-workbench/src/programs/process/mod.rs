//! Runs nodes as processes: programs in any language, connected by their standard streams, in real time.
//!
//! | module | job |
//! | --- | --- |
//! | [`backend`] | the event loop, which also kills, restarts and upgrades nodes |
//! | [`programs`], [`launch`], [`node`], [`data`] | the program of each role and version, its start, its process, and its directory |
//! | [`live`] | a cluster that runs until it is stopped, for requests from outside |
//! | [`interrupt`] | signals |
//! | [`lines`], [`envelope`], [`input`], [`startup`] | the lines that a node writes, and those that wait for it |
//! | [`crash`], [`unresponsive`], [`lag`], [`start_delay`] | a dead node, a silent one, and an overloaded machine |
//! | [`probe`](mod@probe), [`conformance`] | whether a program supports lock step, and follows the protocol |

pub(super) mod activity;
mod backend;
pub mod conformance;
mod crash;
mod data;
mod envelope;
mod input;
mod interrupt;
mod lag;
pub(super) mod launch;
mod lines;
pub(crate) mod live;
mod node;
mod probe;
mod programs;
mod stack_trace;
mod start_delay;
mod startup;
mod unresponsive;

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, atomic::AtomicBool},
};

pub use self::{
    crash::{Crash, Exit},
    programs::{NodeProgram, Programs},
};
pub(crate) use self::{
    interrupt::{NodeGroup, StepInProgress, interruption_warning},
    node::MAX_LINE,
};
use maelstrom_check::__private::CompactSort;

use maelstrom::driver_api::own_time::thread_cpu_time;

use self::{
    backend::{Launch, ProcessBackend},
    node::{NodeProcess, context},
};
pub use self::{
    interrupt::{Interrupt, hang_up, interrupt_of_simulation},
    launch::raise_open_file_limit,
    probe::{ProgramKind, probe},
};
use crate::{
    harness::{
        checker::Options,
        record::{RunRecord, Warning, WarningKind},
        workload::Workload,
    },
    timed::{cluster::Cluster, config::RunConfig},
};

/// Default limit of bytes queued for a node.
const MAX_QUEUED_BYTES: usize = 64 << 20;

/// The environment variable with a node's directory for persistent data.
const DATA: &str = "MAELSTROM_DATA";

/// A run of programs, each node in a process of its own.
#[derive(Debug)]
pub struct ProcessRun<'w> {
    pub(crate) programs: Programs,
    config: RunConfig,
    workload: &'w dyn Workload,
    /// The directory for the stderr of each node.
    pub node_logs: Option<PathBuf>,
    /// The directory for their persistent data.
    pub data: Option<PathBuf>,
    /// The directory in which nodes on our runtime list what clients can send them.
    requests: Option<PathBuf>,
    /// The directory in which they keep their statuses.
    statuses: Option<PathBuf>,
    /// The maximum number of bytes that are queued for a node.
    pub(crate) input_limit: usize,
    /// Whether their stderr is copied to this program's.
    pub echo_stderr: bool,
    /// Ends the run early once it is set. The history so far is checked, as after a signal.
    pub stop: Arc<AtomicBool>,
    /// The options of the checkers.
    pub checks: Options,
}

/// A run of processes that has ended.
#[derive(Debug)]
pub struct ProcessRecord {
    /// The run with the results of the checkers. Its problems include crashes.
    pub run: RunRecord,
    /// Nodes that ended before the run, in order of time.
    pub crashes: Vec<Crash>,
    /// The number of the signal that interrupted the run.
    pub interrupted: Option<i32>,
}

impl<'w> ProcessRun<'w> {
    /// Creates a run without logs and data. The programs decide its layout.
    pub fn new(programs: Programs, config: RunConfig, workload: &'w dyn Workload) -> Self {
        Self {
            checks: Options::default().compat(config.compat),
            config: RunConfig { layout: programs.layout(), ..config },
            programs,
            workload,
            node_logs: None,
            data: None,
            requests: None,
            statuses: None,
            input_limit: MAX_QUEUED_BYTES,
            echo_stderr: false,
            stop: Arc::default(),
        }
    }

    /// Runs and checks the nodes.
    ///
    /// # Errors
    /// If a program can't be started, a fault can't happen in this cluster, or a file or pipe can't be used. A failed
    /// restart is a problem of the run.
    pub fn run(&self) -> io::Result<ProcessRecord> {
        self.programs.check(&self.config)?;
        let programs = self.programs.with_paths(locate)?;
        if let Some(root) = &self.data {
            data::check_erasable(root, &self.config)?;
        }

        // Before the first node, so that a signal leaves none behind.
        let interrupt = Interrupt::new()?;
        if let Some(directory) = &self.node_logs {
            fs::create_dir_all(directory)
                .map_err(|error| context(&error, &format!("making the directory {}", directory.display())))?;
        }
        let cpu_time_before = thread_cpu_time();
        let cluster = Cluster::new(self.config.clone(), self.workload);
        let start = |launch| self.start_node(&programs, launch);
        let backend = ProcessBackend::new(cluster, Box::new(start), &interrupt)?;
        let (mut cluster, crashes, interrupted) = backend.run(&self.stop)?;
        // All nodes have ended, so a signal may end the program.
        drop(interrupt);

        let mut checks = self.checks;
        if is_test_without_load(&cluster) {
            checks.may_fail = true;
            cluster.recording.warn(WarningKind::WithoutLoad, Warning::WITHOUT_LOAD.to_owned());
        }

        let mut run = RunRecord::judge(cluster, &checks);
        run.cpu_time =
            run.cpu_time.map(|of_nodes| of_nodes + thread_cpu_time().saturating_sub(cpu_time_before));
        lag::name_storm(&mut run);

        // It qualifies everything else.
        run.warnings.compact_sort_by_key(|warning| warning.kind != WarningKind::FellBehind);
        if let Some(signal) = interrupted {
            run.warnings.insert(0, interruption_warning(signal, &run));
        }
        Ok(ProcessRecord { run, crashes, interrupted })
    }

    fn start_node(&self, programs: &Programs, launch: Launch) -> io::Result<NodeProcess> {
        let name = &self.config.nodes[launch.node];
        let program = &programs.versions_of(name)[launch.version];
        let directory = self.data.as_ref().map(|root| data::directory_of(root, name));

        if launch.has_lost_disk {
            directory.as_deref().map(data::erase).transpose()?;
        }

        let mut command = program.command();
        command.current_dir(std::env::temp_dir());
        match directory {
            Some(directory) => command.env(DATA, directory),
            // This program's own directory is not for several nodes.
            None => command.env_remove(DATA),
        };
        command.envs(self.requests.iter().map(|directory| ("MAELSTROM_REQUESTS", directory.join(name))));
        command.envs(self.statuses.iter().map(|directory| ("MAELSTROM_STATUS", directory.join(name))));

        if let Some(directory) = &self.requests {
            let file = live::LiveRun::openapi_in(directory, name);

            // A rebuilt program may have no document.
            std::fs::remove_file(&file).ok();
            command.env("MAELSTROM_OPENAPI", file);
        }

        let log = self.node_logs.as_ref().map(|directory| directory.join(format!("{name}.log")));
        let mut process = NodeProcess::start(
            name,
            program.path(),
            &mut command,
            log,
            launch.is_restart,
            self.input_limit,
            self.echo_stderr,
        )?;
        process.program = programs.are_several().then(|| program.name());
        Ok(process)
    }
}

/// Whether a run has tested what nodes do by themselves, such as an election. If they did nothing, it has tested nothing.
fn is_test_without_load(cluster: &Cluster<'_>) -> bool {
    let has_operations = cluster.run().history.outline().invocations().next().is_some();
    cluster.config.rate <= 0.0
        && !has_operations
        && cluster.run().servers.received > 0
        && !cluster.is_interrupted()
}

/// Returns the absolute path of the program, since nodes run in another directory.
fn locate(program: &Path) -> io::Result<PathBuf> {
    fs::canonicalize(program)
        .map_err(|error| context(&error, &format!("looking for the program {}", program.display())))
}
