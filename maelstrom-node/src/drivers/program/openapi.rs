//! Builds a program's OpenAPI document.
//!
//! A type's schema is the user's code. It may overflow the stack or never return, and no thread of the node could recover from that.
//! So the node builds the document itself only at its start, when a crash loses nothing. After a failed start, its host asks for the
//! document on request instead, and the node builds it in a second process.
//!
//! That process runs `main` up to [`run`](super::run), writes its reports to stdout, and exits. It opens no storage. It is not the usual
//! way, because `main` may not be safe to run beside the node.

use std::{
    cell::{Cell, OnceCell, RefCell},
    env,
    io::{self, BufRead, BufReader, Read},
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process::{self, Child, Command, Stdio},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use futures_channel::oneshot;
use futures_util::{
    FutureExt,
    future::{self, Shared},
};
use serde_json::json;

use crate::{
    base::error::{Error, Result},
    engine::openapi::OpenApiSource,
    node::{description::Description, part::Messages},
    shared_state::{log::panic_text, tasks::BoxFuture},
};

/// The environment variable that the second process has.
const VARIABLE: &str = "MAELSTROM_PRINT_OPENAPI";

/// A report is a line with this prefix and a JSON array of its kind and its text. `main` may print other lines.
const PREFIX: &str = "$openapi ";
/// The kinds of reports. The first says what the process does next, and either of the others is its last.
const STEP: &str = "step";
const DOCUMENT: &str = "document";
const PROBLEM: &str = "problem";

const TIME_LIMIT: Duration = Duration::from_secs(10);
/// The document has to fit into a reply.
const MAX_DOCUMENT_BYTES: usize = 4 << 20;
const MAX_OUTPUT_BYTES: u64 = 16 << 20;
const STACK_BYTES: usize = 16 << 20;

/// Runs one second process at a time, and no more once it has the document.
pub(super) struct Builder {
    messages: &'static Messages,
    /// Why this process could not build the document. A second process would fail in the same way.
    own_problem: OnceCell<Error>,
    latest: RefCell<Option<Shared<oneshot::Receiver<Result<String>>>>>,
}

impl Builder {
    pub(super) fn new(messages: &'static Messages) -> Self {
        Self { messages, own_problem: OnceCell::new(), latest: RefCell::default() }
    }
}

impl OpenApiSource for Builder {
    fn request(&self) -> BoxFuture<Result<String>> {
        if let Some(problem) = self.own_problem.get() {
            return future::err(problem.clone()).boxed_local();
        }

        let mut latest = self.latest.borrow_mut();

        // The cause may pass, as on a busy machine.
        latest.take_if(|attempt| attempt.peek().is_some_and(|outcome| !matches!(outcome, Ok(Ok(_)))));

        let attempt = latest.get_or_insert_with(|| {
            let (sender, outcome) = oneshot::channel();

            thread::Builder::new().spawn(|| sender.send(build_document())).ok();
            outcome.shared()
        });
        let no_thread = |_| Err(Error::crash("no thread could be started"));
        attempt.clone().map(move |outcome| outcome.unwrap_or_else(no_thread)).boxed_local()
    }

    fn build_here(&self) -> Result<String> {
        let (sender, document) = mpsc::channel();
        let messages = self.messages;
        schema_thread().spawn(move || sender.send(build_naming_step(messages)))?;

        let document = document.recv_timeout(TIME_LIMIT).unwrap_or_else(|_| {
            // Only the end of the process can stop that thread.
            eprintln!("building the OpenAPI document has not ended within {TIME_LIMIT:?}");
            process::exit(1)
        });

        document.map_err(|problem| self.own_problem.get_or_init(|| problem).clone())
    }
}

/// Its name shows in the message of a stack overflow.
fn schema_thread() -> thread::Builder {
    thread::Builder::new().name("OpenAPI document".to_owned()).stack_size(STACK_BYTES)
}

fn build(messages: &'static Messages, note_step: &dyn Fn(&str)) -> Result<String> {
    let text = catch_unwind(AssertUnwindSafe(|| Description::of(messages).openapi_text(note_step)))
        .map_err(|panic| Error::crash(format_args!("the code has panicked: {}", panic_text(&*panic))))?;

    if text.len() > MAX_DOCUMENT_BYTES {
        let limit = MAX_DOCUMENT_BYTES >> 20;
        return Err(Error::crash(format_args!("it has {} bytes, but the limit is {limit} MiB", text.len())));
    }
    Ok(text)
}

fn build_naming_step(messages: &'static Messages) -> Result<String> {
    let last_step = Cell::new(None);
    let document = build(messages, &|step| last_step.set(Some(step.to_owned())));

    document.map_err(|problem| match last_step.take() {
        Some(step) => problem.context(step),
        None => problem,
    })
}

/// In the second process, prints the document and exits.
pub(super) fn print_if_requested(messages: &'static Messages) {
    if env::var_os(VARIABLE).is_none() {
        return;
    }
    #[cfg(unix)]
    limit_resources();

    let print = move || {
        match build(messages, &|step| report(STEP, step)) {
            Ok(text) => report(DOCUMENT, &text),
            Err(problem) => report(PROBLEM, problem.text()),
        }
        process::exit(0)
    };

    match schema_thread().spawn(print) {
        // The node ends this process sooner, unless it was killed itself.
        Ok(_) => thread::sleep(2 * TIME_LIMIT),
        Err(error) => report(PROBLEM, &format!("starting a thread: {error}")),
    }
    process::exit(1)
}

/// An endless loop must not take the node's memory, and an overflow should leave no core dump.
#[cfg(unix)]
fn limit_resources() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    for (resource, limit) in [(Resource::Data, present_data_bytes() + (512 << 20)), (Resource::Core, 0)] {
        let former = getrlimit(resource);
        let current = Some(former.current.map_or(limit, |current| current.min(limit)));

        setrlimit(resource, Rlimit { current, ..former }).ok();
    }
}

/// Returns how much memory `main` has taken already, or zero if the system does not tell.
#[cfg(unix)]
fn present_data_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let kibibytes = status.lines().find_map(|line| line.strip_prefix("VmData:")?.split_whitespace().next());

    kibibytes.and_then(|number| number.parse::<u64>().ok()).unwrap_or(0) << 10
}

fn report(kind: &str, text: &str) {
    // `main` may have left a line unfinished.
    println!("\n{PREFIX}{}", json!([kind, text]));
}

fn build_document() -> Result<String> {
    let mut child = start().map_err(|error| Error::from(error).context("starting the program again"))?;
    let document = await_document(&mut child);

    child.kill().ok();
    child.wait().ok();
    document
}

fn start() -> io::Result<Child> {
    let mut command = Command::new(running_program()?);
    let mut arguments = env::args_os();
    let name = arguments.next().unwrap_or_default();

    #[cfg(unix)]
    std::os::unix::process::CommandExt::arg0(&mut command, name);
    #[cfg(not(unix))]
    drop(name);

    command.args(arguments).env(VARIABLE, "1").env_remove(super::DATA_VARIABLE);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()
}

fn running_program() -> io::Result<PathBuf> {
    // Unlike its path, this link still leads to the running version after an upgrade has replaced the file.
    let link = Path::new("/proc/self/exe");

    if link.exists() { Ok(link.to_owned()) } else { env::current_exe() }
}

fn await_document(child: &mut Child) -> Result<String> {
    let deadline = Instant::now() + TIME_LIMIT;
    let reports = read_reports(child.stdout.take().expect("it is piped"))?;
    let mut step = None;

    let problem = loop {
        match reports.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok((kind, text)) if kind == STEP => step = Some(text),
            Ok((kind, text)) if kind == DOCUMENT => return Ok(text),
            Ok((_, problem)) => break problem,
            Err(mpsc::RecvTimeoutError::Timeout) => break format!("it has not ended within {TIME_LIMIT:?}"),
            Err(mpsc::RecvTimeoutError::Disconnected) if step.is_none() => {
                break "the process has ended before `maelstrom::run`".to_owned();
            }
            Err(mpsc::RecvTimeoutError::Disconnected) => {
                break "the process has crashed, probably in an endless recursion. A type that contains itself can't be \
                       `transparent` or `inline` in its schema"
                    .to_owned();
            }
        }
    };

    let step = step.unwrap_or_else(|| "running the program's `main` a second time".to_owned());
    Err(Error::crash(problem).context(step))
}

/// Reads them on a thread, since a pipe has no timeout.
fn read_reports(stdout: impl Read + Send + 'static) -> io::Result<mpsc::Receiver<(String, String)>> {
    let (sender, reports) = mpsc::channel();
    let lines = BufReader::new(stdout.take(MAX_OUTPUT_BYTES)).split(b'\n').map_while(io::Result::ok);
    let read = |line: Vec<u8>| serde_json::from_slice(line.strip_prefix(PREFIX.as_bytes())?).ok();

    thread::Builder::new()
        .spawn(move || lines.filter_map(read).try_for_each(|report| sender.send(report)))?;
    Ok(reports)
}
