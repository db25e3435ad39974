//! The files of a live cluster, whose journal ends at a limit.

use std::{
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use crate::{
    base::{history::Operation, journal::Event},
    harness::{observer::RunObserver, record::Warning},
    report::results::Recorder,
};

/// The size of the messages in the journal, in bytes.
const MAX_BYTES: usize = 8 << 20;

#[derive(Debug)]
pub(super) struct CappedRecorder {
    pub(super) recorder: Recorder,
    bytes: AtomicUsize,
    cut_at: OnceLock<Duration>,
}

impl CappedRecorder {
    pub(super) fn new(recorder: Recorder) -> Self {
        Self { recorder, bytes: AtomicUsize::new(0), cut_at: OnceLock::new() }
    }

    /// Returns the warning that messages are missing, if any are.
    pub(super) fn warning(&self, history_start: Duration) -> Option<Warning> {
        let seconds = self.cut_at.get()?.saturating_sub(history_start).as_secs_f64();
        Some(Warning::remark(format!(
            "the recording is cut: the journal has only the messages of the first {seconds:.1} s"
        )))
    }
}

impl RunObserver for CappedRecorder {
    fn history_begins(&self, time: Duration) {
        self.recorder.history_begins(time);
    }

    fn operation(&self, operation: &Operation) {
        self.recorder.operation(operation);
    }

    fn message(&self, event: &Event) {
        let length = event.line.len();

        if self.cut_at.get().is_none()
            && self.bytes.fetch_add(length, Ordering::Relaxed) + length <= MAX_BYTES
        {
            self.recorder.message(event);
        } else {
            self.cut_at.get_or_init(|| event.time);
        }
    }
}
