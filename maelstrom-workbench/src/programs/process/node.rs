//! A node's process, in a process group of its own, with its pipes.

use std::{
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
    process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use rustix::{
    event::{PollFd, PollFlags},
    io::{Errno, ioctl_fionread},
    process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, test_kill_process_group, waitid},
};

use super::{
    Crash, Exit,
    input::{Closed, InputQueue},
    interrupt::NodeGroup,
    launch,
    lines::{Fill, Line, LineReader, Tail, set_non_blocking},
    stack_trace::StackTrace,
};
use crate::base::terminal::harmless;

/// Maximum length of a line on stdout, in bytes.
pub(crate) const MAX_LINE: usize = 64 << 20;
/// Length from which on a line on stderr is split, in bytes. The log is not affected.
const MAX_LOG_LINE: usize = 64 << 10;
/// Maximum size of the file with a node's stderr, in bytes.
const MAX_LOG: u64 = 1 << 30;
/// How long to wait for a killed process to end, as in Maelstrom.
pub(super) const KILL_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pipe {
    Input,
    Errors,
    Output,
}

/// A node's process. Dropping it kills the whole group.
#[derive(Debug)]
pub(super) struct NodeProcess {
    pub(super) name: String,
    /// The name of its program, if the cluster has several.
    pub(super) program: Option<String>,
    path: PathBuf,
    registration: Option<NodeGroup>,
    /// `None` once it has been waited for, so that its id may be reused.
    child: Option<Child>,
    /// The id of the process and of its group, if it was started.
    pub(super) group: Option<Pid>,
    pub(super) stdin: Option<ChildStdin>,
    pub(super) stdout: Option<ChildStdout>,
    pub(super) stderr: Option<ChildStderr>,
    pub(super) input: InputQueue,
    output: LineReader,
    errors: LineReader,
    pub(super) last_output: Tail,
    pub(super) last_errors: Tail,
    pub(super) stack_trace: StackTrace,
    log: Option<File>,
    /// The size of the log, in bytes.
    logged: u64,
    pub(super) log_limit: u64,
    pub(super) log_path: Option<PathBuf>,
    echo_stderr: bool,
}

impl NodeProcess {
    /// A node that is not started. It is like one that has ended.
    pub(super) fn absent(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            program: None,
            path: PathBuf::new(),
            registration: None,
            child: None,
            group: None,
            stdin: None,
            stdout: None,
            stderr: None,
            input: InputQueue::new(0),
            output: LineReader::new(MAX_LINE),
            errors: LineReader::new(MAX_LOG_LINE),
            last_output: Tail::default(),
            last_errors: Tail::default(),
            stack_trace: StackTrace::default(),
            log: None,
            logged: 0,
            log_limit: MAX_LOG,
            log_path: None,
            echo_stderr: false,
        }
    }

    /// Starts a node. Its stderr is written to the file `log_path`, or appended to it if this is a restart.
    pub(super) fn start(
        name: &str,
        program: &Path,
        command: &mut Command,
        log_path: Option<PathBuf>,
        is_restart: bool,
        input_limit: usize,
        echo_stderr: bool,
    ) -> io::Result<Self> {
        let mut options = File::options();
        options.create(true).write(true).append(is_restart).truncate(!is_restart);
        let open = |path: &PathBuf| {
            options.open(path).map_err(|error| context(&error, &format!("creating {}", path.display())))
        };
        let log = log_path.as_ref().map(open).transpose()?;
        let logged = log.as_ref().map(File::metadata).transpose()?.map_or(0, |metadata| metadata.len());
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| context(&error, &cannot_start(name, program, &error)))?;

        let mut node = Self::absent(name);
        (node.stdin, node.stdout, node.stderr) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take());
        node.group = Some(Pid::from_child(&child));
        program.clone_into(&mut node.path);
        node.registration = Some(NodeGroup::of(&child));
        node.child = Some(child);
        node.input = InputQueue::new(input_limit);
        (node.log, node.logged, node.log_path) = (log, logged, log_path);
        node.echo_stderr = echo_stderr;

        // An error now drops the node, which kills it.
        node.stdin.as_ref().map(set_non_blocking).transpose()?;
        node.stdout.as_ref().map(set_non_blocking).transpose()?;
        node.stderr.as_ref().map(set_non_blocking).transpose()?;
        Ok(node)
    }

    /// Returns the report of a crash, with what the node wrote before it exited.
    pub(super) fn crash(&self, exit: Exit) -> Crash {
        Crash {
            node: self.name.clone(),
            exit,
            stdout: self.last_output.lines(),
            stderr: self.last_errors.lines(),
            log: self.log_path.clone(),
        }
    }

    /// Returns what is wrong with the node's script, unless its output shows that the script has run.
    pub(super) fn defect(&self) -> Option<String> {
        launch::defect_of(&self.path).filter(|_| self.last_output.lines().is_empty())
    }

    /// Returns the pipes to wait for: those for output, and that for input if there are queued messages.
    pub(super) fn pipes(&self) -> impl Iterator<Item = (Pipe, PollFd<'_>)> {
        let stdin = self.stdin.as_ref().filter(|_| !self.input.is_empty());
        let stdin = stdin.map(|pipe| (Pipe::Input, PollFd::new(pipe, PollFlags::OUT)));
        let stderr = self.stderr.as_ref().map(|pipe| (Pipe::Errors, PollFd::new(pipe, PollFlags::IN)));
        let stdout = self.stdout.as_ref().map(|pipe| (Pipe::Output, PollFd::new(pipe, PollFlags::IN)));
        [stdin, stderr, stdout].into_iter().flatten()
    }

    /// Writes queued messages until the pipe is full. Fails if the node has just closed its input; then, as in Maelstrom,
    /// its messages are discarded.
    pub(super) fn write(&mut self) -> Result<(), Closed> {
        let Some(stdin) = &self.stdin else {
            self.input.clear();
            return Ok(());
        };
        self.input.flush(stdin).inspect_err(|_| {
            self.stdin = None;
            self.input.clear();
        })
    }

    /// Reads a chunk of its stdout.
    pub(super) fn read_output(&mut self) -> Fill {
        let Some(stdout) = &self.stdout else { return Fill::End };
        let fill = self.output.fill(stdout);
        if fill == Fill::End {
            self.stdout = None;
        }
        fill
    }

    /// Returns the next line of its stdout. The last one may lack its line break.
    pub(super) fn next_line(&mut self) -> Option<Line<'_>> {
        let line = if self.stdout.is_none() && !self.output.has_line() {
            self.output.rest().map(Line::Whole)
        } else {
            self.output.next_line()
        }?;
        let (Line::Whole(text) | Line::TooLong(text)) = &line;
        self.last_output.push(text);
        Some(line)
    }

    /// Returns what it has written to stdout after its last line break.
    pub(super) fn unended_output(&self) -> &[u8] {
        self.output.pending()
    }

    /// Whether there are messages that it has not read. Not every system tells of those in the pipe.
    pub(super) fn has_unread_input(&self) -> bool {
        let in_pipe = self.stdin.as_ref().and_then(|pipe| ioctl_fionread(pipe).ok());
        !self.input.is_empty() || in_pipe.is_some_and(|bytes| bytes > 0)
    }

    /// Reads a chunk of its stderr, and writes it to the log.
    pub(super) fn read_errors(&mut self) -> io::Result<Fill> {
        self.read_errors_with(|_| {})
    }

    /// Like [`read_errors`](Self::read_errors), and passes on each line.
    pub(super) fn read_errors_with(&mut self, mut take: impl FnMut(&[u8])) -> io::Result<Fill> {
        let Some(stderr) = &self.stderr else { return Ok(Fill::End) };
        let fill = self.errors.fill(stderr);
        let mut logged = Ok(());
        if let (Fill::Bytes(n), Some(log)) = (fill, &mut self.log) {
            self.logged += n as u64;
            logged = if self.logged <= self.log_limit {
                log.write_all(self.errors.last(n))
            } else {
                Err(io::Error::other(format!("it has reached the limit of {} MiB", self.log_limit >> 20)))
            };
        }
        let mut keep = |line: &[u8]| {
            take(line);
            self.last_errors.push(line);
            self.stack_trace.push(line);
            if self.echo_stderr {
                // Fails only if this program's stderr is closed.
                let _ = writeln!(io::stderr(), "{}: {}", self.name, harmless(&String::from_utf8_lossy(line)));
            }
        };
        while let Some(Line::Whole(line) | Line::TooLong(line)) = self.errors.next_line() {
            keep(line);
        }
        if fill == Fill::End {
            self.stderr = None;
            if let Some(line) = self.errors.rest() {
                keep(line);
            }
        }
        if let Err(error) = logged {
            self.log = None;
            return Err(error);
        }
        Ok(fill)
    }

    /// Adds a note from the workbench to the node's log. The text follows the node's name.
    pub(super) fn note(&mut self, text: &str) {
        let line = format!("--- maelstrom-workbench: {} {text}\n", self.name);

        // The node's next line reports a log that can't be written.
        if let Some(log) = &mut self.log {
            let _ = log.write_all(line.as_bytes());
        }
        if self.echo_stderr {
            let _ = io::stderr().write_all(line.as_bytes());
        }
    }

    /// Whether any process of its group is left, if only as a zombie.
    pub(super) fn has_group(&self) -> bool {
        self.group.is_some_and(|group| test_kill_process_group(group).is_ok())
    }

    /// Whether a process that has ended has left another in its group that can still write.
    pub(super) fn has_child_with_pipes(&self) -> bool {
        (self.stdout.is_some() || self.stderr.is_some()) && self.has_group()
    }

    /// Returns how the process has ended, if it has, without reaping it, so that the id of its group stays valid.
    pub(super) fn exit(&self) -> Option<Exit> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        match waitid(WaitId::Pid(self.group?), options) {
            Err(Errno::INTR) => None,
            // Some releases of macOS also return the status of a process that is only stopped.
            Ok(status) => {
                let status = status?;
                status.exit_status().map(Exit::Status).or(status.terminating_signal().map(Exit::Signal))
            }
            // Another part of this program has reaped it.
            Err(_) => Some(Exit::Status(-1)),
        }
    }

    /// Sends a signal to the process group.
    pub(super) fn signal(&self, signal: Signal) {
        if let Some(child) = &self.child {
            // The error is ignored, since the process group may have exited already.
            let _ = kill_process_group(Pid::from_child(child), signal);
        }
    }

    /// Closes its pipes, and discards queued messages.
    pub(super) fn close(&mut self) {
        (self.stdin, self.stdout, self.stderr) = (None, None, None);
        self.input.clear();
    }

    /// Waits until a killed process has ended. Fails after 5 s.
    pub(super) fn reap(&mut self) -> io::Result<()> {
        let deadline = Instant::now() + KILL_TIMEOUT;
        let mut pause = Duration::from_micros(50);
        while let Some(id) = self.child.as_ref().map(Child::id) {
            if self.exit().is_some() {
                self.registration = None;
                self.child.as_mut().map(Child::wait).transpose()?;
                self.child = None;
            } else if Instant::now() > deadline {
                return Err(io::Error::new(
                    io::ErrorKind::TimedOut,
                    format!("{} (process {id}) is still running 5 s after SIGKILL", self.name),
                ));
            } else {
                thread::sleep(pause);
                pause = (pause * 2).min(Duration::from_millis(10));
            }
        }
        Ok(())
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        let _ = self.reap();
    }
}

fn cannot_start(name: &str, program: &Path, error: &io::Error) -> String {
    let cause = launch::cause_of(program, error).map(|cause| format!(" ({cause})"));
    format!("starting node {name}, {}{}", program.display(), cause.unwrap_or_default())
}

pub(super) fn context(error: &io::Error, doing: &str) -> io::Error {
    io::Error::new(error.kind(), format!("{doing}: {error}"))
}
