//! Standard input, which the thread of the node polls and reads itself.

use std::{
    io::{self, PipeReader, PipeWriter, Stdin},
    sync::Arc,
    time::Duration,
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::{Errno, ioctl_fionbio, read, write},
};
use smallvec::SmallVec;

use super::line_buffer::LineBuffer;
use crate::{
    base::error::{Error, Result},
    drivers::program::{EventLoop, Input},
};

pub(crate) struct StandardInput {
    stdin: Stdin,
    lines: LineBuffer,
    wake: WakePipe,
    has_ended: bool,
}

/// A pipe through which injectors wake the thread that waits for input.
struct WakePipe {
    reader: PipeReader,
    writer: Arc<PipeWriter>,
}

impl WakePipe {
    fn new() -> Result<Self> {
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

    fn waker(&self) -> impl Fn() + Send + Sync + 'static {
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

impl StandardInput {
    pub(crate) fn new(stdin: Stdin) -> Result<Self> {
        Ok(Self { stdin, lines: LineBuffer::default(), wake: WakePipe::new()?, has_ended: false })
    }

    pub(crate) fn waker(&self) -> impl Fn() + Send + Sync + 'static {
        self.wake.waker()
    }
}

impl Input for StandardInput {
    fn feed(&mut self, node: &mut EventLoop) -> Result<bool> {
        let timeout = node.timeout();
        let ready = if !self.has_ended && timeout.is_none() && !node.engine().has_injectors() {
            // Only input can come, so the read does the waiting, which saves a system call.
            Ready { input: true, wake: false }
        } else {
            wait((!self.has_ended).then_some(&self.stdin), &self.wake, timeout)?
        };
        if ready.wake {
            self.wake.drain();
        }

        let has_more = !ready.input || self.lines.fill(&self.stdin)?;
        node.resume();
        while let Some(lines) = self.lines.next_lines() {
            node.receive_lines(lines)?;
        }

        if !has_more {
            self.has_ended = true;
            if let Some(line) = self.lines.rest() {
                node.receive(line)?;
            }
            node.end_input();
        }
        Ok(ready.wake)
    }
}

struct Ready {
    input: bool,
    wake: bool,
}

/// Waits for input, an injected event or the deadline.
fn wait(stdin: Option<&Stdin>, wake: &WakePipe, timeout: Option<Duration>) -> Result<Ready> {
    let mut fds: SmallVec<PollFd<'_>, 2> = SmallVec::new();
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
    Timespec::try_from(duration.min(Duration::from_hours(24))).expect("a day fits")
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
