//! The handling of signals such as Ctrl-C, for all modes.
//!
//! While an [`Interrupt`] exists, they end runs and searches early, so that what is known can be printed and stored. At any other time they
//! end the program, as usual, but only after nodes that may hang. A signal that was ignored at the start, as with `nohup`, stays
//! ignored.
//!
//! No thread waits for signals, since each thread takes 64 MB of a limited address space.

use std::{
    collections::BTreeMap,
    io::{self, PipeReader, PipeWriter, Write},
    process::Child,
    sync::{
        Arc, LazyLock, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use maelstrom::driver_api::ignored_signals::is_ignored;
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

use super::Exit;
use crate::{
    base::signals::{FLAGS, Flags},
    harness::record::{Diagnostic, Run},
};

static HANDLERS: LazyLock<Handlers> = LazyLock::new(Handlers::register);
static STATE: Mutex<State> =
    Mutex::new(State { groups: Vec::new(), runs: BTreeMap::new(), next_run: 0, steps: 0 });

/// The signal handlers, which stay installed for the life of the process, because the default handlers can't be restored.
struct Handlers {
    /// The signals that were not ignored.
    signals: Vec<i32>,
    /// [`Flags::pending`].
    pending: &'static Arc<AtomicUsize>,
    /// Whether a signal ends the program at once.
    is_idle: Arc<AtomicBool>,
}

struct State {
    /// The process groups of all nodes.
    groups: Vec<Pid>,
    /// The listener of each live [`Interrupt`].
    runs: BTreeMap<u64, Listener>,
    next_run: u64,
    /// The number of live [`StepInProgress`] guards.
    steps: usize,
}

/// Where a signal goes, for one [`Interrupt`].
struct Listener {
    signal: Arc<AtomicUsize>,
    /// Wakes its owner.
    pipe: PipeWriter,
    /// Whether [`hang_up`] ends it.
    ends_with_output: bool,
}

/// Handles signals during a run. Outside of runs they end the program, as usual.
#[derive(Debug)]
pub struct Interrupt {
    number: u64,
    /// Becomes readable upon a signal.
    pipe: PipeReader,
    signal: Arc<AtomicUsize>,
    handlers: Vec<SigId>,
}

/// A guard that defers signals during a step of a lock-step program. Between steps such a program exits when its input closes,
/// but during a step it may hang. So a signal waits until this guard is dropped, and the step has to check [`Flags::pending`].
pub(crate) struct StepInProgress(());

/// The process group of a node, registered so that it is killed before a deferred signal ends this program.
#[derive(Debug)]
pub(crate) struct NodeGroup(Pid);

impl Interrupt {
    /// Handles signals until it is dropped.
    ///
    /// # Errors
    /// If there is no file descriptor left.
    pub fn new() -> io::Result<Self> {
        Self::register(true)
    }

    fn register(ends_with_output: bool) -> io::Result<Self> {
        let (pipe, writer) = io::pipe()?;
        let signal = Arc::new(AtomicUsize::new(0));
        let run = Listener { signal: Arc::clone(&signal), pipe: writer.try_clone()?, ends_with_output };

        let number = State::change(|state| {
            state.next_run += 1;
            state.runs.insert(state.next_run, run);
            state.next_run
        });
        let mut interrupt = Self { number, pipe, signal, handlers: Vec::new() };

        for &signal in &HANDLERS.signals {
            interrupt.handlers.push(flag::register_usize(
                signal,
                Arc::clone(&interrupt.signal),
                as_flag(signal),
            )?);
            // Registering the writer makes it non-blocking, so that a handler never waits.
            interrupt.handlers.push(low_level::pipe::register(signal, writer.try_clone()?)?);
        }

        // One that came before its handlers did.
        interrupt.signal.fetch_max(HANDLERS.pending.load(Ordering::SeqCst), Ordering::Relaxed);
        Ok(interrupt)
    }

    /// Waits for one of these pipes or a signal, at most a day. Returns the number of those that are ready.
    pub(super) fn wait<'p>(&'p self, pipes: &mut Vec<PollFd<'p>>, timeout: Duration) -> io::Result<usize> {
        pipes.push(PollFd::new(&self.pipe, PollFlags::IN));
        let timeout = Timespec::try_from(timeout.min(Duration::from_hours(24))).expect("a day fits");
        match poll(pipes, Some(&timeout)) {
            Err(Errno::INTR) => Ok(1),
            ready => Ok(ready?),
        }
    }

    /// Returns the signal, if there was one.
    pub fn signal(&self) -> Option<i32> {
        signal_in(&self.signal)
    }

    /// Leaves a signal to other runs, or else lets it end the program.
    pub(super) fn pass_on(self) {
        State::change(|state| state.runs.remove(&self.number));
    }
}

impl Drop for Interrupt {
    fn drop(&mut self) {
        for handler in self.handlers.drain(..) {
            low_level::unregister(handler);
        }

        State::change(|state| {
            state.runs.remove(&self.number);
            if state.runs.is_empty() && self.signal().is_some_and(|signal| signal != SIGQUIT) {
                HANDLERS.pending.store(0, Ordering::SeqCst);
            }
        });
    }
}

impl StepInProgress {
    pub(crate) fn begin() -> Self {
        State::change(|state| state.steps += 1);
        Self(())
    }
}

impl Drop for StepInProgress {
    fn drop(&mut self) {
        State::change(|state| state.steps -= 1);
    }
}

impl NodeGroup {
    /// Registers the process group of a child, which must be the group's leader. Drop the result before waiting for the child,
    /// whose id may then be reused.
    pub(crate) fn of(child: &Child) -> Self {
        let group = Pid::from_child(child);
        State::lock().groups.push(group);
        Self(group)
    }
}

impl Drop for NodeGroup {
    fn drop(&mut self) {
        State::lock().groups.retain(|group| *group != self.0);
    }
}

impl Handlers {
    fn register() -> Self {
        let signals =
            [SIGINT, SIGTERM, SIGHUP, SIGQUIT].into_iter().filter(|signal| !is_ignored(*signal)).collect();
        let Flags { pending, was_continued } = FLAGS.get_or_init(Flags::default);
        let handlers = Self { signals, pending, is_idle: Arc::new(true.into()) };

        flag::register(SIGCONT, Arc::clone(was_continued)).expect("it can be handled");
        for &signal in &handlers.signals {
            flag::register_usize(signal, Arc::clone(pending), as_flag(signal))
                .and_then(|_| flag::register_conditional_default(signal, Arc::clone(&handlers.is_idle)))
                .expect("these can be handled");
        }
        handlers
    }
}

impl State {
    fn lock() -> MutexGuard<'static, Self> {
        STATE.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state under its lock. Then ends the program if a signal is pending that no run handles.
    fn change<T>(change: impl FnOnce(&mut Self) -> T) -> T {
        let mut state = Self::lock();
        let result = change(&mut state);
        HANDLERS.is_idle.store(state.runs.is_empty() && state.steps == 0, Ordering::SeqCst);

        // Who quits does not want to wait for results.
        if let Some(signal) =
            signal_in(HANDLERS.pending).filter(|signal| state.runs.is_empty() || *signal == SIGQUIT)
        {
            for group in &state.groups {
                // The error is ignored, since the process group may have exited already.
                let _ = kill_process_group(*group, Signal::KILL);
            }
            // The lock is still held, so that no run goes on to blame its nodes. This fails only for an unknown signal.
            let _ = low_level::emulate_default_handler(signal);
        }
        result
    }
}

/// Like [`Interrupt::new`], for work that goes on to its verdict if nobody reads the program's output any more.
///
/// # Errors
/// If there is no file descriptor left.
pub fn interrupt_of_simulation() -> io::Result<Interrupt> {
    Interrupt::register(false)
}

/// Ends the current runs of processes as a hang-up does, also under `nohup`. Returns whether there are any.
pub fn hang_up() -> bool {
    let state = State::lock();
    let runs = || state.runs.values().filter(|run| run.ends_with_output);

    for Listener { signal, pipe, .. } in runs() {
        HANDLERS.pending.store(as_flag(SIGHUP), Ordering::SeqCst);
        signal.store(as_flag(SIGHUP), Ordering::Relaxed);
        // A full pipe is readable already.
        let _ = (&*pipe).write(&[0]);
    }
    runs().next().is_some()
}

/// Returns the warning for a run that a signal has ended.
pub(crate) fn interruption_warning(signal: i32, run: &Run) -> Diagnostic {
    let (by, at) = (Exit::Signal(signal), run.duration.as_secs_f64());
    Diagnostic::remark(format!(
        "interrupted by {by} after {at:.1} s; the verdict covers only the time before"
    ))
}

fn as_flag(signal: i32) -> usize {
    usize::try_from(signal).expect("signals have small positive numbers")
}

fn signal_in(flag: &AtomicUsize) -> Option<i32> {
    i32::try_from(flag.load(Ordering::SeqCst)).ok().filter(|signal| *signal != 0)
}
