//! Observers of a run in progress.

use std::{fmt, time::Duration};

use crate::base::{history::Operation, journal::Event};

/// Observes the operations and messages of a run when they happen, for example to show progress or to write
/// files.
///
/// It is called from the run's event loop, so slow methods delay the run. A
/// [`Recorder`](crate::results::Recorder) writes its files in another thread.
pub trait RunObserver: fmt::Debug + Send + Sync {
    /// Called when the history's clock begins, after the handshakes. `time` is that of the journal's clock.
    fn history_begins(&self, time: Duration) {
        let _ = time;
    }

    /// Called with each new entry of the history.
    fn operation(&self, operation: &Operation) {
        let _ = operation;
    }

    /// Called when a message was sent, delivered or lost.
    fn message(&self, event: &Event) {
        let _ = event;
    }

    /// Whether a report is made of what it observes.
    #[doc(hidden)]
    fn makes_report(&self) -> bool {
        false
    }
}
