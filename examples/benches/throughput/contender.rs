//! A program under measurement, and the ways to run it.

use std::{
    fs,
    io::{self, BufRead, BufReader, Write},
    path::Path,
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    thread,
    time::Duration,
};

use serde_json::Value;
use tempfile::NamedTempFile;
use test_support::measure::children_cpu;

use crate::workloads::Input;

/// The beginning of a message from the node to itself.
const OWN_MESSAGE: &str = r#"{"src":"n0","dest":"n0","#;

/// A program that reads requests from stdin and writes replies to stdout.
#[derive(Clone, Copy)]
pub(crate) struct Contender<'p> {
    pub(crate) program: &'p Path,
    /// The argument that selects a node or a loop in the program.
    pub(crate) name: &'static str,
}

impl Contender<'_> {
    /// Returns the replies to an input. Their `msg_id`s are 0, because a program can choose any.
    pub(crate) fn replies(self, input: &Input) -> io::Result<Vec<Value>> {
        let parse = |line| {
            let mut reply: Value = serde_json::from_str(line)?;
            if let Some(id) = reply.pointer_mut("/body/msg_id").filter(|id| id.is_u64()) {
                *id = 0.into();
            }
            Ok(reply)
        };
        run(self.command(), input, Stdio::piped())?.lines().map(parse).collect()
    }

    /// Returns the CPU time for an input.
    pub(crate) fn cpu(self, input: &Input) -> io::Result<Duration> {
        children_cpu(|| run(self.command(), input, Stdio::null())).map(|(cpu, _)| cpu)
    }

    /// Returns the number of instructions for an input, as callgrind counts them.
    pub(crate) fn instructions(self, input: &Input) -> io::Result<f64> {
        let profile = NamedTempFile::new()?;
        let mut valgrind = Command::new("valgrind");
        valgrind.args(["--tool=callgrind", "--quiet"]);
        valgrind.arg(format!("--callgrind-out-file={}", profile.path().display()));
        valgrind.arg(self.program).arg(self.name);
        run(valgrind, input, Stdio::null())?;

        let profile = fs::read_to_string(profile)?;
        let total = profile.lines().find_map(|line| line.strip_prefix("summary: ")?.parse().ok());
        Ok(total.expect("callgrind writes the total as `summary: 123`"))
    }

    /// Returns the CPU time for requests that arrive through a pipe, and the replies.
    pub(crate) fn cpu_through_pipes(self, lines: &str) -> io::Result<(Duration, String)> {
        children_cpu(|| {
            let mut conversation = self.converse()?;
            let replies = conversation.ask_at_once(lines)?;
            conversation.end().map(|()| replies)
        })
    }

    /// Returns the peak resident memory, in bytes, after the reply to the last request.
    pub(crate) fn peak_memory(self, lines: &str) -> io::Result<u64> {
        let mut conversation = self.converse()?;
        conversation.ask_at_once(lines)?;

        // `/proc` has no memory statistics of a process that has exited.
        let status = fs::read_to_string(format!("/proc/{}/status", conversation.child.id()))?;
        conversation.end()?;

        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
        let peak: Option<u64> = peak.and_then(|peak| peak.parse().ok());
        Ok(1024 * peak.expect("Linux tells the peak as `VmHWM: 123 kB`"))
    }

    /// Starts the program with pipes.
    pub(crate) fn converse(self) -> io::Result<Conversation> {
        Conversation::start(self.command())
    }

    fn command(self) -> Command {
        let mut command = Command::new(self.program);
        command.arg(self.name);
        command
    }
}

/// Runs a command to its end, and returns its replies. Those to a file go to `stdout`, and are returned only if that is a pipe.
fn run(mut command: Command, input: &Input, stdout: Stdio) -> io::Result<String> {
    match input {
        Input::File(file) => {
            let output = command.stdin(file.reopen()?).stdout(stdout).stderr(Stdio::inherit()).output()?;
            assert!(output.status.success(), "{command:?}: {}", output.status);
            String::from_utf8(output.stdout).map_err(io::Error::other)
        }
        Input::Conversation(lines) => {
            let mut conversation = Conversation::start(command)?;
            let replies = conversation.ask_one_by_one(lines)?;
            conversation.end()?;
            Ok(replies)
        }
    }
}

/// A running contender, with pipes to its stdin and from its stdout.
pub(crate) struct Conversation {
    child: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
}

impl Conversation {
    fn start(mut command: Command) -> io::Result<Self> {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let stdin = child.stdin.take().expect("stdin was piped");
        let stdout = child.stdout.take().expect("stdout was piped");
        Ok(Self { child, stdin, stdout: BufReader::with_capacity(64 << 10, stdout) })
    }

    /// Sends each line after the reply to the previous one, and returns the replies. The node's messages to itself are sent back to it.
    pub(crate) fn ask_one_by_one(&mut self, lines: &str) -> io::Result<String> {
        let (mut replies, mut received) = (String::new(), String::new());

        for line in lines.split_inclusive('\n') {
            self.stdin.write_all(line.as_bytes())?;
            while receive(&mut self.stdout, &mut received)?.starts_with(OWN_MESSAGE) {
                self.stdin.write_all(received.as_bytes())?;
            }
            replies.push_str(&received);
        }
        Ok(replies)
    }

    /// Writes all lines from another thread, in large chunks, and returns the reply to each.
    fn ask_at_once(&mut self, lines: &str) -> io::Result<String> {
        let Self { stdin, stdout, .. } = self;
        let mut reply = String::new();

        thread::scope(|scope| {
            scope.spawn(|| stdin.write_all(lines.as_bytes()).expect("the child reads all its input"));
            lines.lines().map(|_| receive(stdout, &mut reply).map(str::to_owned)).collect()
        })
    }

    pub(crate) fn end(self) -> io::Result<()> {
        let Self { mut child, stdin, .. } = self;
        drop(stdin);

        let status = child.wait()?;
        assert!(status.success(), "a contender has failed: {status}");
        Ok(())
    }
}

/// Reads the next line into a buffer.
fn receive<'b>(stdout: &mut impl BufRead, buffer: &'b mut String) -> io::Result<&'b str> {
    buffer.clear();
    match stdout.read_line(buffer)? {
        0 => Err(io::Error::other("a contender has ended before its last reply")),
        _ => Ok(buffer),
    }
}
