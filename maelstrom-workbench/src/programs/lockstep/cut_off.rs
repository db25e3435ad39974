//! Decides when a signal interrupts a step of a program in lock step.
//!
//! What is nearly done may finish, so that the reruns for a report still work after Ctrl-C.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use crate::base::{clock::AwakeInstant, signals::is_interrupted};

/// The grace period for signals. A signal interrupts a step only once the timed run, or in a search the step itself, has taken
/// this long.
const GRACE: Duration = Duration::from_secs(1);

/// Records, for all nodes of a run or a search, whether a signal has interrupted a step. After that, failures of nodes are not
/// their fault.
#[derive(Clone, Debug, Default)]
pub(in crate::programs) struct CutOff {
    /// The start time of a timed run. `None` in a search, which stops by itself after a signal.
    start: Option<AwakeInstant>,
    has_happened: Arc<AtomicBool>,
}

impl CutOff {
    pub(super) fn of_run() -> Self {
        Self { start: Some(AwakeInstant::now()), ..Self::default() }
    }

    /// Fails if a step has to be interrupted, given the time that it has `waited`.
    pub(super) fn check(&self, waited: Duration) -> io::Result<()> {
        if !is_interrupted() || self.start.map_or(waited, AwakeInstant::elapsed) < GRACE {
            return Ok(());
        }

        self.has_happened.store(true, Ordering::Relaxed);
        Err(io::Error::new(io::ErrorKind::Interrupted, "the workbench was interrupted"))
    }

    pub(in crate::programs) fn has_happened(&self) -> bool {
        self.has_happened.load(Ordering::Relaxed)
    }
}
