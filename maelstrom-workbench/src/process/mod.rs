//! Runs nodes as processes: programs in any language, connected by their standard streams, in real time.
//!
//! Source: Maelstrom 0.2.5, as read and run.

pub mod conformance;
mod envelope;
mod host;
mod input;
mod interrupt;
mod lines;
mod node;

use std::{
    ffi::OsString,
    fmt, fs, io,
    path::{Path, PathBuf},
    process::Command,
};

#[doc(hidden)]
pub use self::interrupt::hang_up;
use self::{
    host::Host,
    interrupt::Interrupt,
    node::{NodeProcess, context},
};
use crate::{
    Run,
    checker::Options,
    cluster::{Cluster, ClusterOptions},
    workload::Workload,
};

/// Default limit of bytes queued for a node.
const MAX_QUEUED_BYTES: usize = 64 << 20;

/// The environment variable with a node's directory for persistent data.
const DATA: &str = "MAELSTROM_DATA";

/// A test of a program, which is started once per node, as Maelstrom does.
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
    program: PathBuf,
    arguments: Vec<OsString>,
    node_logs: Option<PathBuf>,
    data: Option<PathBuf>,
    input_limit: usize,
    echo_stderr: bool,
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

/// A node that has ended by itself, with any exit status: nodes must run until they are killed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crash {
    /// The name of the node.
    pub node: String,
    /// How the process ended.
    pub exit: Exit,
    /// Up to 32 last lines of stdout.
    pub stdout: Vec<String>,
    /// Up to 32 last lines of stderr.
    pub stderr: Vec<String>,
    /// The file with all of its stderr.
    pub log: Option<PathBuf>,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It exited with this status.
    Status(i32),
    /// The signal of this number has killed it.
    Signal(i32),
}

impl<'w> Processes<'w> {
    /// Tests the program at this path. The latency's `hop` should be zero, since real messages take time anyway.
    pub fn new(program: impl Into<PathBuf>, options: ClusterOptions, workload: &'w dyn Workload) -> Self {
        Self {
            program: program.into(),
            arguments: Vec::new(),
            node_logs: None,
            data: None,
            input_limit: MAX_QUEUED_BYTES,
            echo_stderr: false,
            checks: Options::default().compat(options.compat),
            options,
            workload,
        }
    }

    /// Adds arguments for the program.
    #[must_use]
    pub fn arguments<A: Into<OsString>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Writes the stderr of each node to `<directory>/<node>.log`. The directory is created if necessary.
    #[must_use]
    pub fn node_logs(mut self, directory: impl Into<PathBuf>) -> Self {
        self.node_logs = Some(directory.into());
        self
    }

    /// Gives each node the directory `<directory>/<node>` for persistent data, in the environment variable
    /// `MAELSTROM_DATA`. Without it, killed nodes lose what they have stored.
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

    /// Sets the options of the checkers.
    #[must_use]
    pub fn checks(mut self, checks: Options) -> Self {
        self.checks = checks;
        self
    }

    /// Runs and checks the nodes.
    ///
    /// # Errors
    /// If the program can't be started, or a file or pipe can't be used. A failed restart is a problem of the run.
    pub fn run(&self) -> io::Result<Outcome> {
        let program = locate(&self.program)?;
        // Before the first node, so that a signal leaves none behind.
        let interrupt = Interrupt::new()?;
        if let Some(directory) = &self.node_logs {
            fs::create_dir_all(directory)
                .map_err(|error| context(&error, &format!("making the directory {}", directory.display())))?;
        }
        let cluster = Cluster::new(self.options.clone(), self.workload);
        let start = |node, is_restart| self.start_node(&program, node, is_restart);
        let host = Host::new(cluster, Box::new(start), &interrupt)?;
        let (cluster, crashes, interrupted) = host.run()?;
        // All nodes have ended, so a signal may end the program.
        drop(interrupt);
        let mut run = Run::judge(cluster, &self.checks);
        if let Some(signal) = interrupted {
            let (by, at) = (Exit::Signal(signal), run.duration.as_secs_f64());
            run.warnings.insert(
                0,
                format!("interrupted by {by} after {at:.1} s; the verdict covers only the time before"),
            );
        }
        Ok(Outcome { run, crashes, interrupted })
    }

    fn start_node(&self, program: &Path, node: usize, is_restart: bool) -> io::Result<NodeProcess> {
        let name = &self.options.nodes[node];
        let mut command = Command::new(program);
        command.args(&self.arguments).current_dir(std::env::temp_dir());
        match &self.data {
            Some(directory) => command.env(DATA, directory.join(name)),
            // This program's own directory is not for several nodes.
            None => command.env_remove(DATA),
        };
        let log = self.node_logs.as_ref().map(|directory| directory.join(format!("{name}.log")));
        NodeProcess::start(name, &mut command, log, is_restart, self.input_limit, self.echo_stderr)
    }
}

/// Returns the absolute path of the program, since nodes run in another directory.
fn locate(program: &Path) -> io::Result<PathBuf> {
    fs::canonicalize(program)
        .map_err(|error| context(&error, &format!("looking for the program {}", program.display())))
}

/// In Maelstrom's words.
impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Node {} crashed with {}. Before crashing, it wrote to STDOUT:\n\n{}\n\nAnd to STDERR:\n\n{}",
            self.node,
            self.exit,
            self.stdout.join("\n"),
            self.stderr.join("\n"),
        )?;
        match &self.log {
            Some(path) => write!(f, "\n\nFull STDERR logs are available in {}", path.display()),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Status(status) => write!(f, "exit status {status}"),
            Self::Signal(signal) => match signal_hook::low_level::signal_name(*signal) {
                Some(name) => write!(f, "signal {signal} ({name})"),
                None => write!(f, "signal {signal}"),
            },
        }
    }
}
