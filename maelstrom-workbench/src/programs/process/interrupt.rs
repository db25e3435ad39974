//! Signals such as Ctrl-C, which end a run early.

use std::{
    io::{self, PipeReader},
    sync::{
        Arc, LazyLock, Mutex, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::Errno,
};
use signal_hook::{
    SigId,
    consts::{SIGHUP, SIGINT, SIGTERM},
    flag, low_level,
};

/// Signals that end a run.
const SIGNALS: [i32; 3] = [SIGINT, SIGTERM, SIGHUP];

/// Handles signals during a run. Outside of runs they end the program, as usual.
#[derive(Debug)]
pub struct Interrupt {
    /// Becomes readable upon a signal.
    pipe: PipeReader,
    signal: Arc<AtomicUsize>,
    handlers: Vec<SigId>,
}

impl Interrupt {
    /// Handles signals until it is dropped.
    ///
    /// # Errors
    /// If there is no file descriptor left.
    #[expect(clippy::missing_panics_doc, reason = "the numbers of the signals are constants")]
    pub fn new() -> io::Result<Self> {
        // Registering the writer makes it non-blocking, so that a handler never waits.
        let (reader, writer) = io::pipe()?;
        let signal = Arc::new(AtomicUsize::new(0));
        let mut interrupt = Self { pipe: reader, signal: Arc::clone(&signal), handlers: Vec::new() };
        count_runs(|runs| *runs += 1);
        for number in SIGNALS {
            let value = usize::try_from(number).expect("signals have small positive numbers");
            interrupt.handlers.push(flag::register_usize(number, Arc::clone(&signal), value)?);
            interrupt.handlers.push(low_level::pipe::register(number, writer.try_clone()?)?);
        }
        Ok(interrupt)
    }

    /// Waits for one of these pipes or a signal, at most a day. Returns the number of those that are ready.
    pub(super) fn wait<'p>(&'p self, pipes: &mut Vec<PollFd<'p>>, timeout: Duration) -> io::Result<usize> {
        pipes.push(PollFd::new(&self.pipe, PollFlags::IN));
        let timeout = Timespec::try_from(timeout.min(Duration::from_secs(86_400))).expect("a day fits");
        match poll(pipes, Some(&timeout)) {
            Err(Errno::INTR) => Ok(1),
            ready => Ok(ready?),
        }
    }

    /// Returns the signal, if there was one.
    pub fn signal(&self) -> Option<i32> {
        let signal = self.signal.load(Ordering::Relaxed);
        i32::try_from(signal).ok().filter(|signal| *signal != 0)
    }
}

impl Drop for Interrupt {
    fn drop(&mut self) {
        for handler in self.handlers.drain(..) {
            low_level::unregister(handler);
        }
        count_runs(|runs| *runs -= 1);
    }
}

/// Ends the current runs of processes as a hang-up does. Returns whether there are any.
pub fn hang_up() -> bool {
    let mut is_sent = false;
    count_runs(|runs| is_sent = *runs > 0 && low_level::raise(SIGHUP).is_ok());
    is_sent
}

/// Counts the current runs. Without any, signals end the program: their default handlers, once replaced, do not return.
fn count_runs(change: impl FnOnce(&mut usize)) {
    static RUNS: Mutex<usize> = Mutex::new(0);
    static IS_IDLE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
        let is_idle = Arc::default();
        for signal in SIGNALS {
            flag::register_conditional_default(signal, Arc::clone(&is_idle)).expect("these can be handled");
        }
        is_idle
    });
    let mut runs = RUNS.lock().unwrap_or_else(PoisonError::into_inner);
    change(&mut runs);
    IS_IDLE.store(*runs == 0, Ordering::Relaxed);
}
