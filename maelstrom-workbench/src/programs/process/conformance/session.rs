//! A process of the node, and the messages exchanged with it.

use std::{cell::RefCell, io, rc::Rc, time::Duration};

use super::{
    super::{
        envelope,
        interrupt::Interrupt,
        lines::{Line, excerpt},
        node::NodeProcess,
    },
    output::{Message, OutputSummary, shown},
};
use crate::{
    base::{
        clock::AwakeInstant,
        random::{Stream, Streams},
    },
    harness::{
        detectors::mistakes::{InvalidLine, Mistake, Unresponsive},
        service::{self, Service},
    },
    programs::process::{Exit, activity::ProgramTime, unresponsive},
};

/// The name of the node. An unusual one, to notice nodes that ignore the name in `init`.
pub(super) const NODE: &str = "n3";
pub(super) const CLIENT: &str = "c2";
/// Interval between checks whether a silent node is still running.
const EXIT_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How long to wait for the exit of a node that has closed its stdout.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
const MAX_MESSAGES: usize = 100_000;

/// A running process. Dropping it kills its process group.
pub(super) struct Session<'i> {
    process: NodeProcess,
    interrupt: &'i Interrupt,
    nodes: Vec<String>,
    services: Vec<Box<dyn Service>>,
    random: Stream,
    pub(super) received: Vec<Message>,
    output: Rc<RefCell<OutputSummary>>,
    pub(super) last_msg_id: u64,
}

impl<'i> Session<'i> {
    /// Begins with a process that was just started. It may send messages to these `nodes`.
    pub(super) fn new(
        process: NodeProcess,
        nodes: &[&str],
        interrupt: &'i Interrupt,
        output: Rc<RefCell<OutputSummary>>,
    ) -> Self {
        Self {
            process,
            interrupt,
            nodes: nodes.iter().map(|&node| node.to_owned()).collect(),
            services: service::all(false),
            random: Streams::new(0).stream("services"),
            received: Vec::new(),
            output,
            last_msg_id: 0,
        }
    }

    /// Returns a new `msg_id` of the client.
    pub(super) fn msg_id(&mut self) -> u64 {
        self.last_msg_id += 1;
        self.last_msg_id
    }

    /// Queues a line for the node's stdin.
    pub(super) fn send(&mut self, line: &str) {
        // The queue's capacity exceeds what is ever sent.
        self.process.input.push(line);
    }

    /// Waits for the first matching message from index `from` on. Returns `None` after the timeout, or when
    /// no more can come.
    pub(super) fn find(
        &mut self,
        from: usize,
        timeout: Duration,
        mut matches: impl FnMut(&Message) -> bool,
    ) -> io::Result<Option<Message>> {
        let (deadline, mut seen) = (AwakeInstant::now() + timeout, from);
        loop {
            while let Some(message) = self.received.get(seen) {
                if matches(message) {
                    return Ok(Some(message.clone()));
                }
                seen += 1;
            }
            let remaining = deadline.remaining();
            if remaining.is_zero() || self.process.stdout.is_none() {
                return Ok(None);
            }
            let gone = self.process.exit().is_some();
            if self.pump(remaining)? == 0 && gone {
                return Ok(None);
            }
        }
    }

    /// Describes why there is no message: the process has ended, or has sent none in time.
    pub(super) fn describe_silence(&mut self, timeout: Duration) -> io::Result<String> {
        // A node that has closed its stdout will probably exit.
        let mut time = ProgramTime::start(self.process.group);
        while self.process.stdout.is_none() && self.process.exit().is_none() && time.elapsed() < EXIT_TIMEOUT
        {
            // Short, since closed pipes do not wake this up.
            self.pump(Duration::from_millis(5))?;
        }
        if self.process.exit().is_some() {
            // Reads the last lines of stderr.
            self.pump(Duration::ZERO)?;
        }
        Ok(match self.process.exit() {
            Some(exit) => {
                let error = self.process.stack_trace.cause().map(|cause| format!(": {}", shown(cause)));
                let last = self.process.last_errors.lines();
                let last = last.iter().rev().find(|line| !line.trim().is_empty());
                let last = last.map(|line| format!("; last on stderr: {}", shown(line)));
                let defect = self.process.defect().map(|defect| format!("; {defect}"));

                format!(
                    "it ended with {exit}{}{}",
                    error.or(last).unwrap_or_default(),
                    defect.unwrap_or_default()
                )
            }
            None if self.process.stdout.is_none() => "it has closed its stdout".to_owned(),
            None => format!("no reply within {} s", timeout.as_secs_f64()),
        })
    }

    /// Returns the mistake that keeps a running node from answering its `init`, if one shows. May close its input.
    pub(super) fn examine(&mut self) -> Option<Mistake> {
        let is_running = self.process.exit().is_none() && self.process.stdout.is_some();
        is_running.then(|| unresponsive::examine(&mut self.process, Unresponsive { node: 0, f: None }))?
    }

    /// Waits up to `timeout` for pipes, and reads and writes. Returns the number of ready pipes.
    fn pump(&mut self, timeout: Duration) -> io::Result<usize> {
        let mut pipes = self.process.pipes().map(|(_, fd)| fd).collect();
        let ready = self.interrupt.wait(&mut pipes, timeout.min(EXIT_CHECK_INTERVAL))?;
        if let Some(signal) = self.interrupt.signal() {
            let text = format!("interrupted by {}", Exit::Signal(signal));
            return Err(io::Error::new(io::ErrorKind::Interrupted, text));
        }
        // None of these blocks. A node that has closed its stdin does not reply.
        let _ = self.process.write();
        // Fails only with a log.
        let _ = self.process.read_errors();
        self.process.read_output();
        self.read_lines();
        Ok(ready)
    }

    /// Handles complete lines.
    fn read_lines(&mut self) {
        let output = Rc::clone(&self.output);
        let mut output = output.borrow_mut();
        while let Some(line) = self.process.next_line() {
            let line = match line {
                Line::Whole(line) => line,
                Line::TooLong(line) => {
                    let wrong = envelope::overlong(line);
                    output.not_messages.add(|| format!("it {}", wrong.describe(&excerpt(line))));
                    continue;
                }
            };
            let text = String::from_utf8_lossy(line);
            let wrong = envelope::read(line).err();
            let describe = |wrong: &InvalidLine| format!("it {}", wrong.describe(&shown(&text)));
            // The rest of a malformed message is checked as well.
            let Some(message) = Message::read(&text) else {
                output.not_messages.add(|| describe(&wrong.unwrap_or(InvalidLine::NotAMessage)));
                continue;
            };
            output.messages += 1;
            if let Some(wrong) = wrong {
                output.malformed.add(|| describe(&wrong));
            }
            if message.src != NODE {
                output.spoofed.add(|| message.shown());
            }
            let service = self.services.iter().position(|service| service.name() == message.dest);
            // Replies to services are kept like messages to clients.
            if let Some(service) = service.filter(|_| message.body.get("in_reply_to").is_none()) {
                self.serve(service, &message);
                continue;
            }
            if service.is_none() && !message.dest.starts_with('c') && !self.nodes.contains(&message.dest) {
                output.unknown_destinations.add(|| message.shown());
            }
            if self.received.len() < MAX_MESSAGES {
                self.received.push(message);
            }
        }
    }

    /// Answers a request to one of Maelstrom's services.
    fn serve(&mut self, service: usize, message: &Message) {
        let service = &mut self.services[service];
        let answer = service.handle(Duration::ZERO, &message.src, &message.body, &mut self.random);
        if let Some(line) = answer.line(service.name(), &message.src, &message.body) {
            self.send(&line);
        }
    }
}
