//! The pipes to a program in lock step, and the limits of one step.

use std::{
    fmt,
    io::{self, BufRead, BufReader, ErrorKind, Write},
    os::fd::AsFd,
    process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio},
    rc::Rc,
    thread,
    time::{Duration, Instant},
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::{Errno, ioctl_fionbio},
    process::Pid,
};

use super::shared_core::SharedCore;
use crate::{harness::record::Limit, programs::process::MAX_LINE};

/// The time limit for one step of a program, by the wall clock.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of all answers in one step, in bytes.
const MAX_STEP_BYTES: usize = MAX_LINE;
/// The maximum number of answers in one step, and of the records that it stores.
pub(super) const MAX_STEP_ITEMS: usize = 500_000;
/// How long a program that has closed a pipe may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
/// The size of the buffers that are kept between steps, in bytes: the capacity of a pipe.
pub(super) const BUFFER_BYTES: usize = 64 << 10;

/// A running program. Dropping it kills the process.
pub(super) struct Connection {
    child: Child,
    commands: ChildStdin,
    /// The commands that the next step sends.
    queued: Vec<u8>,
    answers: BufReader<ChildStdout>,
    /// The core that it shares with its run, and the one to which it was last moved.
    core: Option<Rc<SharedCore>>,
    place: Option<usize>,
    /// The time limit of the current step, and its answers so far.
    deadline: Instant,
    bytes: usize,
    lines: usize,
}

impl Connection {
    pub(super) fn open(program: &mut Command) -> io::Result<Self> {
        let mut child = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (commands, stdout) = pipes.expect("both are pipes");

        let connection = Self {
            child,
            commands,
            queued: Vec::new(),
            answers: BufReader::with_capacity(BUFFER_BYTES, stdout),
            core: None,
            place: None,
            deadline: Instant::now(),
            bytes: 0,
            lines: 0,
        };

        // Otherwise a long command would wait for ever for a program that does not read.
        ioctl_fionbio(&connection.commands, true)?;
        Ok(connection)
    }

    /// Makes all further steps on this core.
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
        let now = Instant::now();
        self.deadline = now + STEP_TIMEOUT;
        self.bytes = 0;
        self.lines = 0;

        if let Some(core) = &self.core {
            core.bring(Pid::from_child(&self.child), &mut self.place, now);
        }

        let mut rest = &self.queued[..];
        while !rest.is_empty() {
            match self.commands.write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    wait_for(&self.commands, PollFlags::OUT, self.deadline)?;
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
                wait_for(self.answers.get_ref(), PollFlags::IN, self.deadline)?;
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
        let start = Instant::now();
        while start.elapsed() < EXIT_TIMEOUT {
            if let Some(status) = self.child.try_wait().ok()? {
                return Some(status);
            }
            thread::sleep(Duration::from_millis(1));
        }
        None
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        // A program that hangs does not exit at the end of its input.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

pub(super) fn beyond_limit(what: fmt::Arguments<'_>) -> io::Error {
    io::Error::new(ErrorKind::QuotaExceeded, format!("{what}, {}", Limit::STEP))
}

fn ended() -> io::Error {
    io::Error::new(ErrorKind::UnexpectedEof, "the program has ended")
}

/// Waits until a pipe is ready.
fn wait_for(pipe: impl AsFd, event: PollFlags, deadline: Instant) -> io::Result<()> {
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let timeout = Timespec::try_from(left).expect("it is a few seconds");

        match poll(&mut [PollFd::new(&pipe, event)], Some(&timeout)) {
            Ok(0) => {
                let text = format!("no answer within {} s, {}", STEP_TIMEOUT.as_secs(), Limit::STEP);
                return Err(io::Error::new(ErrorKind::TimedOut, text));
            }
            Ok(_) => return Ok(()),
            Err(Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
}
