//! Runs nodes as processes: programs in any language, connected by their standard streams, in real time.
//!
//! It needs the feature `programs`, which is on by default.

use std::{
    ffi::OsString,
    io,
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use super::{options::ClusterOptions, run::Run};
pub use crate::programs::process::{Crash, Exit, NodeProgram, Programs, conformance};
#[doc(hidden)]
pub use crate::programs::process::{Interrupt, ProgramKind, hang_up, probe};
use crate::{
    harness::{checker::Options, record::Warning, workload::Workload},
    programs::process::{ProcessRecord, ProcessRun},
};

#[doc(hidden)]
pub const FELL_BEHIND: &str = Warning::FELL_BEHIND;

#[doc(hidden)]
pub const WITHOUT_LOAD: &str = Warning::WITHOUT_LOAD;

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
/// Messages from other nodes wait until their receiver has answered `init`, also after a restart. The wait ends earlier
/// if the receiver sends to another node, after five seconds, or at 1 MiB of messages. In compatibility mode nothing
/// waits.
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
pub struct Processes<'w>(ProcessRun<'w>);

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
        Self(ProcessRun::new(programs, options.into(), workload))
    }

    /// Adds arguments for the program; of several, for the first.
    #[must_use]
    pub fn arguments<A: Into<OsString>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.0.programs.first_mut().arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Writes the stderr of each node to `<directory>/<node>.log`. The directory is created if necessary.
    #[must_use]
    pub fn node_logs(mut self, directory: impl Into<PathBuf>) -> Self {
        self.0.node_logs = Some(directory.into());
        self
    }

    /// Gives each node the directory `<directory>/<node>` for persistent data, in the environment variable
    /// `MAELSTROM_DATA`. Without it, killed and upgraded nodes lose what they have stored.
    ///
    /// A [disk loss](crate::nemesis::Nemesis::disk_losses) deletes a node's directory. So with that fault it must not
    /// exist before the run.
    #[must_use]
    pub fn data(mut self, directory: impl Into<PathBuf>) -> Self {
        self.0.data = Some(directory.into());
        self
    }

    /// Copies the stderr of nodes to that of this program, each line prefixed with the node's name.
    #[must_use]
    pub fn echo_stderr(mut self) -> Self {
        self.0.echo_stderr = true;
        self
    }

    /// Limits the bytes queued for a node that does not read its input. The default is 64 MiB. Messages beyond the limit
    /// are dropped, and the run is invalid. A single message may be longer.
    #[must_use]
    pub fn input_limit(mut self, bytes: usize) -> Self {
        self.0.input_limit = bytes;
        self
    }

    /// Ends the run early once another thread sets this flag. Its history so far is checked, as after a signal.
    #[doc(hidden)]
    #[must_use]
    pub fn stop_on(mut self, flag: Arc<AtomicBool>) -> Self {
        self.0.stop = flag;
        self
    }

    /// Sets the options of the checkers.
    #[must_use]
    pub fn checks(mut self, checks: Options) -> Self {
        self.0.checks = checks;
        self
    }

    /// Runs and checks the nodes.
    ///
    /// # Errors
    /// If a program can't be started, a fault can't happen in this cluster, or a file or pipe can't be used. A failed
    /// restart is a problem of the run.
    pub fn run(&self) -> io::Result<Outcome> {
        let ProcessRecord { run, crashes, interrupted } = self.0.run()?;
        Ok(Outcome { run: run.into(), crashes, interrupted })
    }
}

impl conformance::Conformance<'_> {
    #[doc(hidden)]
    #[deprecated(note = "use `timeout`")]
    #[must_use]
    pub fn patience(self, timeout: Duration) -> Self {
        self.timeout(timeout)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `run_with`")]
    pub fn run_and_tell(&self, report: impl FnMut(&conformance::Finding)) -> io::Result<conformance::Report> {
        self.run_with(report)
    }
}
