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

/// The time that a timed run, or a single step, may have taken and still go on after a signal.
const GRACE: Duration = Duration::from_secs(1);

/// What the nodes of a run or of a search share. Once a step is cut off, their failures say nothing about them.
#[derive(Clone, Debug, Default)]
pub(in crate::programs) struct CutOff {
    /// The beginning of a timed run. A search stops by itself.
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
