//! The lock-step driver: a simulation in another process drives the engine, in virtual time.
//!
//! A simulation sets the environment variable `MAELSTROM_LOCKSTEP` to the version of this protocol, and then
//! uses it over stdin and stdout. Each command is a line. Its response is any number of lines, of which the
//! last is `ready`:
//!
//! ```text
//! stored BATCH              data that the node stored before a restart; any number of times, before `start`
//! fingerprints DUPLICATES   for a search of every order, with this bound on duplicates; before `start`
//! start SEED EPOCH          the seed, and the Unix time at time zero in ns
//! receive NOW LINE          a message; the time in ns
//! advance NOW               run timers that are due
//! idle NOW                  like `advance`, before the deadline, and without a response; only after the answer `idles`
//! clock EPOCH               set the wall clock: the Unix time at time zero in ns, as in `start`
//! seed SEED                 draw all further random numbers from another seed
//! state                     ask for the node's state
//! step NAME                 begin a step of a search, as by `Engine::begin_step`
//! fingerprint               ask for the hash of the node's state, and its fingerprint
//! observe NAME OUTCOME      begin an observed step of a search; only after the answer `uses`
//! hashes NOW                ask for the hashes of an observed node
//!
//! write BATCH               what the node has stored; at most once, before the messages
//! send LENGTH DEST LINE     a message, after its receiver's name and the length of the name in bytes
//! handled NUMBER            the following messages belong to the handling of the `receive` with this number, from 0, or to
//!                           none if it is `-`; by default they belong to the current `receive`, if there is one
//! log TEXT                  a log line, as a JSON string
//! blocked TIME HANDLER      a handler that blocked the node: the real time in ns, and its name as a JSON string
//! failure TEXT              a bug that the engine caught, as a JSON string
//! gap NAME                  a difference from tokio that the node has met, such as `full-pool`; `invariants` if it has
//!                           some, which a program does not check; `injector` once it has made one; `earlier-threads` if the
//!                           program had started threads before the node; unknown ones are ignored
//! notice WORDS              a fact about durable timers or stored data, as a JSON array of strings; unknown ones are ignored
//! ended TEXT                the node has ended with an error, as a JSON string
//! state TEXT                the node's state, as a JSON string, or `null` if it does not implement `Debug`
//! fingerprint HASHES        both, as a JSON array, or `null`
//! uses CLOCK RNG            whether the step has read a clock, and drawn: `true` or `false`
//! jitter DRAWN              whether any step has drawn the jitter of a timer or of a backoff: `true` or `false`
//! hashes HASHES             as a JSON array: of the state or `null`, whether that is exact, of the storage, and of the rest;
//!                           or `null`
//! unrun HANDLERS            those that have not run yet, as a JSON array of `[part, method]`; the part is `outer/inner`, or
//!                           empty, and the method is `null` if the handlers are not known
//! status TEXT               the node's status, as a JSON string, or `null` if it has none
//! idles                     the program takes the command `idle`
//! ready DEADLINE            the end of a response; when to call `advance` next, in ns, or `-`
//! ```
//!
//! Times count from the start of the process. `MAELSTROM_LOCKSTEP_STARTED` has the time of the run at that start, in ns,
//! from which an intercepted monotonic clock goes on. The response before `start` is `ready -`. A LINE or a BATCH in a command
//! may have 64 MiB. A longer LINE is logged and ignored; any other command that is too long ends the program.
//!
//! A program that does not support the simulation's version answers the first command with `version NUMBER`,
//! its own, and exits. Otherwise it does not mention it, since a simulation rejects unknown lines.
//!
//! For the same reason it answers `uses` only if `MAELSTROM_LOCKSTEP_OBSERVE` is set: then in each response from
//! `start` on.
//! Likewise it answers `start` with `idles` only if `MAELSTROM_LOCKSTEP_IDLE` is set. The simulation then sends such steps
//! with the next command, which saves a switch to the program and back.
//!
//! It answers `jitter` only if `MAELSTROM_LOCKSTEP_JITTER` is set: then with each `uses`.
//! It answers `gap` only if `MAELSTROM_LOCKSTEP_GAPS` is set.
//! It answers `notice` only if `MAELSTROM_LOCKSTEP_NOTICES` is set.
//! It answers `unrun` only if `MAELSTROM_LOCKSTEP_HANDLERS` is set: to `start`, and whenever the list has changed.
//! It answers `status` only if `MAELSTROM_LOCKSTEP_STATUS` is set: with `changes` whenever the status has changed, and with
//! `with-state` to the command `state`.
//!
//! A BATCH is the text form of a [`Batch`]: a JSON array, on one line, of [records](crate::storage::Record)
//! such as `["put",key,value]`. The simulation acts as the disk, by the rules for drivers in
//! [`storage`](crate::storage): it delivers the messages of a response only when the batch of that response is durable.
//! To crash a node, it kills the process. Then it starts another, and passes the durable batches with `stored`, one by
//! one or joined by [`Snapshot::to_batch`]. `MAELSTROM_DATA` is ignored.

use core::fmt::NumBuffer;
use std::{
    env,
    fs::{self, File},
    io::{self, BufRead, BufWriter, Read, StdinLock, Write},
    time::Duration,
};

use super::{exit_without_stdout, unrun_answers::UnrunAnswers};
use crate::{
    base::{
        error::{Error, Result},
        limits::{MAX_LINE_BYTES, shortened},
    },
    engine::{
        EngineOptions, Output,
        any_engine::AnyEngine,
        enter::interception::Interception,
        options::TestOptions,
        probes::{
            observation::{RuntimeHashes, StateHash},
            status::StatusWatch,
            stopwatch::Stopwatch,
        },
    },
    node::any_node::UnstartedNode,
    shared_state::embedded::Embedded,
    storage::{Batch, Snapshot},
};

/// The environment variable that selects this driver.
pub(super) const VARIABLE: &str = "MAELSTROM_LOCKSTEP";

/// The environment variable by which a simulation asks for observed steps.
const OBSERVE_VARIABLE: &str = "MAELSTROM_LOCKSTEP_OBSERVE";
/// The environment variable by which a simulation asks whether any step has drawn random jitter for a timer or a backoff.
const JITTER_VARIABLE: &str = "MAELSTROM_LOCKSTEP_JITTER";
/// The environment variable that asks for the answer `gap`.
const GAPS_VARIABLE: &str = "MAELSTROM_LOCKSTEP_GAPS";
/// The environment variable that asks for the answer `notice`.
const NOTICES_VARIABLE: &str = "MAELSTROM_LOCKSTEP_NOTICES";

/// The environment variable by which a simulation offers to send `idle`.
const IDLE_VARIABLE: &str = "MAELSTROM_LOCKSTEP_IDLE";

/// The environment variable by which a simulation asks for the node's status.
const STATUS_VARIABLE: &str = "MAELSTROM_LOCKSTEP_STATUS";

/// The environment variable with the time from the beginning of the run to this process's start, in ns.
const STARTED_VARIABLE: &str = "MAELSTROM_LOCKSTEP_STARTED";

/// The newest version of the protocol that this driver supports.
const VERSION: u64 = 1;

/// The maximum length of a command: that of a message, plus space for the words before it.
const MAX_COMMAND_BYTES: usize = MAX_LINE_BYTES + 64;

/// The capacity of a pipe. A response that fits into it is written at once, as each write may wake the simulation.
const PIPE_BYTES: usize = 64 << 10;

/// The buffered writer of responses. Helpers take this type rather than an engine, so that they are compiled
/// with this crate and not again with each program.
type Responses = BufWriter<Stdout>;

/// The process's stdout. If it can't be written, the process exits.
struct Stdout(File);

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.0.write(bytes) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => exit_without_stdout(&error),
            result => result,
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// The state of the `gap` responses, which tell the simulation about its own limitations that affect this node, such as a
/// difference from real tokio.
struct GapAnswers {
    /// The names for `gap` responses that are known before the node starts, and have not been written yet.
    of_program: Vec<&'static str>,
    has_told_injector: bool,
}

impl GapAnswers {
    fn if_requested(node: &UnstartedNode) -> Option<Self> {
        env::var_os(GAPS_VARIABLE)?;

        let mut of_program = Vec::new();
        if node.messages.declared().has_invariant_anywhere() {
            of_program.push("invariants");
        }
        // A node with tokio refuses another runtime, and reports its threads itself.
        if node.messages.embedded_anywhere().is_none() && has_other_threads() {
            of_program.push("earlier-threads");
        }

        Some(Self { of_program, has_told_injector: false })
    }

    fn write(&mut self, responses: &mut Responses, engine: &AnyEngine, output: &Output) -> io::Result<()> {
        for name in self.of_program.drain(..) {
            writeln!(responses, "gap {name}")?;
        }
        for limitation in &output.limitations {
            writeln!(responses, "gap {}", limitation.name())?;
        }

        if !self.has_told_injector && engine.uses_injectors() {
            self.has_told_injector = true;
            writeln!(responses, "gap injector")?;
        }
        Ok(())
    }
}

/// Runs a node until the simulation closes stdin.
pub(super) fn drive(node: UnstartedNode, interception: Option<&Interception>, stdout: File) -> Result<()> {
    interception.map_or(Ok(()), Interception::check).map_err(Error::not_supported)?;
    let embedded = node.messages.embedded_anywhere();
    if let (Some(embedded), None) = (embedded, interception) {
        let remedy =
            "add the dependency `maelstrom-deterministic`, and call its `run` in place of `maelstrom::run`";
        return Err(Error::not_supported(embedded.without_interception(remedy)));
    }

    let mut input = io::stdin().lock();
    let mut responses = BufWriter::with_capacity(PIPE_BYTES, Stdout(stdout));
    check_version(&mut input, &mut responses)?;

    let refusal_of_model_check =
        embedded.map(Embedded::in_model_checker).or_else(|| node.messages.refusal_of_model_check());
    let mut gaps = GapAnswers::if_requested(&node);
    let mut unrun = UnrunAnswers::new(node.messages);
    let mut node = Some(node);
    let mut stored = Snapshot::default();
    let mut are_replies_duplicated = None;
    let mut engine: Option<AnyEngine> = None;
    let mut output = Output::default();
    let mut line = Vec::new();
    let stopwatch = Stopwatch::new();
    let is_observed = env::var_os(OBSERVE_VARIABLE).is_some();
    let reports_jitter = env::var_os(JITTER_VARIABLE).is_some();
    let when_status = env::var(STATUS_VARIABLE).unwrap_or_default();
    let mut status = (when_status == "changes").then(StatusWatch::default);
    loop {
        if !read_command(&mut input, &mut line)? {
            return Ok(());
        }
        stopwatch.resume();
        let is_cut = line.len() == MAX_COMMAND_BYTES && !line.ends_with(b"\n");
        let (command, message) = split_command(&line, is_cut)?;
        let (name, rest) = split_word(command);
        let mut handled = None;
        match (name, &mut engine) {
            ("stored", None) => stored.apply(&rest.parse::<Batch>()?),
            ("fingerprints", None) => {
                if let Some(refusal) = &refusal_of_model_check {
                    return Err(Error::not_supported(refusal));
                }
                are_replies_duplicated = Some(parse_number(rest)? > 0);
            }
            ("start", None) => {
                let (seed, epoch) = split_word(rest);
                let options = EngineOptions::new(parse_number(seed)?)
                    .unix_epoch(parse_time(epoch)?)
                    .interception(interception, started_at())
                    .unrun_handlers(unrun.handlers())
                    .stored(std::mem::take(&mut stored));
                let options = match are_replies_duplicated {
                    Some(are_duplicated) => options.fingerprints(are_duplicated),
                    None => options.starts_with_cluster().after_handler(stopwatch.observer()),
                };
                let mut make = || node.take().expect("there is no engine yet");
                engine = Some(AnyEngine::configured_by(&mut make, with_notices(options)));

                if env::var_os(IDLE_VARIABLE).is_some() {
                    writeln!(responses, "idles")?;
                }
            }
            ("receive", Some(engine)) => {
                handled = Some(engine.lines_received);
                engine.receive(parse_time(rest)?, message);
            }
            ("advance", Some(engine)) => engine.advance(parse_time(rest)?),
            ("idle", Some(engine)) => {
                // Only an event from another thread can cause output, which goes into the next response.
                engine.advance(parse_time(rest)?);
                continue;
            }
            ("clock", Some(engine)) => engine.set_unix_epoch(parse_time(rest)?),
            ("seed", Some(engine)) => engine.reseed(parse_number(rest)?),
            ("state", Some(engine)) => {
                if when_status == "with-state" {
                    answer(&mut responses, "status", engine.status().as_deref())?;
                }
                answer(&mut responses, "state", engine.debug_state().as_deref())?;
            }
            ("step", Some(engine)) => engine.begin_step(parse_number(rest)?),
            ("fingerprint", Some(engine)) => {
                let hashes = engine.state_hash().map(|state| (state, engine.fingerprint(state)));
                writeln!(responses, "fingerprint {}", serde_json::to_string(&hashes)?)?;
            }
            ("observe", Some(engine)) => {
                let (name, outcome) = split_word(rest);
                let outcome = outcome.parse().map_err(|_| invalid_command(command))?;
                engine.begin_observed_step(parse_number(name)?, outcome);
            }
            ("hashes", Some(engine)) => {
                let now = parse_time(rest)?;
                writeln!(responses, "hashes {}", hashes(engine.hash_state(), engine.hash_runtime(now))?)?;
            }
            _ => return Err(invalid_command(command)),
        }
        if let Some(engine) = &mut engine {
            report_blocking(&mut responses, &stopwatch)?;
            if is_observed {
                report_uses(&mut responses, engine, reports_jitter)?;
            }
            if let Some(status) = status.as_mut().and_then(|watch| watch.change(|| engine.status())) {
                answer(&mut responses, "status", Some(status))?;
            }
            unrun.write(&mut responses)?;
            engine.take_output(&mut output);
            if let Some(gaps) = &mut gaps {
                gaps.write(&mut responses, engine, &output)?;
            }
            respond(&mut responses, &output, engine.outcome(), engine.deadline(), handled)?;
        } else {
            writeln!(responses, "ready -")?;
            responses.flush()?;
        }
        if is_cut {
            input.skip_until(b'\n')?;
        }
    }
}

/// Whether the process has more than one thread, such as the workers of `#[tokio::main]`. Always false on systems other than
/// Linux.
///
/// This crate does not depend on tokio, so it can't ask whether it runs within a runtime.
fn has_other_threads() -> bool {
    fs::read_dir("/proc/self/task").is_ok_and(|threads| threads.count() > 1)
}

fn with_notices(options: EngineOptions) -> EngineOptions {
    if env::var_os(NOTICES_VARIABLE).is_some() { options.notices() } else { options }
}

fn report_uses(responses: &mut Responses, engine: &AnyEngine, with_jitter: bool) -> Result<()> {
    let uses = engine.step_uses();
    writeln!(responses, "uses {} {}", uses.clock, uses.rng)?;

    if with_jitter {
        writeln!(responses, "jitter {}", engine.has_drawn_jitter())?;
    }
    Ok(())
}

/// Replaces `line` by the next command, or by its beginning if it is too long. Returns false at the end of input.
fn read_command(input: &mut StdinLock<'_>, line: &mut Vec<u8>) -> io::Result<bool> {
    line.clear();
    Ok(input.take(MAX_COMMAND_BYTES as u64).read_until(b'\n', line)? > 0)
}

/// Returns the words of a command, and the message of a `receive`. Whether that is valid is for the engine to say.
fn split_command(line: &[u8], is_cut: bool) -> Result<(&str, &[u8])> {
    let line = if is_cut { line } else { line.trim_ascii_end() };
    let second_space = line.starts_with(b"receive ").then(|| memchr::memchr_iter(b' ', line).nth(1));

    let (words, message) = match second_space.flatten() {
        Some(at) => (&line[..at], &line[at + 1..]),
        None if is_cut => {
            return Err(invalid_command(&format!("it is longer than {} MiB", MAX_LINE_BYTES >> 20)));
        }
        None => (line, &[][..]),
    };

    let words = str::from_utf8(words).map_err(|_| invalid_command("it is not UTF-8"))?;
    Ok((words, message))
}

/// Refuses a simulation with a newer protocol. A value of the variable that is no number means version 1.
fn check_version(input: &mut dyn BufRead, responses: &mut Responses) -> Result<()> {
    let requested = env::var(VARIABLE).ok().and_then(|value| value.parse().ok()).unwrap_or(1);
    if requested <= VERSION {
        return Ok(());
    }

    // An earlier exit would give the simulation a broken pipe instead of the answer.
    input.skip_until(b'\n')?;
    writeln!(responses, "version {VERSION}")?;
    responses.flush()?;

    Err(Error::not_supported(format_args!(
        "version {requested} of the lock-step protocol is newer than this program supports (up to {VERSION}); \
         rebuild it with a newer release of the crate `maelstrom`"
    )))
}

fn report_blocking(responses: &mut Responses, stopwatch: &Stopwatch) -> Result<()> {
    for blocking in stopwatch.take() {
        let name = serde_json::to_string(&blocking.handler)?;
        writeln!(responses, "blocked {} {name}", blocking.time.as_nanos())?;
    }
    Ok(())
}

/// Writes a response line: `word`, and then `text` as a JSON string or `null`.
fn answer(responses: &mut Responses, word: &str, text: Option<&str>) -> Result<()> {
    Ok(writeln!(responses, "{word} {}", serde_json::to_string(&text)?)?)
}

/// Writes a response. `handled` is the number of the current `receive`.
fn respond(
    responses: &mut Responses,
    output: &Output,
    outcome: Option<&Result<()>>,
    deadline: Option<Duration>,
    mut handled: Option<u64>,
) -> Result<()> {
    if !output.writes.is_empty() {
        writeln!(responses, "write {}", output.writes)?;
    }
    for line in &output.lines {
        if line.handled != handled {
            handled = line.handled;
            let mut digits = NumBuffer::new();
            let number = handled.map_or("-", |number| number.format_into(&mut digits));
            write_all(responses, ["handled ", number, "\n"])?;
        }

        let mut digits = NumBuffer::new();
        write_all(responses, ["send ", line.dest.len().format_into(&mut digits), " ", &line.dest, " "])?;
        responses.write_all(&output.bytes[line.range.clone()])?;
    }
    for log in &output.logs {
        writeln!(responses, "log {}", serde_json::to_string(&log.text)?)?;
    }
    for notice in &output.notices {
        writeln!(responses, "notice {}", serde_json::to_string(&notice.words())?)?;
    }
    for failure in &output.failures {
        writeln!(responses, "failure {}", serde_json::to_string(&failure.to_string())?)?;
    }
    if let Some(Err(error)) = outcome {
        writeln!(responses, "ended {}", serde_json::to_string(&error.to_string())?)?;
    }

    let mut digits = NumBuffer::new();
    let deadline = deadline.map_or("-", |deadline| deadline.as_nanos().format_into(&mut digits));
    write_all(responses, ["ready ", deadline, "\n"])?;
    Ok(responses.flush()?)
}

/// Writes the strings one after another. It replaces `write!`, whose formatting would take longer than many handlers do.
fn write_all<const N: usize>(responses: &mut Responses, texts: [&str; N]) -> io::Result<()> {
    texts.iter().try_for_each(|text| responses.write_all(text.as_bytes()))
}

fn hashes(state: StateHash, runtime: Option<RuntimeHashes>) -> serde_json::Result<String> {
    let (state, is_exact) = match state {
        StateHash::Exact(hash) => (Some(hash), true),
        StateHash::Shown(hash) => (Some(hash), false),
        StateHash::Hidden => (None, false),
    };

    serde_json::to_string(&runtime.map(|runtime| (state, is_exact, runtime.storage, runtime.pending)))
}

fn started_at() -> Duration {
    env::var(STARTED_VARIABLE).ok().and_then(|nanos| parse_time(&nanos).ok()).unwrap_or_default()
}

fn split_word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

fn parse_number(text: &str) -> Result<u64> {
    text.parse().map_err(|_| invalid_command(text))
}

fn parse_time(nanos: &str) -> Result<Duration> {
    // After timers of centuries, the nanoseconds of a wall clock no longer fit into 64 bits.
    match nanos.split_at_checked(nanos.len().saturating_sub(9)) {
        Some(("", _)) | None => parse_number(nanos).map(Duration::from_nanos),
        Some((secs, rest)) => {
            Ok(Duration::from_secs(parse_number(secs)?) + Duration::from_nanos(parse_number(rest)?))
        }
    }
}

fn invalid_command(command: &str) -> Error {
    let command = shortened(command);
    Error::malformed_request(format_args!("{VARIABLE} is set, but stdin has an invalid command: {command}"))
}
