//! Simulating programs: their processes are driven in lock step, in virtual time.
//!
//! It works with every program that is built on [`maelstrom::run`]. The program finds `MAELSTROM_LOCKSTEP` in its
//! environment, and then takes commands instead of messages; `maelstrom`'s module `lockstep` describes them.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::Path,
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    NodeId,
    engine::{BlockingHandler, Failure, LogLine, Output, OutputLine, RuntimeHashes, StateHash, StepUses},
};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::host::Host;
use crate::{
    Run,
    checker::Options,
    cluster::ClusterOptions,
    format_version::Format,
    harness::node::{NodeHashes, NodeInput, NodeStart, SimulatedNode, StartNode, node_seed},
    model_check::Bounds,
    workload::Workload,
};

/// The time limit for one step of a program, by the wall clock.
const STEP_TIMEOUT: Timespec = Timespec { tv_sec: 10, tv_nsec: 0 };

/// Runs a program as every node of a simulated cluster. `options.latency.hop` should be
/// [`SIMULATED_HOP`](crate::network::SIMULATED_HOP).
///
/// `stderr` creates the standard error of a node, such as `Stdio::inherit`.
///
/// # Errors
/// If the program can't be started, or does not support lock step. Later failures are problems of the run.
pub fn simulate(
    program: &Path,
    args: &[String],
    stderr: fn() -> Stdio,
    options: ClusterOptions,
    workload: &dyn Workload,
    checks: &Options,
) -> io::Result<Run> {
    let blocking = BlockingHandlers::default();
    let start = start_node(program, args, stderr, &options, Mode::Timed(Rc::clone(&blocking)));
    let mut run = Host::new(options, workload, Box::new(move |node| start(node)))?.run(checks);
    run.warnings.extend(blocking.borrow().values().map(ToString::to_string));
    Ok(run)
}

/// The kind of cluster that a node is part of.
pub(super) enum Mode {
    Timed(BlockingHandlers),
    /// Its states have fingerprints.
    Untimed(Bounds),
}

/// Returns how a program is started as a node of a run with these options.
pub(super) fn start_node(
    program: &Path,
    args: &[String],
    stderr: fn() -> Stdio,
    options: &ClusterOptions,
    mode: Mode,
) -> StartNode {
    let (program, args) = (program.to_owned(), args.to_vec());
    let (names, seed) = (options.nodes.clone(), options.seed);
    Rc::new(move |start| {
        let name = &names[start.node];
        let mut command = Command::new(&program);
        command.args(&args).stderr(stderr());
        Ok(Box::new(LockstepProcess::start(&mut command, name, seed, &start, &mode)?))
    })
}

/// The handlers that have blocked any of the nodes, by name.
pub(super) type BlockingHandlers = Rc<RefCell<BTreeMap<String, BlockingHandler>>>;

pub(super) struct LockstepProcess {
    name: NodeId,
    child: Child,
    commands: BufWriter<ChildStdin>,
    answers: BufReader<ChildStdout>,
    epoch: Duration,
    now: Duration,
    deadline: Option<Duration>,
    output: Output,
    /// The number of messages that it has received, and the index of the one that it is handling.
    received: u64,
    handled: Option<u64>,
    blocking: BlockingHandlers,
    /// The answers to the last questions for its state.
    state: Option<String>,
    released_state_hash: Option<u64>,
    hashes: Option<NodeHashes>,
    /// `None` unless it makes observed steps.
    uses: Option<StepUses>,
}

impl LockstepProcess {
    pub(super) fn start(
        program: &mut Command,
        name: &str,
        seed: u64,
        start: &NodeStart,
        mode: &Mode,
    ) -> io::Result<Self> {
        let (seed, blocking, fingerprints) = match mode {
            Mode::Timed(blocking) => (node_seed(seed, name, start.restarts), Rc::clone(blocking), None),
            Mode::Untimed(bounds) => {
                program.env("MAELSTROM_LOCKSTEP_OBSERVE", "1");
                let command = format!("fingerprints {}", u8::from(bounds.has_unique_ids()));
                (start.untimed_seed(), Rc::default(), Some(command))
            }
        };
        let mut child = program
            .env("MAELSTROM_LOCKSTEP", Format::Lockstep.version().to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| {
                wrap(&error, format_args!("{} can't be started", program.get_program().display()))
            })?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (stdin, stdout) = pipes.expect("both are pipes");
        let mut node = Self {
            name: name.into(),
            child,
            commands: BufWriter::new(stdin),
            answers: BufReader::new(stdout),
            epoch: start.epoch,
            now: Duration::ZERO,
            deadline: None,
            output: Output::default(),
            received: 0,
            handled: None,
            blocking,
            state: None,
            released_state_hash: None,
            hashes: None,
            uses: None,
        };
        let stored = start.stored.to_batches().map(|batch| format!("stored {batch}"));
        let mut commands =
            stored.chain(fingerprints).chain([format!("start {seed} {}", start.epoch.as_nanos())]);
        commands.try_for_each(|command| node.step(&command)).map_err(|error| {
            if error.kind() == io::ErrorKind::Unsupported {
                return wrap(&error, format_args!("{} can't be simulated", program.get_program().display()));
            }

            wrap(
                &error,
                format_args!(
                    "{} can't be simulated: it does not support lock step, as programs that use `maelstrom::run` do",
                    program.get_program().display()
                ),
            )
        })?;
        Ok(node)
    }

    /// Sends a command, and reads the answers to it.
    fn step(&mut self, command: &str) -> io::Result<()> {
        self.handled = command.starts_with("receive ").then_some(self.received);
        self.received += u64::from(self.handled.is_some());
        writeln!(self.commands, "{command}")?;
        self.commands.flush()?;
        loop {
            let line = self.read_line()?;
            if self.answer(&line)? {
                return Ok(());
            }
        }
    }

    fn read_line(&mut self) -> io::Result<String> {
        if self.answers.buffer().is_empty() {
            let mut fds = [PollFd::new(self.answers.get_ref(), PollFlags::IN)];
            if poll(&mut fds, Some(&STEP_TIMEOUT))? == 0 {
                return Err(io::Error::new(io::ErrorKind::TimedOut, "no answer within 10 s"));
            }
        }
        let mut line = Vec::new();
        match self.answers.read_until(b'\n', &mut line)? {
            0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the program has ended")),
            _ => Ok(String::from_utf8_lossy(&line).into_owned()),
        }
    }

    /// Handles one answer. Returns whether it was the last.
    fn answer(&mut self, line: &str) -> io::Result<bool> {
        let unknown =
            || io::Error::new(io::ErrorKind::InvalidData, format!("invalid answer `{}`", line.trim_end()));
        let (word, rest) = line.split_once(' ').unwrap_or((line.trim_end(), ""));
        match word {
            "send" => {
                let (length, rest) = rest.split_once(' ').ok_or_else(unknown)?;
                let length: usize = length.parse().ok().ok_or_else(unknown)?;
                let dest = rest.get(..length).ok_or_else(unknown)?;
                let message = rest.get(length + 1..).ok_or_else(unknown)?;
                let start = self.output.bytes.len();
                self.output.bytes.extend_from_slice(message.as_bytes());
                let range = start..self.output.bytes.len();
                self.output.lines.push(OutputLine { dest: dest.into(), range, handled: self.handled });
            }
            "version" => Format::Lockstep.check(rest.trim())?,
            "handled" => self.handled = number_or_dash(rest).ok().ok_or_else(unknown)?,
            "write" => self.output.writes = rest.trim_end().parse().ok().ok_or_else(unknown)?,
            "log" => {
                let text = serde_json::from_str(rest)?;
                let log = LogLine { time: self.epoch + self.now, node: Some(self.name.clone()), text };
                self.output.logs.push(log);
            }
            "blocked" => {
                let (time, handler) = rest.split_once(' ').ok_or_else(unknown)?;
                let time = Duration::from_nanos(time.parse().ok().ok_or_else(unknown)?);
                let handler: String = serde_json::from_str(handler)?;
                let found = BlockingHandler { handler: handler.clone(), time };
                self.blocking.borrow_mut().entry(handler).or_insert(found);
            }
            "state" => self.state = serde_json::from_str(rest)?,
            "fingerprint" => {
                let hashes: Option<[u64; 2]> = serde_json::from_str(rest)?;
                self.released_state_hash = hashes.map(|[state, _]| state);
            }
            "hashes" => self.hashes = parse_hashes(rest)?,
            "uses" => {
                let (clock, rng) = rest.trim_end().split_once(' ').ok_or_else(unknown)?;
                self.uses = Some(StepUses { clock: clock == "true", rng: rng == "true" });
            }
            "failure" | "ended" => {
                let text: String = serde_json::from_str(rest)?;
                self.output.failures.push(Failure { doing: "being simulated".to_owned(), text, panic: None });
            }
            "ready" => {
                let deadline = number_or_dash(rest).ok().ok_or_else(unknown)?;
                self.deadline = deadline.map(Duration::from_nanos);
                return Ok(true);
            }
            _ => return Err(unknown()),
        }
        Ok(false)
    }
}

impl SimulatedNode for LockstepProcess {
    fn give(&mut self, now: Duration, input: &NodeInput) -> io::Result<()> {
        self.now = now;
        let command = match input {
            NodeInput::Message(line) => format!("receive {} {line}", now.as_nanos()),
            NodeInput::Time => format!("advance {}", now.as_nanos()),
            NodeInput::Epoch(epoch) => format!("clock {}", epoch.as_nanos()),
            NodeInput::Seed(seed) => format!("seed {seed}"),
        };
        self.step(&command)
    }

    fn take_output(&mut self, output: &mut Output) {
        output.clear();
        std::mem::swap(output, &mut self.output);
    }

    fn output_len(&self) -> usize {
        self.output.bytes.len()
    }

    fn deadline(&self) -> Option<Duration> {
        self.deadline
    }

    fn debug_state(&mut self) -> io::Result<Option<String>> {
        self.step("state")?;
        Ok(self.state.take())
    }

    fn begin_step(&mut self, name: u64) -> io::Result<()> {
        self.step(&format!("step {name}"))
    }

    fn released_state_hash(&mut self) -> Option<u64> {
        // A program that has ended fails in its next step.
        self.step("fingerprint").ok()?;
        self.released_state_hash.take()
    }

    fn is_observable(&self) -> bool {
        self.uses.is_some()
    }

    fn begin_observed_step(&mut self, name: u64, outcome: u16) -> io::Result<()> {
        self.step(&format!("observe {name} {outcome}"))
    }

    fn step_uses(&self) -> StepUses {
        self.uses.unwrap_or_default()
    }

    fn hashes(&mut self, now: Duration) -> Option<NodeHashes> {
        self.uses?;
        self.step(&format!("hashes {}", now.as_nanos())).ok()?;
        self.hashes.take()
    }
}

impl Drop for LockstepProcess {
    fn drop(&mut self) {
        // A program that hangs does not exit at the end of its input.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn parse_hashes(json: &str) -> serde_json::Result<Option<NodeHashes>> {
    let Some((state, is_exact, storage, pending)) = serde_json::from_str(json)? else { return Ok(None) };

    let state = match state {
        Some(hash) if is_exact => StateHash::Exact(hash),
        Some(hash) => StateHash::Shown(hash),
        None => StateHash::Hidden,
    };
    Ok(Some(NodeHashes { state, runtime: RuntimeHashes { storage, pending } }))
}

fn number_or_dash(text: &str) -> Result<Option<u64>, std::num::ParseIntError> {
    match text.trim_end() {
        "-" => Ok(None),
        number => number.parse().map(Some),
    }
}

fn wrap(error: &io::Error, what: std::fmt::Arguments<'_>) -> io::Error {
    io::Error::new(error.kind(), format!("{what} ({error})"))
}
