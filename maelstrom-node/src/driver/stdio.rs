//! The standard driver: runs an engine over standard input and output, on one thread.

use std::{
    io::{self, PipeReader, PipeWriter, Stdin},
    os::fd::OwnedFd,
    sync::Arc,
    time::Duration,
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::{Errno, ioctl_fionbio, read, write},
};
use smallvec::SmallVec;

use super::{
    line_buffer::{LineBuffer, READ_BYTES},
    output_writer::OutputWriter,
};
use crate::{
    engine::{Stopwatch, any_engine::AnyEngine},
    error::{Error, Result},
    storage::{SystemDirectory, WriteAheadLog},
};

/// Output is written before all lines of a read have been handled if it is larger than this. Replies are about as long
/// as requests, so usually there is one write per read.
const MAX_OUTPUT_BYTES: usize = 4 * READ_BYTES;

/// The same for stored records: a node that stores all its state for each request would keep a copy per line of a read.
const MAX_WRITES_BYTES: usize = 8 << 20;

/// Reading the clock takes as long as a small handler, so it is read once per this many lines.
const LINES_PER_CLOCK_READ: u32 = 16;

/// A pipe through which injectors wake the thread that waits for input.
pub(super) struct WakePipe {
    reader: PipeReader,
    writer: Arc<PipeWriter>,
}

impl WakePipe {
    pub(super) fn new() -> Result<Self> {
        let non_blocking = || {
            let (reader, writer) = io::pipe()?;
            // Never set for inherited descriptors, whose other users it would affect.
            ioctl_fionbio(&reader, true)?;
            ioctl_fionbio(&writer, true)?;
            Ok(Self { reader, writer: Arc::new(writer) })
        };
        non_blocking()
            .map_err(|error: io::Error| Error::from(error).context("creating the pipe for injectors"))
    }

    pub(super) fn waker(&self) -> impl Fn() + Send + Sync + 'static {
        let writer = Arc::clone(&self.writer);
        move || {
            // If the pipe is full, the thread wakes anyway.
            let _ = write(&*writer, &[0]);
        }
    }

    fn drain(&self) {
        let mut bytes = [0; 256];
        while matches!(read(&self.reader, &mut bytes), Ok(n) if n == bytes.len()) {}
    }
}

/// Runs an engine until the input ends, `#[init]` fails, or the storage cannot be written.
pub(super) fn drive(
    mut engine: AnyEngine,
    storage: Option<WriteAheadLog<SystemDirectory>>,
    stdout: OwnedFd,
    wake: &WakePipe,
    stopwatch: &Stopwatch,
) -> Result<()> {
    let stdin = io::stdin();
    let mut lines = LineBuffer::default();
    let mut writer = OutputWriter::new(storage, stdout);

    let mut input_ended = false;
    loop {
        if let Some(outcome) = engine.outcome() {
            return outcome.clone();
        }
        let deadline = engine.deadline();
        let ready = if !input_ended && deadline.is_none() && !engine.has_injectors() {
            // Only input can come, so the read does the waiting, which saves a system call.
            Ready { input: true, wake: false }
        } else {
            wait((!input_ended).then_some(&stdin), wake, deadline, stopwatch)?
        };
        if ready.wake {
            wake.drain();
        }
        let has_more = !ready.input || lines.fill(&stdin)?;
        let mut now = stopwatch.resume();
        if ready.input {
            let mut handled = 0_u32;
            while let Some(line) = lines.next_line() {
                if handled % LINES_PER_CLOCK_READ == LINES_PER_CLOCK_READ - 1 {
                    now = stopwatch.elapsed();
                }
                handled += 1;
                engine.receive(now, line);
                if engine.output_len() > MAX_OUTPUT_BYTES || engine.writes_len() > MAX_WRITES_BYTES {
                    writer.flush(engine.runtime())?;
                    now = stopwatch.resume();
                }
            }
            if !has_more {
                input_ended = true;
                if let Some(line) = lines.rest() {
                    engine.receive(stopwatch.elapsed(), line);
                }
                engine.shutdown(stopwatch.elapsed());
            }
        }
        if engine.outcome().is_none() && (ready.wake || engine.deadline().is_some()) {
            engine.advance(stopwatch.elapsed());
        }
        for blocking in stopwatch.take() {
            engine.runtime().log(blocking);
        }
        writer.flush(engine.runtime())?;
    }
}

struct Ready {
    input: bool,
    wake: bool,
}

/// Waits for input, an injected event or the deadline.
fn wait(
    stdin: Option<&Stdin>,
    wake: &WakePipe,
    deadline: Option<Duration>,
    stopwatch: &Stopwatch,
) -> Result<Ready> {
    let timeout = deadline.map(|deadline| deadline.saturating_sub(stopwatch.elapsed()));
    let mut fds: SmallVec<[PollFd<'_>; 2]> = SmallVec::new();
    fds.push(PollFd::new(&wake.reader, PollFlags::IN));
    fds.extend(stdin.map(|stdin| PollFd::new(stdin, PollFlags::IN)));
    let is_ready = |fd: Option<&PollFd<'_>>| fd.is_some_and(|fd| !fd.revents().is_empty());
    match poll(&mut fds, timeout.map(timespec).as_ref()) {
        // Any event counts, also an error: the read will report it.
        Ok(_) => Ok(Ready { input: is_ready(fds.get(1)), wake: is_ready(fds.first()) }),
        Err(Errno::INTR) => Ok(Ready { input: false, wake: false }),
        Err(error) => Err(Error::from(io::Error::from(error)).context("waiting for input")),
    }
}

/// Converts a duration, limited to a day.
fn timespec(duration: Duration) -> Timespec {
    Timespec::try_from(duration.min(Duration::from_secs(86_400))).expect("a day fits")
}

#[cfg(test)]
mod tests {
    use rustix::io::{FdFlags, fcntl_getfd};

    use super::*;

    #[test]
    fn the_wake_pipe_never_blocks_and_is_closed_in_child_processes() {
        let pipe = WakePipe::new().unwrap();
        assert_eq!(read(&pipe.reader, &mut [0]), Err(Errno::AGAIN));
        while write(&*pipe.writer, &[0; 4096]).is_ok() {}
        assert_eq!(write(&*pipe.writer, &[0]), Err(Errno::AGAIN));
        pipe.drain();
        assert_eq!(read(&pipe.reader, &mut [0]), Err(Errno::AGAIN));
        assert_eq!(fcntl_getfd(&pipe.reader), Ok(FdFlags::CLOEXEC));
        assert_eq!(fcntl_getfd(&*pipe.writer), Ok(FdFlags::CLOEXEC));
    }
}
