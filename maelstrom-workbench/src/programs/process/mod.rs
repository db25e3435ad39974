//! Runs nodes as processes: programs in any language, connected by their standard streams, in real time.
//!
//! Source: Maelstrom 0.2.5, as read and run.

pub mod conformance;
mod crash;
mod data;
mod envelope;
mod host;
mod input;
mod interrupt;
mod lag;
mod lines;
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

pub(crate) use self::node::MAX_LINE;
pub use self::{
    crash::{Crash, Exit},
    programs::{NodeProgram, Programs},
};
use self::{
    host::{Host, Launch},
    node::{NodeProcess, context},
};
#[doc(hidden)]
pub use self::{
    interrupt::{Interrupt, hang_up},
    lag::FELL_BEHIND,
    probe::{ProgramKind, probe},
};
use crate::{
    harness::{checker::Options, record::Run, workload::Workload},
    timed::cluster::{Cluster, ClusterOptions},
};

/// Default limit of bytes queued for a node.
const MAX_QUEUED_BYTES: usize = 64 << 20;

/// The environment variable with a node's directory for persistent data.
const DATA: &str = "MAELSTROM_DATA";

/// The warning of a run that was to have no operations.
#[doc(hidden)]
pub const WITHOUT_LOAD: &str =
    "the rate is 0, so the run shows only that the nodes start, send well-formed messages and do not crash";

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
#[derive(Debug)]
pub struct Processes<'w> {
    programs: Programs,
    node_logs: Option<PathBuf>,
    data: Option<PathBuf>,
    input_limit: usize,
    echo_stderr: bool,
    stop: Arc<AtomicBool>,
    options: ClusterOptions,
    workload: &'w dyn Workload,
    checks: Options,
}

/// The outcome of a run.
#[derive(Debug)]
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
            programs,
            node_logs: None,
            data: None,
            input_limit: MAX_QUEUED_BYTES,
            echo_stderr: false,
            stop: Arc::default(),
            checks: Options::default().compat(options.compat),
            options,
            workload,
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
        self.programs.check(&self.options)?;
        let programs = self.programs.with_paths(locate)?;
        if let Some(root) = &self.data {
            data::check_erasable(root, &self.options)?;
        }

        // Before the first node, so that a signal leaves none behind.
        let interrupt = Interrupt::new()?;
        if let Some(directory) = &self.node_logs {
            fs::create_dir_all(directory)
                .map_err(|error| context(&error, &format!("making the directory {}", directory.display())))?;
        }
        let cluster = Cluster::with_layout(self.options.clone(), programs.layout(), self.workload);
        let start = |launch| self.start_node(&programs, launch);
        let host = Host::new(cluster, Box::new(start), &interrupt)?;
        let (mut cluster, crashes, interrupted) = host.run(&self.stop)?;
        // All nodes have ended, so a signal may end the program.
        drop(interrupt);

        let mut checks = self.checks;
        if is_test_without_load(&cluster) {
            checks.may_fail = true;
            cluster.warn(WITHOUT_LOAD.to_owned());
        }

        let mut run = Run::judge(cluster, &checks);
        // It qualifies everything else.
        run.warnings.sort_by_key(|warning| !warning.starts_with(FELL_BEHIND));
        if let Some(signal) = interrupted {
            let (by, at) = (Exit::Signal(signal), run.duration.as_secs_f64());
            run.warnings.insert(
                0,
                format!("interrupted by {by} after {at:.1} s; the verdict covers only the time before"),
            );
        }
        Ok(Outcome { run, crashes, interrupted })
    }

    fn start_node(&self, programs: &Programs, launch: Launch) -> io::Result<NodeProcess> {
        let name = &self.options.nodes[launch.node];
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

        let log = self.node_logs.as_ref().map(|directory| directory.join(format!("{name}.log")));
        let mut process = NodeProcess::start(
            name,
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
    let has_operations = cluster.history().outline().invocations().next().is_some();
    cluster.options.rate <= 0.0
        && !has_operations
        && cluster.run.servers.received > 0
        && !cluster.is_interrupted()
}

/// Returns the absolute path of the program, since nodes run in another directory.
fn locate(program: &Path) -> io::Result<PathBuf> {
    fs::canonicalize(program)
        .map_err(|error| context(&error, &format!("looking for the program {}", program.display())))
}
