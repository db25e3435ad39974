//! Runs a node as a program.

pub mod activity_file;
mod compaction_pace;
mod copier;
mod event_loop;
pub(crate) mod import_check;
mod introduction;
mod lockstep;
#[cfg(feature = "schemars")]
mod openapi;
mod output_writer;
mod slow_disk;
mod status_file;
mod storage_state;
mod sync_times;
#[cfg(any(windows, test))]
mod threaded_input;
#[cfg(unix)]
mod unix;
mod unrun_answers;
#[cfg(windows)]
mod windows;

use std::{
    io::{self, Write},
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use rand::{TryRng, rngs::SysRng};

pub(crate) use self::event_loop::{EventLoop, Input};
use self::status_file::StatusFile;
#[cfg(unix)]
use self::unix as system;
#[cfg(windows)]
use self::windows as system;
pub use self::{
    introduction::{OPENAPI_MARK, UNFINISHED_OPENAPI},
    slow_disk::SLOW_DISK_WORDS,
};
use crate::{
    base::{
        error::{Error, Result},
        logging,
    },
    engine::{EngineOptions, LogLine, Output, enter::interception::Interception},
    node::{
        any_node::UnstartedNode,
        definition::{NoConfig, Node},
    },
    storage::SystemDirectory,
};

/// The environment variable with the directory of the node's storage.
const DATA_VARIABLE: &str = "MAELSTROM_DATA";

/// Runs the node over standard input and output until the input ends.
///
/// Only messages go to stdout. Log lines go to stderr, and once this function is called, so does any other
/// output, such as that of `println!` and of child processes. When stdout is closed by its reader, the
/// process exits with status 1. When stderr is closed, the node goes on without a log. On Windows nothing is
/// redirected, so a node must not print to stdout. If stdin is a terminal, the node says on stderr what input
/// it expects.
///
/// If the environment variable `MAELSTROM_DATA` is set, the node's [storage](crate::storage::Storage) is kept in that directory, which is
/// created if it does not exist.
///
/// ```no_run
/// # #[derive(Default)] struct Echo;
/// # #[maelstrom::node] impl Echo { #[rpc] fn ping(&self) {} }
/// fn main() -> maelstrom::Result<()> {
///     maelstrom::run::<Echo>()
/// }
/// ```
///
/// # Input and output
///
/// - Keys may come in any order, and unknown keys are ignored at any depth. Of duplicate keys, the last one counts.
/// - Replies are numbered from 0, and requests separately from a random start.
/// - Messages are queued until `init` has completed. A second or incomplete `init` gets an error, and has no effect.
/// - Lines that are not messages are logged and ignored, with at most 100 warnings per second.
/// - A sender is a client if it is not in `node_ids`, and either has sent `init`, or is named like `c1` or like a reply
///   subject of NATS (`_INBOX.…`, `_R_.…`). If it sends a request that is only for peers, it gets error 10 with
///   `"peers_only": true`.
/// - Printing to stdout before this function starts breaks the protocol. If a `println!` is the first write after
///   stderr was closed, that one call panics.
///
/// Input is read in blocks of up to 64 KiB, and the output for a block is written together. A lone request is
/// answered at once. A handler that blocks or exits the process therefore delays or loses the other replies
/// of its block. A handler that computes or waits for more than 100 ms causes one warning in the log, the
/// second time that it does so.
///
/// Under `maelstrom-host import`, this function only starts the node on the imported data, drops its output, and exits.
///
/// # Errors
/// If `#[init]` or `#[shutdown]` fails, the input cannot be read, or the storage cannot be read or written, or belongs to another node.
/// Also if the node has the option `tokio`, and this thread is already within a tokio runtime. Return the error from `main`, which prints
/// it and exits with status 1.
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
/// struct Broadcast { interval: Duration }
///
/// #[maelstrom::node]
/// impl Broadcast {
///     #[init]
///     fn new(interval: Duration) -> Self { Broadcast { interval } }
///
///     #[every(self.interval)]
///     fn spread(&mut self) {}
/// }
///
/// fn main() -> maelstrom::Result<()> {
///     let millis = std::env::args().nth(1).and_then(|arg| arg.parse().ok()).unwrap_or(300);
///     maelstrom::run_with::<Broadcast>(Duration::from_millis(millis))
/// }
/// ```
///
/// If the environment variable `MAELSTROM_LOCKSTEP` is set, a simulation in another process supplies the program's input, time and disk,
/// one step at a time, as with `maelstrom-workbench test --simulate`.
///
/// # Errors
/// See [`run`].
pub fn run_with<N: Node>(config: N::Config) -> Result<()> {
    run_intercepted::<N>(config, None)
}

/// Like [`run_with`], with an `Interception` that applies if a simulation runs the program with the lock-step driver.
///
/// # Errors
/// See [`run`].
pub fn run_intercepted<N: Node>(config: N::Config, interception: Option<&Interception>) -> Result<()> {
    if let Some(request) = import_check::request() {
        // The data belongs to the service, also if that is replicated.
        let service = match N::MESSAGES.make_wrapped {
            Some(make) => make(Box::new(config)),
            None => UnstartedNode::new::<N>(config),
        };
        import_check::answer(request, service, N::MESSAGES.make_wrapped.is_some());
    }
    run_any(UnstartedNode::new::<N>(config), interception)
}

fn run_any(node: UnstartedNode, interception: Option<&Interception>) -> Result<()> {
    #[cfg(feature = "schemars")]
    openapi::print_if_requested(node.messages.declared());

    let stdout =
        system::take_stdout().map_err(|error| Error::from(error).context("redirecting standard output"))?;
    #[cfg(unix)]
    unix::discard_if_closed();
    logging::install_for_program(write_log_without_node);
    if std::env::var_os(lockstep::VARIABLE).is_some() {
        crate::storage::hide_panics_of_probes();
        return lockstep::drive(node, interception, stdout);
    }

    logging::one_line::escape_panic_messages();
    crate::storage::hide_panics_of_probes();

    if let Some(embedded) = node.messages.embedded_anywhere() {
        (embedded.check_thread)().map_err(Error::not_supported)?;
    }

    let data = std::env::var_os(DATA_VARIABLE).filter(|path| !path.is_empty());
    let data = data.as_deref().map(Path::new);
    let directory = data.map(|path| SystemDirectory::lock(path, DATA_VARIABLE)).transpose()?;

    introduction::introduce(node.messages.declared());

    let mut input = system::StandardInput::new(io::stdin())?;
    let options = production_options()?.waker(input.waker()).log(system::write_log).starts_with_cluster();
    #[cfg(unix)]
    let options = options.supervisor(unix::supervisor());
    #[cfg(feature = "schemars")]
    let options = {
        let builder = openapi::Builder::new(node.messages.declared(), data);

        builder.write_if_requested();
        options.openapi(builder)
    };
    let send = move |output: &Output| {
        if let Err(error) = system::write_all(&stdout, &output.bytes) {
            exit_without_stdout(&error);
        }
    };

    let mut event_loop = EventLoop::new(node, options, directory, Box::new(send))?;
    event_loop.status_file = StatusFile::if_requested();
    event_loop.run(&mut input)
}

pub(crate) fn random_seed() -> Result<u64> {
    random_bytes().map(u64::from_le_bytes)
}

pub(crate) fn production_options() -> Result<EngineOptions> {
    Ok(EngineOptions::new(random_seed()?).secret(random_bytes()?))
}

fn random_bytes<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];

    SysRng
        .try_fill_bytes(&mut bytes)
        .map_err(|error| Error::crash(format_args!("reading the system's random source: {error}")))?;
    Ok(bytes)
}

/// Ends the process after a write to stdout has failed.
fn exit_without_stdout(error: &io::Error) -> ! {
    // A reader that has closed stdout needs no explanation: usually the test is over.
    if error.kind() != io::ErrorKind::BrokenPipe {
        let _ = writeln!(io::stderr(), "cannot write to standard output: {error}");
    }
    std::process::exit(1)
}

/// Writes a log line to stderr. Ignores errors, and does not redirect stderr if it has no reader.
pub(crate) fn print_log(line: &LogLine) {
    let _ = writeln!(io::stderr(), "{line}");
}

fn write_log_without_node(text: String) {
    system::write_log(&LogLine { time: unix_time(), node: None, text });
}

pub(crate) fn unix_time() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}
