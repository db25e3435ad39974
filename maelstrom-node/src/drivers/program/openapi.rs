//! Builds a program's OpenAPI document at its start.
//!
//! A type's schema is the user's code. It may overflow the stack or never return, and no thread of the node could recover from that.
//! So the node builds the document only before it serves, when a crash loses nothing. Meanwhile a file in its directory names the
//! current step. A start that finds this file removes it, and goes without the document.

use std::{
    cell::{OnceCell, RefCell},
    env,
    fs::{self, File},
    io::Write,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process,
    sync::{
        Arc, OnceLock,
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::Duration,
};

use serde_json::json;

use super::introduction::{OPENAPI_MARK, UNFINISHED_OPENAPI};
use crate::{
    base::{
        error::{Error, Result},
        own_time::{Activity, Wait},
    },
    engine::hosting::openapi::OpenApiSource,
    node::{description::Description, part::Messages},
    shared_state::log::panic_text,
};

/// The environment variable with a file for the document.
const FILE_VARIABLE: &str = "MAELSTROM_OPENAPI";
/// The environment variable with which the program prints its document, and exits.
const PRINT_VARIABLE: &str = "MAELSTROM_PRINT_OPENAPI";

/// Timeout for building the OpenAPI document. It is short enough to allow one restart within the 10 s that
/// the workbench waits for `init_ok`. Both timeouts exclude scheduler delay.
const TIME_LIMIT: Duration = Duration::from_secs(5);
/// The maximum time that one wait counts towards the timeout, however late the waiting thread wakes.
const WAIT_INTERVAL: Duration = Duration::from_millis(200);
/// The maximum size of the OpenAPI document, which has to fit into a reply.
const MAX_DOCUMENT_BYTES: usize = 4 << 20;
const STACK_BYTES: usize = 16 << 20;

const LAST_START_ENDED: &str = "the last start has crashed or hung there. A type that contains itself can't be `transparent` or \
                                `inline` in its schema";

pub(super) struct Builder {
    messages: &'static Messages,
    /// The path of a file that exists only while the OpenAPI document is being built. `None` if the node has no data directory.
    steps: Option<PathBuf>,
    document: OnceCell<Result<String>>,
}

impl Builder {
    pub(super) fn new(messages: &'static Messages, directory: Option<&Path>) -> Self {
        let steps = directory.map(|directory| directory.join(UNFINISHED_OPENAPI));

        Self { messages, steps, document: OnceCell::new() }
    }

    /// Writes the OpenAPI document to the file that the workbench's `run` command names in the environment, if any. If the
    /// document can't be built, writes a marker file instead, which tells that command to ask the node for the reason.
    pub(super) fn write_if_requested(&self) {
        let Some(file) = env::var_os(FILE_VARIABLE).map(PathBuf::from) else { return };

        // The node works without these files.
        let _ = match self.build(false) {
            Ok(text) => fs::write(file, text),
            Err(_) => fs::write(file.with_extension(OPENAPI_MARK), ""),
        };
    }

    fn build_unless_it_has_crashed(&self, has_last_start_failed: bool) -> Result<String> {
        let path = self.steps.as_deref();

        if let Some(path) = path
            && let Ok(steps) = fs::read_to_string(path)
        {
            // The next start tries again, because the program may be a new one.
            fs::remove_file(path).ok();

            let step = steps.lines().last().unwrap_or("beginning the document");
            return Err(Error::crash(LAST_START_ENDED).context(step));
        }

        // The disk may be full. Without the file, any failed start has to be blamed on a schema.
        let steps = path.and_then(|path| File::create(path).ok());
        if steps.is_none() && has_last_start_failed {
            return Err(Error::crash("the last start has failed, and a schema may have been the cause"));
        }

        let document = build_on_thread(self.messages, steps);
        if let Some(path) = path {
            fs::remove_file(path).ok();
        }
        document
    }
}

impl OpenApiSource for Builder {
    fn build(&self, has_last_start_failed: bool) -> &Result<String> {
        self.document.get_or_init(|| self.build_unless_it_has_crashed(has_last_start_failed))
    }

    fn built(&self) -> Option<&Result<String>> {
        self.document.get()
    }
}

/// Prints a line with the document or the problem, and exits, if the environment asks for that.
pub(super) fn print_if_requested(messages: &'static Messages) {
    if env::var_os(PRINT_VARIABLE).is_none() {
        return;
    }

    let report = match build_on_thread(messages, None) {
        Ok(text) => json!(["document", text]),
        Err(problem) => json!(["problem", problem.text()]),
    };

    // `main` may have left a line unfinished.
    println!("\n$openapi {report}");
    process::exit(0)
}

fn build_on_thread(messages: &'static Messages, steps: Option<File>) -> Result<String> {
    let (sender, document) = mpsc::channel();
    let folder = Arc::new(OnceLock::new());
    let own_folder = Arc::clone(&folder);

    // The thread's name appears in the message of a stack overflow.
    let thread = thread::Builder::new().name("OpenAPI document".to_owned()).stack_size(STACK_BYTES);
    thread.spawn(move || {
        own_folder.get_or_init(|| fs::canonicalize("/proc/thread-self").ok());
        sender.send(build(messages, steps.as_ref()))
    })?;

    let look = || match folder.get() {
        Some(folder) => Activity::of(folder.as_ref()?),
        // The thread has not had a processor yet.
        None => Some(Activity { wants_processor: true, cpu_time: Duration::ZERO }),
    };

    let mut wait = Wait::default();
    while wait.time() < TIME_LIMIT {
        match document.recv_timeout(WAIT_INTERVAL) {
            Ok(document) => return document,
            Err(RecvTimeoutError::Timeout) => wait.add(WAIT_INTERVAL, &look),
            Err(RecvTimeoutError::Disconnected) => break,
        }
    }

    // Only the end of the process can stop that thread.
    eprintln!("building the OpenAPI document has not ended within {TIME_LIMIT:?}");
    process::exit(1)
}

fn build(messages: &'static Messages, steps: Option<&File>) -> Result<String> {
    let last_step = RefCell::new(String::new());
    let note_step = |step: &str| {
        step.clone_into(&mut last_step.borrow_mut());

        if let Some(mut file) = steps {
            let _ = file.write_all(format!("{step}\n").as_bytes());
        }
    };

    let text = catch_unwind(AssertUnwindSafe(|| Description::of(messages).openapi_text(&note_step)))
        .map_err(|panic| {
            Error::crash(format_args!("the code has panicked: {}", panic_text(&*panic)))
                .context(last_step.take())
        })?;

    if text.len() > MAX_DOCUMENT_BYTES {
        let limit = MAX_DOCUMENT_BYTES >> 20;
        return Err(Error::crash(format_args!("it has {} bytes, but the limit is {limit} MiB", text.len())));
    }
    Ok(text)
}
