//! Finds out whether a program supports lock step, without showing its output to the user.
//!
//! Silence and a crash prove nothing: a program on our runtime may start slowly, or be broken. So two copies
//! get a question each, both with `MAELSTROM_LOCKSTEP` set. Only a program in lock step answers the command
//! `start`, and only an ordinary node answers the message `init`.

use std::{
    env, fs, io,
    path::Path,
    process::{self, Command},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use super::{
    DATA, Exit,
    activity::ProgramTime,
    interrupt::Interrupt,
    launch,
    lines::{Fill, Line},
    node::NodeProcess,
};
use crate::base::{format_version::Format, history::without_numbers};

const VARIABLE: &str = "MAELSTROM_LOCKSTEP";
const START: &str = "start 0 0";
const INIT: &str = r#"{"id":0,"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n0","n1","n2"],"msg_id":1}}"#;

/// The time after which the second copy is started, if the first is still silent.
const HEAD_START: Duration = Duration::from_secs(1);
/// How much longer than the first copy the second has to live, to show that the program does not always crash.
const SURVIVAL: Duration = Duration::from_secs(3);
/// The time for an answer: the same as for any `init`, and for any step.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between checks whether a copy has exited.
const EXIT_CHECK_INTERVAL: Duration = Duration::from_millis(10);
/// The number of lines without an answer from which on a copy counts as flooding its output.
const MAX_OTHER_LINES: usize = 10_000;

/// What a program has turned out to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgramKind {
    /// The program supports lock step, in some version of that protocol.
    LockStep,
    /// The program accepts only Maelstrom's messages.
    Ordinary,
    /// The program fails whatever its input is. Any run shows how.
    Broken,
    /// The program answers neither the lock-step command nor `init`. The text says what it does instead, and
    /// includes the end of its stderr.
    Unclear(String),
}

/// Starts a program to see what kind it is. No process of it is left, even if a signal ends this program.
///
/// # Errors
/// If the program can't be started.
pub fn probe(program: &Path, arguments: &[String]) -> io::Result<ProgramKind> {
    let interrupt = Interrupt::new()?;

    // An ordinary node may rely on the directory that every run gives it.
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let data = env::temp_dir().join(format!("maelstrom-probe-{}-{}", process::id(), now.as_nanos()));
    let command = |copy: &str| {
        let mut command = launch::command(program);
        command
            .args(arguments)
            .env(VARIABLE, Format::Lockstep.version().to_string())
            .env(DATA, data.join(copy));
        command
    };

    let kind = ask(program, command("1"), command("2"), &interrupt);
    // Most programs have not created it.
    let _ = fs::remove_dir_all(&data);

    interrupt.pass_on();
    kind
}

fn ask(
    program: &Path,
    mut first: Command,
    mut second: Command,
    interrupt: &Interrupt,
) -> io::Result<ProgramKind> {
    let mut commanded = Trial::start(program, &mut first, START, is_lock_step_answer)?;
    let mut ordinary: Option<Trial> = None;

    while interrupt.signal().is_none() {
        commanded.advance();
        if commanded.state == State::Answered {
            return Ok(ProgramKind::LockStep);
        }
        if commanded.state == State::Flooding {
            return Ok(ProgramKind::Broken);
        }

        let is_silent = commanded.state == State::Waiting && commanded.other_lines == 0;
        if ordinary.is_none() && (!is_silent || commanded.age > HEAD_START) {
            ordinary = Some(Trial::start(program, &mut second, INIT, is_message)?);
        }
        if let Some(ordinary) = &mut ordinary {
            ordinary.advance();
            if let Some(kind) = conclude(&commanded, ordinary) {
                // A defect of its script explains more than what a shell makes of it.
                let defect = ordinary.process.defect().filter(|_| kind != ProgramKind::Ordinary);
                return Ok(defect.map_or(kind, ProgramKind::Unclear));
            }
        }

        let trials = ordinary.iter().chain([&commanded]).filter(|trial| trial.state == State::Waiting);
        let mut pipes = trials.flat_map(|trial| trial.process.pipes()).map(|(_, pipe)| pipe).collect();
        interrupt.wait(&mut pipes, EXIT_CHECK_INTERVAL)?;
    }
    Err(io::ErrorKind::Interrupted.into())
}

/// Returns the kind of a program that has not answered `start`, as soon as it is known.
fn conclude(commanded: &Trial, ordinary: &Trial) -> Option<ProgramKind> {
    let unclear = |what: String| Some(ProgramKind::Unclear(ordinary.with_stderr(what)));

    match (commanded.state, ordinary.state) {
        (_, State::Answered) => Some(ProgramKind::Ordinary),
        (_, State::Flooding) => Some(ProgramKind::Broken),
        (State::Ended { .. }, State::Ended { exit, .. }) => {
            let stderr = without_numbers(&ordinary.stderr());

            // Our runtime names the variable when it refuses a message.
            if stderr == without_numbers(&commanded.stderr()) || stderr.contains(VARIABLE) {
                Some(ProgramKind::Broken)
            } else {
                unclear(format!("it ends with {exit} before it answers `init`"))
            }
        }
        // The program exits on the lock-step command, but survives an ordinary message. It may only have
        // failed to flush its reply.
        (State::Ended { after, .. }, State::Waiting) if ordinary.age > 2 * after + SURVIVAL => {
            Some(ProgramKind::Ordinary)
        }
        _ if ordinary.age > TIMEOUT => {
            unclear(format!("it answers neither in lock step nor to `init` within {} s", TIMEOUT.as_secs()))
        }
        _ => None,
    }
}

/// A probed copy of the program, which was sent one line of input.
struct Trial {
    process: NodeProcess,
    time: ProgramTime,
    /// The time for which this copy has run, as of the last reading.
    age: Duration,
    is_answer: fn(&str) -> bool,
    other_lines: usize,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting,
    Answered,
    /// The program writes output without end.
    Flooding,
    Ended {
        exit: Exit,
        after: Duration,
    },
}

impl Trial {
    fn start(
        program: &Path,
        command: &mut Command,
        line: &str,
        is_answer: fn(&str) -> bool,
    ) -> io::Result<Self> {
        let mut process = NodeProcess::start("n1", program, command, None, false, usize::MAX, false)?;
        process.input.push(line);
        // The line fits into the pipe. A program that has closed the pipe is noticed by its exit.
        let _ = process.write();

        let time = ProgramTime::start(process.group);
        Ok(Self { process, time, age: Duration::ZERO, is_answer, other_lines: 0, state: State::Waiting })
    }

    /// Reads what it has written since the last call.
    fn advance(&mut self) {
        self.age = self.time.elapsed();
        if self.state != State::Waiting {
            return;
        }

        // Asked first, so that all output of a process that has ended is read.
        let exit = self.process.exit();
        let has_errors = matches!(self.process.read_errors(), Ok(Fill::Bytes(_)));
        let has_output = matches!(self.process.read_output(), Fill::Bytes(_));

        while self.state == State::Waiting
            && let Some(line) = self.process.next_line()
        {
            self.other_lines += 1;
            self.state = match line {
                Line::Whole(line) if str::from_utf8(line).is_ok_and(self.is_answer) => State::Answered,
                Line::Whole(_) if self.other_lines < MAX_OTHER_LINES => State::Waiting,
                _ => State::Flooding,
            };
        }

        if let Some(exit) = exit
            && self.state == State::Waiting
            && !(has_errors || has_output)
        {
            self.state = State::Ended { exit, after: self.age };
        }
    }

    fn stderr(&self) -> String {
        self.process.last_errors.lines().join("\n")
    }

    fn with_stderr(&self, text: String) -> String {
        let stderr = self.stderr();
        if stderr.is_empty() { text } else { format!("{text}. Its stderr ends with:\n{stderr}") }
    }
}

/// Whether a line ends a response in lock step. An ordinary node may print "ready" or "version 1.2" as well.
fn is_lock_step_answer(line: &str) -> bool {
    match line.trim_end().split_once(' ') {
        Some(("ready", "-")) => true,
        Some(("ready" | "version", number)) => number.parse::<u64>().is_ok(),
        _ => false,
    }
}

/// Whether a line is meant as a message, to whomever and however malformed.
fn is_message(line: &str) -> bool {
    line.trim_start().starts_with('{') && line.contains("dest") && line.contains("body")
}
