//! Writes the history and the journal of a run while it runs.
//!
//! The backend's loop formats the lines, and a separate thread only writes them. Passing the events to that thread would
//! cost as much as formatting them, because it needs reference counts and frees memory across threads.

use std::{
    fmt,
    io::{self, Write},
    mem,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread::{self, JoinHandle},
    time::Duration,
};

use crate::{
    base::{history::Operation, journal::Event},
    harness::observer::RunObserver,
};

/// The capacity of the buffer, in bytes. A second buffer of this size may be being written at the same time.
const MAX_BUFFERED: usize = 16 << 20;
/// The time for which a line may wait in the buffer.
const MAX_DELAY: Duration = Duration::from_millis(10);

/// An [observer](crate::cluster::ClusterOptions::observer) that writes the history and the journal of a run.
///
/// It needs the feature `programs`, which is on by default.
///
/// The run only formats the lines. A thread writes them, in large pieces, and at least five times a second. Its buffer is
/// bounded: if the disk can't keep up, the run waits, and no line is lost. An operation is written before the messages
/// that it caused. So a reader that takes the length of the journal first, then reads the history, and then the journal up to
/// that length, finds the operations of all messages.
///
/// ```no_run
/// use std::{path::Path, sync::Arc, time::SystemTime};
/// use maelstrom_workbench::{
///     cluster::ClusterOptions, process::Processes, results::{RunHeader, Store}, run_report::RunInfo, workload::Echo,
/// };
///
/// # fn run(mut options: ClusterOptions) -> std::io::Result<()> {
/// let store = Store::create(Path::new("store"), "echo", SystemTime::now())?;
/// let info = RunInfo { is_simulated: false, ..RunInfo::new("echo") };
/// let recorder = Arc::new(store.record(RunHeader::new(&info, &options, &Echo))?);
/// options.observer = Some(recorder.clone());
/// let outcome = Processes::new("target/release/echo", options, &Echo).run()?;
/// recorder.finish()?;
/// store.write(&outcome.run, outcome.interrupted, info)
/// # }
/// ```
pub struct Recorder {
    shared: Arc<Shared>,
    thread: Mutex<Option<JoinHandle<io::Result<()>>>>,
}

pub(super) struct Files {
    pub(super) history: Box<dyn Write + Send>,
    pub(super) journal: Box<dyn Write + Send>,
    /// Records when the history begins.
    pub(super) history_start: Box<dyn FnMut(Duration) -> io::Result<()> + Send>,
}

/// What the run and the thread share.
struct Shared {
    state: Mutex<State>,
    /// Wakes the thread when the buffer is full, or nothing more will come, and the run when the buffer has
    /// free space again.
    changed: Condvar,
    max_buffered: usize,
}

#[derive(Default)]
struct State {
    buffer: Buffer,
    /// Whether nothing more is accepted: the run is over, or writing has failed.
    is_closed: bool,
}

/// Lines that are not written yet.
#[derive(Default)]
struct Buffer {
    history_start: Option<Duration>,
    history: String,
    journal: String,
}

impl Buffer {
    fn len(&self) -> usize {
        self.history.len() + self.journal.len()
    }
}

impl Recorder {
    /// Creates a recorder with a thread that writes to these files. Fails if the thread can't be started.
    pub(super) fn new(files: Files) -> io::Result<Self> {
        Self::with_limit(files, MAX_BUFFERED)
    }

    fn with_limit(files: Files, max_buffered: usize) -> io::Result<Self> {
        let shared = Arc::new(Shared { state: Mutex::default(), changed: Condvar::new(), max_buffered });
        let of_thread = Arc::clone(&shared);
        let thread = thread::Builder::new().name("recorder".to_owned()).spawn(move || {
            let written = of_thread.write(files);
            // After a failure, the run must not wait for the buffer any longer.
            of_thread.close();
            written
        })?;
        Ok(Self { shared, thread: Mutex::new(Some(thread)) })
    }

    /// Completes the files, and ignores what comes later.
    ///
    /// # Errors
    /// If the files could not be written. Only the first call returns the error.
    pub fn finish(&self) -> io::Result<()> {
        self.shared.close();
        match lock(&self.thread).take().map(JoinHandle::join) {
            Some(Ok(written)) => written,
            Some(Err(_)) => Err(io::Error::other("the thread that writes them has panicked")),
            None => Ok(()),
        }
    }
}

impl RunObserver for Recorder {
    fn makes_report(&self) -> bool {
        true
    }

    fn history_begins(&self, time: Duration) {
        self.shared.add(|buffer| buffer.history_start = Some(time));
    }

    fn operation(&self, operation: &Operation) {
        // Values can be long, so they are formatted before the buffer is locked.
        let line = serde_json::to_string(operation).expect("JSON can hold it");
        self.shared.add(|buffer| buffer.history.extend([&line, "\n"]));
    }

    fn message(&self, event: &Event) {
        self.shared.add(|buffer| {
            event.append(&mut buffer.journal);
            buffer.journal.push('\n');
        });
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        // To learn of an error, call `finish` before.
        let _ = self.finish();
    }
}

impl Shared {
    /// Adds to the buffer, when it has free space. The thread never locks it for long.
    fn add(&self, add: impl FnOnce(&mut Buffer)) {
        let is_full = |state: &mut State| state.buffer.len() >= self.max_buffered && !state.is_closed;
        let mut state =
            self.changed.wait_while(lock(&self.state), is_full).unwrap_or_else(PoisonError::into_inner);
        if !state.is_closed {
            add(&mut state.buffer);
        }
        if state.buffer.len() >= self.max_buffered {
            self.changed.notify_all();
        }
    }

    /// Writes the buffer again and again, until it is closed.
    fn write(&self, mut files: Files) -> io::Result<()> {
        let mut text = Buffer::default();
        loop {
            let waits = |state: &mut State| state.buffer.len() < self.max_buffered && !state.is_closed;
            let (mut state, _) = self
                .changed
                .wait_timeout_while(lock(&self.state), MAX_DELAY, waits)
                .unwrap_or_else(PoisonError::into_inner);
            // Two buffers take turns, so that neither is allocated again.
            mem::swap(&mut state.buffer, &mut text);
            let is_closed = state.is_closed;
            drop(state);
            self.changed.notify_all();
            if let Some(time) = text.history_start.take() {
                (files.history_start)(time)?;
            }
            files.history.write_all(text.history.as_bytes())?;
            files.journal.write_all(text.journal.as_bytes())?;
            text.history.clear();
            text.journal.clear();
            if is_closed {
                return files.history.flush().and_then(|()| files.journal.flush());
            }
        }
    }

    fn close(&self) {
        lock(&self.state).is_closed = true;
        self.changed.notify_all();
    }
}

/// Locks a mutex. What it protects is consistent even if a thread has panicked.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl fmt::Debug for Recorder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recorder").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;
    use crate::{
        Value,
        base::{
            history::{History, Kind, Process},
            journal::{self, EventKind},
        },
    };

    fn event(id: u64) -> Event {
        Event {
            time: Duration::from_nanos(id),
            kind: EventKind::Send,
            id,
            cause: None,
            handled: None,
            line: "{}".into(),
        }
    }

    fn lines(ids: std::ops::Range<u64>) -> String {
        let mut text = Vec::new();
        journal::write(&ids.map(event).collect::<Vec<_>>(), &mut text).unwrap();
        String::from_utf8(text).unwrap()
    }

    /// A file in which each write waits for permission, and is reported.
    struct Gate {
        may: mpsc::Receiver<()>,
        written: mpsc::Sender<String>,
    }

    impl Write for Gate {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.may.recv().map_err(|_| io::Error::other("the disk is full"))?;
            self.written.send(String::from_utf8(bytes.to_vec()).unwrap()).unwrap();
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn gated(full: usize) -> (Recorder, mpsc::Sender<()>, mpsc::Receiver<String>) {
        let ((allow, may), (written, pieces)) = (mpsc::channel(), mpsc::channel());
        let files = Files {
            history: Box::new(io::sink()),
            journal: Box::new(Gate { may, written }),
            history_start: Box::new(|_| Ok(())),
        };
        (Recorder::with_limit(files, full).unwrap(), allow, pieces)
    }

    #[test]
    fn a_slow_disk_blocks_the_run_and_no_line_is_lost() {
        const COUNT: u64 = 1_000;
        let full = lines(0..10).len();
        let (writer, allow, pieces) = gated(full);
        thread::scope(|scope| {
            let run = scope.spawn(|| (0..COUNT).for_each(|id| writer.message(&event(id))));
            // Until one piece is being written, and the buffer is full.
            while lock(&writer.shared.state).buffer.len() < full && !run.is_finished() {
                thread::yield_now();
            }
            let is_finished = run.is_finished();
            (0..COUNT).for_each(|_| allow.send(()).unwrap());
            assert!(!is_finished, "nothing held it up");
        });
        writer.finish().unwrap();
        let pieces: Vec<String> = pieces.try_iter().collect();
        assert_eq!(pieces.concat(), lines(0..COUNT));
        let longest = pieces.iter().map(String::len).max().unwrap();
        assert!(longest <= full + lines(0..COUNT).lines().last().unwrap().len(), "{longest} of {full}");
    }

    #[test]
    fn a_few_lines_are_written_soon() {
        let (writer, allow, pieces) = gated(MAX_BUFFERED);
        writer.message(&event(0));
        (0..2).for_each(|_| allow.send(()).unwrap());
        assert_eq!(pieces.recv().unwrap(), lines(0..1));
        writer.message(&event(1));
        assert_eq!(pieces.recv().unwrap(), lines(1..2));
    }

    #[test]
    fn a_failure_is_reported_at_the_end_and_does_not_block_the_run() {
        let (writer, allow, _pieces) = gated(1);
        drop(allow);
        (0..100).for_each(|id| writer.message(&event(id)));
        assert_eq!(writer.finish().unwrap_err().to_string(), "the disk is full");
        assert!(writer.finish().is_ok());
    }

    #[test]
    fn a_dropped_recorder_writes_its_buffer() {
        let (writer, allow, pieces) = gated(MAX_BUFFERED);
        allow.send(()).unwrap();
        writer.message(&event(0));
        drop(writer);
        assert_eq!(pieces.try_iter().collect::<String>(), lines(0..1));
    }

    /// A file that reports its name with each write.
    struct Named(&'static str, mpsc::Sender<(&'static str, String)>);

    impl Write for Named {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.1.send((self.0, String::from_utf8(bytes.to_vec()).unwrap())).unwrap();
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn operations_are_written_before_the_messages_that_they_caused() {
        const COUNT: u64 = 10_000;
        let (sender, receiver) = mpsc::channel();
        let begins = sender.clone();
        let files = Files {
            history: Box::new(Named("history", sender.clone())),
            journal: Box::new(Named("journal", sender)),
            history_start: Box::new(move |time| {
                begins.send(("begins", time.as_nanos().to_string())).unwrap();
                Ok(())
            }),
        };
        let recorder = Recorder::with_limit(files, 1 << 10).unwrap();
        recorder.history_begins(Duration::from_nanos(7));
        for k in 0..COUNT {
            let index = usize::try_from(k).unwrap();
            recorder.operation(&Operation::new(index, k, Process::Nemesis, Kind::Info, "f", Value::Null));
            recorder.message(&event(k));
        }
        recorder.finish().unwrap();
        let written: Vec<_> = receiver.iter().collect();
        assert_eq!(written[0], ("begins", "7".to_owned()));
        let (mut history, mut journal) = (String::new(), String::new());
        for (name, text) in &written[1..] {
            match *name {
                "history" => history += text,
                _ => journal += text,
            }
            assert!(history.lines().count() >= journal.lines().count());
        }
        assert!(written.len() > 10, "it was not written in pieces");
        assert_eq!(journal, lines(0..COUNT));
        assert_eq!(History::read(history.as_bytes()).unwrap().len() as u64, COUNT);
    }
}
