//! The loop that runs an engine in real time, for a program and for a [`Host`](crate::host::Host).

use std::{str::Utf8Error, time::Duration};

use super::{
    copier::Copier,
    output_writer::{OutputWriter, SendMessages},
    status_file::StatusFile,
    unix_time,
};
use crate::{
    base::error::Result,
    engine::{EngineOptions, any_engine::AnyEngine, probes::stopwatch::Stopwatch},
    node::any_node::UnstartedNode,
    storage::{SystemDirectory, WriteAheadLog, kept_copies::remove_draft},
};

/// The size of buffered output at which it is written early, before all lines of a read have been handled. Replies are about as
/// long as requests, so usually there is one write per read.
const MAX_OUTPUT_BYTES: usize = 256 << 10;

/// The size of buffered storage records at which the output is written early. Without this limit, a node that stores all its
/// state for each request would buffer one copy per input line of a read.
const MAX_WRITES_BYTES: usize = 8 << 20;

/// Reading the clock takes as long as a small handler, so it is read once per this many lines.
const LINES_PER_CLOCK_READ: u32 = 16;

/// A source of input lines for a node.
pub(crate) trait Input {
    /// Waits for lines, for the engine's waker, or for the node's [`timeout`](EventLoop::timeout). Then it
    /// [resumes](EventLoop::resume) the node, and passes it what has come. Returns whether the waker may have been called.
    fn feed(&mut self, node: &mut EventLoop) -> Result<bool>;
}

/// An engine together with its clock, its storage and the sink for its messages.
pub(crate) struct EventLoop {
    engine: AnyEngine,
    writer: OutputWriter<SystemDirectory>,
    stopwatch: Stopwatch,
    now: Duration,
    lines_since_resume: u32,
    pub(super) status_file: Option<StatusFile>,
}

impl EventLoop {
    /// Recovers the stored data, and starts the clock.
    pub(crate) fn new(
        node: UnstartedNode,
        mut options: EngineOptions,
        directory: Option<SystemDirectory>,
        send: SendMessages,
    ) -> Result<Self> {
        let mut storage = None;
        let mut copier = None;
        let mut notice = None;
        if let Some(directory) = directory {
            let path = directory.resolved().to_owned();

            // First, since an unfinished copy may have filled the disk.
            remove_draft(&path);
            let (log, recovered) = WriteAheadLog::open(directory)?;

            copier = Some(Copier::new(path, &recovered.snapshot, node.messages));
            options = options
                .stored(recovered.snapshot)
                .storage_owner(recovered.owner)
                .storage_file(Some(log.file_path()));
            storage = Some(log);
            notice = recovered.notice;
        }

        let stopwatch = Stopwatch::new();
        let engine =
            AnyEngine::new(node, options.unix_epoch(unix_time()).after_handler(stopwatch.observer()));
        if let Some(notice) = notice {
            engine.runtime().log(notice);
        }

        engine.runtime().store.keeps_copies.set(copier.is_some());

        let writer = OutputWriter::new(storage, copier, send);
        Ok(Self { engine, writer, stopwatch, now: Duration::ZERO, lines_since_resume: 0, status_file: None })
    }

    /// Runs until the input ends, `#[init]` fails, or the storage cannot be written.
    pub(crate) fn run(mut self, input: &mut dyn Input) -> Result<()> {
        loop {
            if let Some(outcome) = self.engine.outcome() {
                self.writer.close();
                return outcome.clone();
            }

            let is_woken = input.feed(&mut self)?;
            if self.engine.outcome().is_none() && (is_woken || self.engine.deadline().is_some()) {
                // These messages need no sync, so they must not wait for one that the timers cause.
                if self.engine.output_len() > 0 && self.engine.writes_len() == 0 {
                    self.flush()?;
                    self.resume();
                }
                self.engine.advance(self.stopwatch.elapsed());
            }

            self.flush()?;
        }
    }

    pub(crate) fn engine(&self) -> &AnyEngine {
        &self.engine
    }

    /// Returns the time until the engine's deadline, or until the next step of a compaction.
    pub(crate) fn timeout(&self) -> Option<Duration> {
        let of_engine =
            self.engine.deadline().map(|deadline| deadline.saturating_sub(self.stopwatch.elapsed()));

        of_engine.into_iter().chain(self.writer.time_until_step()).min()
    }

    /// Reads the clock after a wait, so that the idle time is not attributed to a handler.
    pub(crate) fn resume(&mut self) {
        self.now = self.stopwatch.resume();
        self.lines_since_resume = 0;
    }

    /// Receives lines that are separated by newlines. Checking them all for UTF-8 at once takes a fifth of the time of checking each.
    #[cfg(unix)]
    pub(crate) fn receive_lines(&mut self, lines: &[u8]) -> Result<()> {
        let text = str::from_utf8(lines).ok();
        let mut start = 0;

        for end in memchr::memchr_iter(b'\n', lines).chain([lines.len()]) {
            let line = &lines[start..end];
            self.receive_checked(
                line,
                text.map_or_else(|| str::from_utf8(line), |text| Ok(&text[start..end])),
            )?;
            start = end + 1;
        }
        Ok(())
    }

    pub(crate) fn receive(&mut self, line: &[u8]) -> Result<()> {
        self.receive_checked(line, str::from_utf8(line))
    }

    #[expect(clippy::inline_always, reason = "it is on the path of each message")]
    #[inline(always)]
    fn receive_checked(&mut self, line: &[u8], text: Result<&str, Utf8Error>) -> Result<()> {
        self.lines_since_resume += 1;
        if self.lines_since_resume.is_multiple_of(LINES_PER_CLOCK_READ) {
            self.now = self.stopwatch.elapsed();
        }
        self.engine.receive_line(self.now, line, text);

        if self.engine.output_len() > MAX_OUTPUT_BYTES || self.engine.writes_len() > MAX_WRITES_BYTES {
            self.flush()?;
            self.resume();
        }
        Ok(())
    }

    pub(crate) fn end_input(&mut self) {
        self.engine.shutdown(self.stopwatch.elapsed());
    }

    pub(crate) fn flush(&mut self) -> Result<()> {
        self.engine.runtime().supervision.clear();

        for blocking in self.stopwatch.take() {
            self.engine.runtime().log(blocking);
        }

        // The status comes before the output, so that whoever has a reply finds the status that goes with it.
        if let Some(file) = &mut self.status_file {
            file.update(&self.engine);
        }

        self.writer.flush(self.engine.runtime())
    }
}
