//! The ways in which simulated tokio differs from real tokio. The driver prints those that a node has met
//! with the verdict.

use std::{fmt, time::Duration};

use super::{output::Output, tokio_advice::GUIDE};

/// The amount of continuous work without a wait that counts as a livelock.
pub(crate) const MAX_BUSY_TIME: Duration = Duration::from_secs(1);

/// A difference from tokio that a simulated node has met. Its `Display` continues a sentence about the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TokioLimitation {
    /// The node's tasks have taken so many turns without waiting that those take virtual time.
    Busy,
    /// The tasks don't seem to stop, which ends the run.
    Livelock,
    /// The node has used `tokio::fs`.
    Files,
    /// The node has started a thread outside tokio's pool.
    Thread,
    /// A closure of `spawn_blocking` has spent time without sleeping.
    SpinningClosure,
    /// A closure had to wait for a thread of the pool.
    FullPool,
}

/// The names in the lock-step protocol.
const NAMES: [(TokioLimitation, &str); 6] = [
    (TokioLimitation::Busy, "busy"),
    (TokioLimitation::Livelock, "livelock"),
    (TokioLimitation::Files, "files"),
    (TokioLimitation::Thread, "thread"),
    (TokioLimitation::SpinningClosure, "spinning-closure"),
    (TokioLimitation::FullPool, "full-pool"),
];

impl TokioLimitation {
    /// Returns the limitations in an output. The field is private, since this type may change.
    pub fn in_output(output: &mut Output) -> &mut Vec<Self> {
        &mut output.limitations
    }

    /// Returns the limitation with this name in the lock-step protocol. A later release may have others.
    pub fn named(name: &str) -> Option<Self> {
        NAMES.iter().find(|(_, other)| *other == name).map(|(limitation, _)| *limitation)
    }

    pub(crate) fn name(self) -> &'static str {
        NAMES.iter().find(|(limitation, _)| *limitation == self).expect("each has a name").1
    }
}

impl fmt::Display for TokioLimitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Busy => {
                "runs tasks or handlers for long without waiting, as in a loop around `yield_now`. The time that \
                 this takes is an estimate, so time-outs may fire at other points than in a program"
            }
            Self::Livelock => &format!(
                "has run tasks or handlers for {MAX_BUSY_TIME:?} without waiting, as in a loop around `yield_now` or on a \
                 closed channel: let the loop wait for a timer, a message or a `Notify`"
            ),
            Self::Files => {
                "uses `tokio::fs`, but files are not simulated. All nodes and runs share them, and a kill loses no \
                 write: use `ctx.storage()`"
            }
            Self::Thread => {
                "starts a thread, which runs in real time. Virtual time does not wait for it, so a task may get its \
                 result late or never: use `spawn_blocking`"
            }
            Self::SpinningClosure => {
                "keeps reading the clock in a closure of `spawn_blocking`. No task runs and no time-out fires \
                 meanwhile: wait with `thread::sleep`"
            }
            Self::FullPool => {
                "has more waiting closures of `spawn_blocking` than a simulation has threads for, so some begin \
                 later than in a program"
            }
        };
        write!(f, "{text} ({GUIDE})")
    }
}
