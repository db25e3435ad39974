//! The one rule for signals such as Ctrl-C.
//!
//! While an [`Interrupt`] exists, they end runs early, so that what is known can be printed and stored. At any other time they
//! end the program, as usual, but only after its nodes. A signal that was ignored at the start, as with `nohup`, stays ignored.

use std::{
    collections::BTreeMap,
    io::{self, PipeReader, PipeWriter, Read, Write},
    process::Child,
    sync::{
        Arc, LazyLock, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    thread,
    time::Duration,
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::Errno,
    process::{Pid, Signal, kill_process_group},
};
use signal_hook::{
    SigId,
    consts::{SIGCONT, SIGHUP, SIGINT, SIGQUIT, SIGTERM},
    flag, low_level,
};

use super::ignored_signals::is_ignored;

/// Signals that end a run. They are chosen before any has a handler, which would hide that it was ignored.
static SIGNALS: LazyLock<Vec<i32>> =
    LazyLock::new(|| [SIGINT, SIGTERM, SIGHUP].into_iter().filter(|signal| !is_ignored(*signal)).collect());
/// Whether an [`Interrupt`] that still exists has had a signal.
static IS_INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
static STATE: Mutex<State> =
    Mutex::new(State { groups: Vec::new(), runs: BTreeMap::new(), next_run: 0, end: None, idle: Vec::new() });

struct State {
    /// The process groups of all nodes.
    groups: Vec<Pid>,
    /// The alarms of the interrupts that exist.
    runs: BTreeMap<u64, Alarm>,
    next_run: u64,
    /// Wakes the thread that ends the program. Default handlers, once replaced, do not return.
    end: Option<Alarm>,
    /// The handlers that ring `end` while there is no run.
    idle: Vec<SigId>,
}

/// What a signal's handler sets: the signal's number, and a pipe for whoever waits.
struct Alarm {
    signal: Arc<AtomicUsize>,
    pipe: PipeWriter,
}

/// Handles signals during a run. Outside of runs they end the program, as usual.
#[derive(Debug)]
pub struct Interrupt {
    number: u64,
    /// Becomes readable upon a signal.
    pipe: PipeReader,
    signal: Arc<AtomicUsize>,
    was_continued: Arc<AtomicBool>,
    handlers: Vec<SigId>,
}

/// A process group that is killed if a signal ends this program.
#[derive(Debug)]
pub(crate) struct Mortal(Pid);

impl Interrupt {
    /// Handles signals until it is dropped.
    ///
    /// # Errors
    /// If there is no file descriptor left.
    pub fn new() -> io::Result<Self> {
        let (alarm, pipe) = Alarm::new()?;
        let (signal, was_continued) = (Arc::clone(&alarm.signal), Arc::default());

        let mut state = State::watching()?;
        let mut handlers = alarm.ring_on(&SIGNALS)?;
        handlers.push(flag::register(SIGCONT, Arc::clone(&was_continued))?);
        for signal in &*SIGNALS {
            handlers.push(flag::register(*signal, Arc::clone(&IS_INTERRUPTED))?);
        }
        unregister(&mut state.idle);

        let number = state.next_run;
        state.next_run += 1;
        state.runs.insert(number, alarm);
        Ok(Self { number, pipe, signal, was_continued, handlers })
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
        signal_in(&self.signal)
    }

    /// Returns whether the program was continued after a suspension, since this last returned `true`.
    pub(super) fn take_continuation(&self) -> bool {
        self.was_continued.swap(false, Ordering::Relaxed)
    }

    /// Ends the program if it has had a signal, unless another run takes care of that.
    pub(super) fn pass_on(self) {
        let signal = self.signal();
        drop(self);

        let state = State::lock();
        if let Some(signal) = signal.filter(|_| state.runs.is_empty()) {
            state.end_program(signal);
        }
    }
}

impl Drop for Interrupt {
    fn drop(&mut self) {
        let mut state = State::lock();
        state.runs.remove(&self.number);

        if state.runs.is_empty() {
            // Its own descriptors have just become free.
            let _ = state.become_idle();
        }
        unregister(&mut self.handlers);
        if state.runs.is_empty() {
            IS_INTERRUPTED.store(false, Ordering::Relaxed);
        }
    }
}

impl Mortal {
    /// The child has to lead a group. Drop the result before waiting for the child, whose id may then be reused.
    pub(crate) fn new(child: &Child) -> io::Result<Self> {
        let group = Pid::from_child(child);
        State::watching()?.groups.push(group);
        Ok(Self(group))
    }
}

impl Drop for Mortal {
    fn drop(&mut self) {
        State::lock().groups.retain(|group| *group != self.0);
    }
}

impl State {
    fn lock() -> MutexGuard<'static, Self> {
        STATE.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the state, and starts the thread that ends the program, unless it runs.
    fn watching() -> io::Result<MutexGuard<'static, Self>> {
        let mut state = Self::lock();
        if state.end.is_some() {
            return Ok(state);
        }

        let (alarm, mut pipe) = Alarm::new()?;
        let signal = Arc::clone(&alarm.signal);
        thread::Builder::new().name("signals".to_owned()).stack_size(256 << 10).spawn(move || {
            if pipe.read_exact(&mut [0]).is_ok() {
                Self::lock().end_program(signal_in(&signal).unwrap_or(SIGTERM));
            }
        })?;

        // Who quits does not want to wait for results.
        if !is_ignored(SIGQUIT) {
            alarm.ring_on(&[SIGQUIT])?;
        }
        state.end = Some(alarm);
        state.become_idle()?;
        Ok(state)
    }

    fn become_idle(&mut self) -> io::Result<()> {
        if let Some(end) = &self.end {
            self.idle = end.ring_on(&SIGNALS)?;
        }
        Ok(())
    }

    /// The lock is kept, so that no run goes on to blame its nodes.
    fn end_program(&self, signal: i32) {
        for group in &self.groups {
            // It may have ended already.
            let _ = kill_process_group(*group, Signal::KILL);
        }
        // It fails only for a signal that it does not know.
        let _ = low_level::emulate_default_handler(signal);
    }
}

impl Alarm {
    fn new() -> io::Result<(Self, PipeReader)> {
        let (reader, pipe) = io::pipe()?;
        Ok((Self { signal: Arc::default(), pipe }, reader))
    }

    /// Returns the handlers that it has registered.
    fn ring_on(&self, signals: &[i32]) -> io::Result<Vec<SigId>> {
        let mut handlers = Vec::new();

        for &signal in signals {
            handlers.push(flag::register_usize(signal, Arc::clone(&self.signal), as_flag(signal))?);
            // Registering the writer makes it non-blocking, so that a handler never waits.
            handlers.push(low_level::pipe::register(signal, self.pipe.try_clone()?)?);
        }
        Ok(handlers)
    }
}

/// Ends the current runs of processes as a hang-up does, also under `nohup`. Returns whether there are any.
pub fn hang_up() -> bool {
    let state = State::lock();

    for alarm in state.runs.values() {
        IS_INTERRUPTED.store(true, Ordering::Relaxed);
        alarm.signal.store(as_flag(SIGHUP), Ordering::Relaxed);
        // A full pipe is readable already.
        let _ = (&alarm.pipe).write(&[0]);
    }
    !state.runs.is_empty()
}

/// Whether the current runs have to end, since somebody who has an [`Interrupt`] will discard them.
pub(crate) fn is_interrupted() -> bool {
    IS_INTERRUPTED.load(Ordering::Relaxed)
}

fn unregister(handlers: &mut Vec<SigId>) {
    for handler in handlers.drain(..) {
        low_level::unregister(handler);
    }
}

fn as_flag(signal: i32) -> usize {
    usize::try_from(signal).expect("signals have small positive numbers")
}

fn signal_in(flag: &AtomicUsize) -> Option<i32> {
    i32::try_from(flag.load(Ordering::Relaxed)).ok().filter(|signal| *signal != 0)
}
