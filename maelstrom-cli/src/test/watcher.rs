//! Observes a test while it runs: records it, and prints messages and progress.

use std::{
    io::{self, IsTerminal},
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use maelstrom_workbench::{
    __private::{results::CappedRecorder, with_ticker},
    Diagnostic, RunObserver,
    history::Operation,
    journal::{Event, EventKind},
};

use super::progress::Progress;
use crate::{arguments::Options, output::show_progress};

/// The time between two updates of the progress line on a terminal.
pub(super) const TERMINAL_INTERVAL: Duration = Duration::from_millis(200);
/// The time between two progress lines elsewhere.
pub(super) const LOG_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(crate) struct Watcher {
    shows_sends: bool,
    shows_receives: bool,
    on_terminal: bool,
    progress: Mutex<Progress>,
    /// `None` if the files could not be created.
    recorder: Option<CappedRecorder>,
}

/// The number of messages that had been received at some time.
#[derive(Clone, Copy)]
struct Sample {
    messages: u64,
    time: Instant,
}

impl Watcher {
    /// An observer that passes everything on to a recorder.
    pub(crate) fn new(recorder: Option<CappedRecorder>, options: &Options, progress: Progress) -> Self {
        let (shows_sends, shows_receives) = (options.log_net_send, options.log_net_recv);
        let (on_terminal, progress) = (io::stderr().is_terminal(), Mutex::new(progress));
        Self { shows_sends, shows_receives, on_terminal, progress, recorder }
    }

    pub(crate) fn with_progress<T>(&self, work: impl FnOnce() -> T) -> T {
        let interval = if self.on_terminal { TERMINAL_INTERVAL } else { LOG_INTERVAL };
        let mut last = Sample { messages: 0, time: Instant::now() };

        let result = with_ticker(
            interval,
            || {
                last = self.print_progress(last);
                interval
            },
            work,
        );

        self.clear_line();
        result
    }

    /// Completes the files.
    pub(super) fn finish(&self) -> io::Result<()> {
        self.recorder.as_ref().map_or(Ok(()), CappedRecorder::finish)
    }

    /// Returns the warning that the journal lacks messages, if it does.
    pub(super) fn cut_journal(&self, history_start: Duration) -> Option<Diagnostic> {
        self.recorder.as_ref()?.warning(history_start)
    }

    /// Prints a line with the rate of messages since the last sample, and returns the new sample.
    fn print_progress(&self, last: Sample) -> Sample {
        let now = Sample { messages: self.progress().messages, time: Instant::now() };
        let line = self.progress().line(rate(now.messages - last.messages, now.time - last.time));

        if self.on_terminal {
            show_progress(&line);
        } else {
            eprintln!("{line}");
        }
        now
    }

    /// Locks the progress. It is consistent even if a thread has panicked.
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn clear_line(&self) {
        if self.on_terminal {
            show_progress("");
        }
    }
}

impl RunObserver for Watcher {
    fn makes_report(&self) -> bool {
        self.recorder.is_some()
    }

    fn history_begins(&self, time: Duration) {
        self.recorder.iter().for_each(|recorder| recorder.history_begins(time));
    }

    fn operation(&self, operation: &Operation) {
        self.progress().operation(operation);
        self.recorder.iter().for_each(|recorder| recorder.operation(operation));
    }

    fn message(&self, event: &Event) {
        let is_shown = match event.kind {
            EventKind::Send => self.shows_sends,
            EventKind::Receive => {
                self.progress().received(event.time);
                self.shows_receives
            }
            EventKind::Lost | EventKind::Partitioned | EventKind::ReceiverDown => false,
        };
        if is_shown {
            self.clear_line();
            eprintln!("{:9.4} s  {} {}", event.time.as_secs_f64(), event.kind.name(), event.line);
        }
        self.recorder.iter().for_each(|recorder| recorder.message(event));
    }
}

fn rate(count: u64, time: Duration) -> u64 {
    let ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX).max(1);
    count.saturating_mul(1000) / ms
}
