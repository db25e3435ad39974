//! A recorder whose journal ends at a limit, so that a long or wasteful run does not fill the disk.

use std::{
    io,
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use super::Recorder;
use crate::{
    base::{history::Operation, journal::Event},
    harness::{observer::RunObserver, record::Diagnostic},
};

/// Records the whole history of a run, and its first messages.
#[derive(Debug)]
pub struct CappedRecorder {
    recorder: Recorder,
    max_bytes: usize,
    bytes: AtomicUsize,
    cut_at: OnceLock<Duration>,
}

impl CappedRecorder {
    /// Wraps a recorder. `max_bytes` limits the total size of the messages in the journal.
    pub fn new(recorder: Recorder, max_bytes: usize) -> Self {
        Self { recorder, max_bytes, bytes: AtomicUsize::new(0), cut_at: OnceLock::new() }
    }

    /// Completes the files.
    ///
    /// # Errors
    /// If they could not be written.
    pub fn finish(&self) -> io::Result<()> {
        self.recorder.finish()
    }

    /// Returns the warning that messages are missing, if any are.
    pub fn warning(&self, history_start: Duration) -> Option<Diagnostic> {
        let seconds = self.cut_at.get()?.saturating_sub(history_start).as_secs_f64();
        Some(Diagnostic::remark(format!(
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
            && self.bytes.fetch_add(length, Ordering::Relaxed) + length <= self.max_bytes
        {
            self.recorder.message(event);
        } else {
            self.cut_at.get_or_init(|| event.time);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{self, File};

    use super::{super::recorder::Files, *};
    use crate::{
        Value,
        base::{
            history::{Kind, Process},
            journal::EventKind,
        },
    };

    /// Records an operation and a message in each second. Returns the lines of both files, and the warning.
    fn record(lines: &[&str], max_bytes: usize) -> (usize, usize, Option<String>) {
        let folder = tempfile::tempdir().unwrap();
        let [history, journal] = ["history", "journal"].map(|name| folder.path().join(name));
        let files = Files {
            history: Box::new(File::create(&history).unwrap()),
            journal: Box::new(File::create(&journal).unwrap()),
            history_start: Box::new(|_| Ok(())),
        };
        let recorder = CappedRecorder::new(Recorder::new(files).unwrap(), max_bytes);

        for (index, &line) in lines.iter().enumerate() {
            let (id, kind) = (index as u64, EventKind::Send);
            let time = Duration::from_secs(id);

            recorder.operation(&Operation::new(index, id, Process::Nemesis, Kind::Info, "f", Value::Null));
            recorder.message(&Event { time, kind, id, cause: None, handled: None, line: line.into() });
        }
        recorder.finish().unwrap();

        let count = |path| fs::read_to_string(path).unwrap().lines().count();
        (count(history), count(journal), recorder.warning(Duration::ZERO).map(|warning| warning.text))
    }

    #[test]
    fn the_journal_ends_before_the_first_message_that_does_not_fit() {
        let lines = ["{}", "{}", r#"{"a":1}"#, "{}"];
        let cut = "the recording is cut: the journal has only the messages of the first 2.0 s";

        assert_eq!(record(&lines, 13), (4, 4, None));
        assert_eq!(record(&lines, 10), (4, 2, Some(cut.to_owned())));
    }
}
