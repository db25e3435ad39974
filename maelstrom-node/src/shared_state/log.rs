//! A node's diagnostics for its driver: log lines, failures, and which handler has run.

use std::{
    any::Any,
    cell::{Cell, RefCell},
    fmt,
    time::Duration,
};

use super::{
    Runtime,
    output::{Failure, LogLine},
    tokio_advice,
};
use crate::base::{error::Error, limits::MAX_WARNINGS_PER_S, logging::NodeLog};

/// Receives log lines immediately, instead of with the rest of the output.
pub(crate) type LogSink = Box<dyn FnMut(&LogLine)>;

/// Receives each handler after it has run.
pub(crate) type HandlerObserver = Box<dyn FnMut(RanHandler<'_>)>;

/// The code that has just returned, or has begun to wait. Its `Display` names it in a sentence.
#[derive(Clone, Copy)]
pub enum RanHandler<'h> {
    /// The handler of an event.
    Event {
        /// The method after its parts and its module, as in `election.time_out`.
        path: &'h str,
        /// The handler's name, worded for use in a sentence.
        text: &'h dyn fmt::Display,
    },
    /// The handler of a message, a hook or a task. The task of an `async` handler has the name of its method.
    Named(&'h str),
    /// The tasks of the embedded runtime with this name.
    Embedded(&'h str),
}

#[derive(Default)]
pub(crate) struct Log {
    pub(crate) sink: RefCell<Option<LogSink>>,
    pub(crate) after_handler: RefCell<Option<HandlerObserver>>,
    /// The Unix time at time zero by the driver's clock, so that the lines of several nodes can be sorted.
    pub(super) host_epoch: Duration,
    /// The second of the last warning about input, and the number of warnings in it.
    pub(crate) warnings: Cell<(u64, u32)>,
}

impl fmt::Display for RanHandler<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Event { text, .. } => text.fmt(f),
            Self::Named(name) => write!(f, "`{name}`"),
            Self::Embedded(runtime) => write!(f, "a task of {runtime}"),
        }
    }
}

impl fmt::Debug for RanHandler<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:#}")
    }
}

impl Runtime {
    /// Calls the driver's observer after a handler has returned or is pending.
    #[inline]
    pub(crate) fn handler_returned(&self, handler: RanHandler<'_>) {
        if let Some(observer) = &mut *self.log.after_handler.borrow_mut() {
            observer(handler);
        }
    }

    pub(crate) fn log(&self, text: impl fmt::Display) {
        let line = LogLine {
            time: self.log.host_epoch + self.now(),
            node: self.id().cloned(),
            text: text.to_string(),
        };
        match &mut *self.log.sink.borrow_mut() {
            Some(sink) => sink(&line),
            None => self.output.borrow_mut().logs.push(line),
        }
    }

    /// Logs a warning about input, unless there were too many in this second: a flood of bad lines must not fill a disk.
    pub(crate) fn warn(&self, text: impl fmt::Display) {
        let second = self.now().as_secs();
        let (last_second, count) = self.log.warnings.get();
        let earlier = if second == last_second { count } else { 0 };
        self.log.warnings.set((second, earlier.saturating_add(1)));

        match earlier {
            0..MAX_WARNINGS_PER_S => self.log(text),
            MAX_WARNINGS_PER_S => self.log("further warnings about input are not logged in this second"),
            _ => {}
        }
    }

    /// Logs the stored values that could not be read, since the node may have ignored the errors.
    #[inline]
    pub(super) fn log_failed_reads(&self) {
        if !self.store.has_failed_reads() {
            return;
        }

        for text in self.store.take_failed_reads() {
            self.warn(text);
        }
    }

    /// Reports a panic, and returns the error for the sender of the request.
    pub(crate) fn report_panic(&self, doing: &str, panic: Box<dyn Any + Send>) -> Error {
        self.report(Failure::of_panic(doing, panic))
    }

    pub(crate) fn report(&self, failure: Failure) -> Error {
        self.report_with_note(failure, &"")
    }

    /// Like [`report`](Self::report), with a note on what the node was doing, which only the log line has.
    pub(crate) fn report_with_note(&self, mut failure: Failure, note: &dyn fmt::Display) -> Error {
        if let Some(advice) = tokio_advice::for_panic(&failure.text, self.tasks.embedded.is_some()) {
            failure.text = format!("{}; {advice}", failure.text.trim_end_matches('.'));
        }

        self.log(failure.with_note(note));
        let error = Error::crash(&failure);
        self.transactions.fail(&error);
        self.add_failure(failure);
        error
    }

    pub(crate) fn add_failure(&self, failure: Failure) {
        self.output.borrow_mut().failures.push(failure);
    }
}

impl Failure {
    pub(crate) fn of_panic(doing: &str, panic: Box<dyn Any + Send>) -> Self {
        let text = panic_text(&*panic).to_owned();
        Self { panic: Some(panic), ..Self::new(doing, text) }
    }
}

impl NodeLog for Runtime {
    fn write_line(&self, text: &dyn fmt::Display) {
        self.log(text);
    }
}

pub(crate) fn panic_text(panic: &(dyn Any + Send)) -> &str {
    let literal = panic.downcast_ref::<&str>().copied();
    literal.or_else(|| panic.downcast_ref::<String>().map(String::as_str)).unwrap_or("unknown panic")
}
