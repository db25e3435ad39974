//! The pipes to a program in lock step, and the limits of one step.
//!
//! A program never runs ahead of the simulation, because a client's request can reach it at any time, and a process
//! can't undo a step. Only a step in which nothing is due is deferred until the next command.

use std::{
    fmt,
    io::{self, BufRead, BufReader, ErrorKind, Write},
    os::fd::AsFd,
    process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio},
    rc::Rc,
    thread,
    time::{Duration, Instant},
};

use maelstrom::driver_api::own_time::{Helper, Wait};
use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::{Errno, ioctl_fionbio},
    process::{Pid, Signal, kill_process_group},
};

use super::{CutOff, shared_core::SharedCore};
use crate::{
    base::clock::AwakeInstant,
    harness::record::Limit,
    programs::process::{
        MAX_LINE, NodeGroup,
        activity::{ProgramTime, activity_of, scheduling_of},
    },
};

/// The time limit for one step of a program, besides its waits for a processor.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of one `poll` of a pipe. If a poll takes longer, the workbench itself was not scheduled, so only this much counts
/// towards `STEP_TIMEOUT`.
const MAX_WAIT: Duration = Duration::from_millis(200);
/// The time of waiting for a program after which its CPU time is read again.
const CHARGE_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum size of all answers in one step, in bytes.
const MAX_STEP_BYTES: usize = MAX_LINE;
/// The maximum number of answers in one step, and of the records that it stores.
pub(super) const MAX_STEP_ITEMS: usize = 500_000;
/// How long a program that has closed a pipe may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
/// The size of the buffers that are kept between steps, in bytes: the capacity of a pipe.
pub(super) const BUFFER_BYTES: usize = 64 << 10;

/// A running program. Dropping it kills its process group.
pub(super) struct Connection {
    child: Child,
    registration: Option<NodeGroup>,
    cut_off: CutOff,
    commands: ChildStdin,
    /// The commands that the next step sends.
    queued: Vec<u8>,
    answers: BufReader<ChildStdout>,
    /// The CPU core that the program shares with its run. `place` is the core to which the program was last pinned.
    core: Option<Rc<SharedCore>>,
    place: Option<usize>,
    times: Times,
    /// The total size of the answers in the current step so far, in bytes.
    bytes: usize,
    lines: usize,
}

/// The time that a program takes, for the limit of a step and for the budgets of its backend.
struct Times {
    program: Pid,
    /// The real time for which the current step has waited, and the part of it that is due to the program.
    waited: Duration,
    step: Wait,
    helper: Helper,
    /// The real time spent waiting for the program since its CPU time was last charged to this thread.
    uncharged: Duration,
}

impl Connection {
    pub(super) fn open(program: &mut Command, cut_off: CutOff) -> io::Result<Self> {
        let mut child = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (commands, stdout) = pipes.expect("both are pipes");

        let connection = Self {
            cut_off,
            registration: Some(NodeGroup::of(&child)),
            times: Times::new(Pid::from_child(&child)),
            child,
            commands,
            queued: Vec::new(),
            answers: BufReader::with_capacity(BUFFER_BYTES, stdout),
            core: None,
            place: None,
            bytes: 0,
            lines: 0,
        };

        // The pipe is non-blocking, since writing a long command would otherwise block for ever if the
        // program does not read.
        ioctl_fionbio(&connection.commands, true)?;
        Ok(connection)
    }

    /// Makes the program run all further steps on this shared CPU core.
    pub(super) fn share(&mut self, core: Rc<SharedCore>) {
        self.core = Some(core);
    }

    /// Adds a command to those that the next step sends.
    pub(super) fn queue(&mut self, words: &[&str]) {
        for (index, word) in words.iter().enumerate() {
            if index > 0 {
                self.queued.push(b' ');
            }
            self.queued.extend_from_slice(word.as_bytes());
        }
        self.queued.push(b'\n');
    }

    /// Begins a step, with the commands that are queued.
    pub(super) fn send(&mut self) -> io::Result<()> {
        self.times.begin_step();
        self.bytes = 0;
        self.lines = 0;

        if let Some(core) = &self.core {
            core.bring(Pid::from_child(&self.child), &mut self.place, Instant::now());
        }

        let mut rest = &self.queued[..];
        while !rest.is_empty() {
            match self.commands.write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    wait_for(&self.commands, PollFlags::OUT, &mut self.times, &self.cut_off)?;
                }
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Err(ended()),
                Err(error) => return Err(error),
            }
        }

        self.queued.clear();
        self.queued.shrink_to(BUFFER_BYTES);
        Ok(())
    }

    /// Reads the next answer of the step, with its line break, into `line`.
    pub(super) fn receive<'l>(&mut self, line: &'l mut Vec<u8>) -> io::Result<&'l str> {
        self.lines += 1;
        if self.lines > MAX_STEP_ITEMS {
            return Err(beyond_limit(format_args!("more than {MAX_STEP_ITEMS} messages and log lines")));
        }

        line.clear();
        while line.last() != Some(&b'\n') {
            if self.answers.buffer().is_empty() {
                wait_for(self.answers.get_ref(), PollFlags::IN, &mut self.times, &self.cut_off)?;
            }

            let chunk = self.answers.fill_buf()?;
            if chunk.is_empty() {
                // The last line may lack its line break.
                if line.is_empty() {
                    return Err(ended());
                }
                break;
            }

            let length = memchr::memchr(b'\n', chunk).map_or(chunk.len(), |end| end + 1);
            self.bytes += length;
            if self.bytes > MAX_STEP_BYTES {
                return Err(beyond_limit(format_args!("more than {} MiB of output", MAX_STEP_BYTES >> 20)));
            }

            line.extend_from_slice(&chunk[..length]);
            self.answers.consume(length);
        }

        // Each invalid byte would grow to three.
        str::from_utf8(line).map_err(|_| io::Error::new(ErrorKind::InvalidData, "an answer is not UTF-8"))
    }

    /// Returns how a program has ended that has closed a pipe.
    pub(super) fn exit_status(&mut self) -> Option<ExitStatus> {
        let mut time = ProgramTime::start(Some(self.times.program));
        while time.elapsed() < EXIT_TIMEOUT {
            if let Some(status) = self.child.try_wait().ok()? {
                return Some(status);
            }
            thread::sleep(Duration::from_millis(1));
        }
        None
    }
}

impl Times {
    fn new(program: Pid) -> Self {
        let (waited, uncharged) = (Duration::ZERO, Duration::ZERO);
        Self { program, waited, step: Wait::default(), helper: Helper::default(), uncharged }
    }

    fn begin_step(&mut self) {
        self.waited = Duration::ZERO;
        self.step = Wait::default();
    }

    fn add_wait(&mut self, real_time: Duration) {
        self.waited += real_time;
        self.step.add(real_time, &|| activity_of([self.program]));

        self.uncharged += real_time;
        if self.uncharged >= CHARGE_INTERVAL {
            self.charge();
        }
    }

    /// Counts the program's CPU time as work of this thread. Where that is unknown, talking to it is all the work.
    fn charge(&mut self) {
        self.helper.charge(scheduling_of(self.program).map(|thread| thread.running).sum());
        self.uncharged = Duration::ZERO;
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.times.charge();

        // A program that hangs does not exit at the end of its input.
        let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        self.registration = None;
        let _ = self.child.wait();
    }
}

pub(super) fn beyond_limit(what: fmt::Arguments<'_>) -> io::Error {
    io::Error::new(ErrorKind::QuotaExceeded, format!("{what}, {}", Limit::STEP))
}

fn ended() -> io::Error {
    io::Error::new(ErrorKind::UnexpectedEof, "the program has ended")
}

/// Waits until a pipe is ready, and adds that to the `times`.
fn wait_for(pipe: impl AsFd, event: PollFlags, times: &mut Times, cut_off: &CutOff) -> io::Result<()> {
    let timeout = Timespec::try_from(MAX_WAIT).expect("it is short");

    while times.step.time() < STEP_TIMEOUT {
        cut_off.check(times.waited)?;

        let start = AwakeInstant::now();
        let ready = poll(&mut [PollFd::new(&pipe, event)], Some(&timeout));
        times.add_wait(start.elapsed().min(MAX_WAIT));

        match ready {
            Ok(0) | Err(Errno::INTR) => {}
            Ok(_) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }

    let text = format!("no answer within {} s, {}", STEP_TIMEOUT.as_secs(), Limit::STEP);
    Err(io::Error::new(ErrorKind::TimedOut, text))
}
