//! Runs nodes as processes: programs in any language, connected by their standard streams, in real time.
//!
//! | module | job |
//! | --- | --- |
//! | [`backend`] | the event loop, which also kills, restarts and upgrades nodes |
//! | [`programs`], [`launch`], [`node`], [`data`] | the program of each role and version, its start, its process, and its directory |
//! | [`live`] | a cluster that runs until it is stopped, for requests from outside |
//! | [`interrupt`] | signals |
//! | [`lines`], [`envelope`], [`input`], [`startup`] | the lines that a node writes, and those that wait for it |
//! | [`crash`], [`unresponsive`], [`lag`], [`activity`] | a dead node, a silent one, and an overloaded machine |
//! | [`probe`](mod@probe), [`conformance`] | whether a program supports lock step, and follows the protocol |

pub(super) mod activity;
mod backend;
pub mod conformance;
mod crash;
mod data;
mod envelope;
mod input;
mod interrupt;
pub(super) mod launch;
mod lines;
pub(crate) mod live;
mod node;
mod probe;
mod programs;
mod stack_trace;
mod startup;
mod unresponsive;

use std::{
    ffi::OsString,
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
        detectors::message_volume,
        record::{Diagnostic, DiagnosticKind, Run},
        workload::Workload,
    },
    timed::{cluster::Cluster, config::ClusterOptions},
};

/// Default limit of bytes queued for a node.
const MAX_QUEUED_BYTES: usize = 64 << 20;

/// The environment variable with a node's directory for persistent data.
const DATA: &str = "MAELSTROM_DATA";

/// A test of a program, which is started once per node, as Maelstrom does; or of [several](Self::of).
///
/// Each node has its own process group, runs in the system's temporary directory, and inherits the environment. All nodes
/// are killed when the run ends, also by a panic. Ctrl-C, SIGTERM and SIGHUP end a run early, and its history so far is
/// checked. After the run these signals end the program, as usual.
///
/// ```no_run
/// use std::time::Duration;
/// use maelstrom_workbench::{cluster::ClusterOptions, process::Processes, workload::Echo};
///
/// let options = ClusterOptions {
///     rate: 100.0,
///     time_limit: Duration::from_secs(5),
///     ..ClusterOptions::new(["n0", "n1"])
/// };
/// let outcome = Processes::new("target/release/echo", options, &Echo).node_logs("store/node-logs").run()?;
/// println!("{:?}", outcome.run.verdict());
/// # Ok::<(), std::io::Error>(())
/// ```
///
/// # Start-up
///
/// Services exist before the first node. Nodes get their `init` in a random order, 10 ms apart but all within two
/// seconds. As in Maelstrom, `/bin/sh` runs an executable text file that does not begin with `#!`.
///
/// A node has ten seconds for `init`, also after a restart, and ten for `topology`. Time in which any node's process group
/// wants a processor does not count, up to two minutes in all. A reply that Maelstrom would not have waited for gets a warning.
/// In compatibility mode, Maelstrom's ten and five seconds hold.
///
/// Messages from other nodes wait until their receiver has answered `init`, also after a restart. The wait ends earlier
/// if the receiver sends to another node, when five of its seconds are left, or at 1 MiB of messages. In compatibility
/// mode nothing waits.
///
/// # Mistakes in the protocol
///
/// A line on stdout that is not a well-formed message to a known receiver makes the run invalid. A malformed reply
/// makes its operation indeterminate. Other mistakes, such as a reply that reaches no client, cause a warning, unless
/// they explain why the handshake failed or a kind of operation never succeeded.
///
/// If a node was mostly silent, its stdin is closed after the run. Replies that appear only then reveal a missing flush
/// or a blocked loop.
///
/// # Limits
///
/// - With 1,000,000 messages or 128 MiB in flight, senders have to wait, and the run has a warning.
/// - A node's log is truncated at 1 GiB.
/// - A run is said to have *fallen behind* if the workbench missed a deadline by half a second. The same holds if its
///   delays, or on Linux a node's waits for a processor, add up to two seconds and a fifth of the run.
/// - The program `maelstrom-workbench` raises its soft limit of open files to at most 65,536, and nodes inherit that.
#[derive(Debug)]
pub struct Processes<'w> {
    programs: Programs,
    config: ClusterOptions,
    workload: &'w dyn Workload,
    /// The directory for the stderr of each node.
    node_logs: Option<PathBuf>,
    /// The directory for their persistent data.
    data: Option<PathBuf>,
    /// The directory in which nodes on our runtime list what clients can send them.
    requests: Option<PathBuf>,
    /// The directory in which they keep their statuses.
    statuses: Option<PathBuf>,
    /// The maximum number of bytes that are queued for a node.
    input_limit: usize,
    /// Whether their stderr is copied to this program's.
    echo_stderr: bool,
    /// Ends the run early once it is set. The history so far is checked, as after a signal.
    stop: Arc<AtomicBool>,
    /// The options of the checkers.
    checks: Options,
}

/// The outcome of a run.
#[derive(Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// The run with the results of the checkers. Its problems include crashes.
    pub run: Run,
    /// Nodes that ended before the run, in order of time.
    pub crashes: Vec<Crash>,
    /// The number of the signal that interrupted the run.
    pub interrupted: Option<i32>,
}

impl<'w> Processes<'w> {
    /// Tests the program at this path. The latency's `hop` should be zero, since real messages take time anyway.
    pub fn new(program: impl Into<PathBuf>, options: ClusterOptions, workload: &'w dyn Workload) -> Self {
        Self::of(Programs::only(program, [""; 0]), options, workload)
    }

    /// Like [`new`](Self::new), for a cluster with roles, versions, spare nodes or ordered links.
    pub fn of(programs: Programs, options: ClusterOptions, workload: &'w dyn Workload) -> Self {
        Self {
            checks: Options::default().compat(options.compat),
            config: ClusterOptions { layout: programs.layout(), ..options },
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

    /// Adds arguments for the program; of several, for the first.
    #[must_use]
    pub fn arguments<A: Into<OsString>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.programs.first_mut().arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Writes the stderr of each node to `<directory>/<node>.log`. The directory is created if necessary.
    #[must_use]
    pub fn node_logs(mut self, directory: impl Into<PathBuf>) -> Self {
        self.node_logs = Some(directory.into());
        self
    }

    /// Gives each node the directory `<directory>/<node>` for persistent data, in the environment variable
    /// `MAELSTROM_DATA`. Without it, killed and upgraded nodes lose what they have stored.
    ///
    /// A [disk loss](crate::nemesis::Nemesis::disk_losses) deletes a node's directory. So with that fault it must not
    /// exist before the run.
    #[must_use]
    pub fn data(mut self, directory: impl Into<PathBuf>) -> Self {
        self.data = Some(directory.into());
        self
    }

    /// Copies the stderr of nodes to that of this program, each line prefixed with the node's name.
    #[must_use]
    pub fn echo_stderr(mut self) -> Self {
        self.echo_stderr = true;
        self
    }

    /// Limits the bytes queued for a node that does not read its input. The default is 64 MiB. Messages beyond the limit
    /// are dropped, and the run is invalid. A single message may be longer.
    #[must_use]
    pub fn input_limit(mut self, bytes: usize) -> Self {
        self.input_limit = bytes;
        self
    }

    /// Ends the run early once another thread sets this flag. Its history so far is checked, as after a signal.
    #[doc(hidden)]
    #[must_use]
    pub fn stop_on(mut self, flag: Arc<AtomicBool>) -> Self {
        self.stop = flag;
        self
    }

    /// Sets the options of the checkers.
    #[must_use]
    pub fn checks(mut self, checks: Options) -> Self {
        self.checks = checks;
        self
    }

    /// Runs and checks the nodes.
    ///
    /// # Errors
    /// If a program can't be started, a fault can't happen in this cluster, or a file or pipe can't be used. A failed
    /// restart is a problem of the run.
    pub fn run(&self) -> io::Result<Outcome> {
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
        let (mut cluster, crashes, interrupted) = backend.run(&self.checks, &self.stop)?;
        // All nodes have ended, so a signal may end the program.
        drop(interrupt);

        let mut checks = self.checks;
        if is_test_without_load(&cluster) {
            checks.may_fail = true;
            cluster.recording.warn(DiagnosticKind::WithoutLoad, Diagnostic::WITHOUT_LOAD.to_owned());
        }

        let mut run = Run::judge(cluster, &checks);
        run.cpu_time =
            run.cpu_time.map(|of_nodes| of_nodes + thread_cpu_time().saturating_sub(cpu_time_before));
        run.warn(message_volume::warning(&run));

        // The warning that the run fell behind the clock comes first, since it affects how all others should
        // be read.
        let mut warnings = run.take_warnings();
        warnings.compact_sort_by_key(|warning| warning.kind != DiagnosticKind::FellBehind);
        run.warn(warnings);

        if let Some(signal) = interrupted {
            run.warn_first([interruption_warning(signal, &run)]);
        }
        Ok(Outcome { run, crashes, interrupted })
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

/// Whether a run deliberately had no client load, and tested what nodes do by themselves, such as an election. That requires
/// messages between nodes: without any, the run has tested nothing.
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
