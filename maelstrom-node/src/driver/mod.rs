//! Runs a node as a program.

mod line_buffer;
mod lockstep;
mod output_writer;
mod stderr;
mod stdio;
mod unrun_answers;

use std::{
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use rand::{TryRng, rngs::SysRng};

use self::{output_writer::take_stdout, stderr::write_log, stdio::WakePipe};
use crate::{
    __private::NoConfig,
    any_node::UnstartedNode,
    engine::{EngineOptions, Interception, LogLine, Stopwatch, any_engine::AnyEngine},
    error::{Error, Result},
    limits::shortened,
    logging,
    node::Node,
    storage::{Recovered, SystemDirectory, WriteAheadLog},
};

/// The environment variable with the directory of the node's storage.
const DATA_VARIABLE: &str = "MAELSTROM_DATA";

/// Runs the node over standard input and output until the input ends.
///
/// Only messages go to stdout. Log lines go to stderr, and from now on so does any other output, such as that of
/// `println!` and of child processes. When stdout is closed by its reader, the process exits with status 1. When stderr is,
/// the node goes on without a log.
///
/// If the environment variable `MAELSTROM_DATA` is set, the node's [storage](crate::guide::storage) is kept in that
/// directory, which is created if it does not exist.
///
/// ```no_run
/// # #[derive(Default)] struct Echo;
/// # #[maelstrom::node] impl Echo { #[rpc] fn ping(&self) {} }
/// fn main() -> maelstrom::Result<()> {
///     maelstrom::run::<Echo>()
/// }
/// ```
///
/// # Errors
/// If `#[init]` or `#[shutdown]` fails, the input cannot be read, or the storage cannot be read or written, or is
/// that of another node. Return the error from `main`, which prints it and exits with status 1.
pub fn run<N: Node>() -> Result<()>
where
    N::Config: NoConfig,
{
    run_with::<N>(NoConfig::none())
}

/// Like [`run`], with a configuration for the node's `#[init]` handler.
///
/// ```no_run
/// # use std::time::Duration;
/// struct Gossip { interval: Duration }
///
/// #[maelstrom::node]
/// impl Gossip {
///     #[init]
///     fn new(interval: Duration) -> Self { Gossip { interval } }
///
///     #[every(self.interval)]
///     fn spread(&mut self) {}
/// }
///
/// fn main() -> maelstrom::Result<()> {
///     let millis = std::env::args().nth(1).and_then(|arg| arg.parse().ok()).unwrap_or(300);
///     maelstrom::run_with::<Gossip>(Duration::from_millis(millis))
/// }
/// ```
///
/// If the environment variable `MAELSTROM_LOCKSTEP` is set, a simulation in another process drives the program in lock
/// step, as with `maelstrom-workbench test --simulate`.
///
/// # Errors
/// See [`run`].
pub fn run_with<N: Node>(config: N::Config) -> Result<()> {
    run_intercepted::<N>(config, None)
}

/// Like [`run_with`], with an interception that applies in lock step.
///
/// # Errors
/// See [`run`].
pub fn run_intercepted<N: Node>(config: N::Config, interception: Option<&Interception>) -> Result<()> {
    run_any(UnstartedNode::new::<N>(config), interception)
}

fn run_any(node: UnstartedNode, interception: Option<&Interception>) -> Result<()> {
    let stdout = take_stdout()?;
    stderr::discard_if_closed();
    logging::install_for_program(write_log_without_node);
    if std::env::var_os(lockstep::VARIABLE).is_some() {
        return lockstep::drive(node, interception, stdout);
    }
    let wake = WakePipe::new()?;
    let seed = SysRng
        .try_next_u64()
        .map_err(|error| Error::crash(format_args!("reading the system's random source: {error}")))?;
    let (storage, recovered) = open_storage()?;
    let stopwatch = Stopwatch::new();
    let options = EngineOptions::new(seed)
        .unix_epoch(unix_time())
        .waker(wake.waker())
        .storage_owner(recovered.owner)
        .storage_file(storage.as_ref().map(WriteAheadLog::file_path))
        .log(write_log)
        .starts_with_cluster()
        .after_handler(stopwatch.observer());
    let options = if storage.is_some() { options.stored(recovered.snapshot) } else { options };

    stdio::drive(AnyEngine::new(node, options), storage, stdout, &wake, &stopwatch)
}

/// Opens the storage that the environment names, if it does, and returns its content.
fn open_storage() -> Result<(Option<WriteAheadLog<SystemDirectory>>, Recovered)> {
    let Some(path) = std::env::var_os(DATA_VARIABLE).filter(|path| !path.is_empty()) else {
        return Ok((None, Recovered::default()));
    };
    let path = Path::new(&path);
    let directory = SystemDirectory::lock(path).map_err(|error| {
        let path = shortened(&path.to_string_lossy());
        Error::from(error).context(format_args!("opening {DATA_VARIABLE} directory {path}"))
    })?;
    let (log, mut recovered) = WriteAheadLog::open(directory)?;
    if let Some(text) = recovered.notice.take() {
        write_log_without_node(text);
    }
    Ok((Some(log), recovered))
}

fn write_log_without_node(text: String) {
    write_log(&LogLine { time: unix_time(), node: None, text });
}

fn unix_time() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
