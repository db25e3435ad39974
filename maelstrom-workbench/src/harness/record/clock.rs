//! Converts the times of a run to the history's clock, which all explanations use.
//!
//! Problems, messages and states are recorded with the time since the run began. Operations and faults have the time since
//! the history began, after the nodes' start-up. An explanation gives all its times by the history's clock.
//!
//! A time since the beginning of the run gets into an explanation only through `HistoryClock`.

use std::{fmt, time::Duration};

use super::{Diagnostic, Reason};

/// The clock of a history, which begins after the run's start-up. The default is for a history that begins with its run, or never
/// begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct HistoryClock {
    pub(super) start: Duration,
}

/// A time by a history's clock.
#[derive(Clone, Copy)]
pub(crate) enum HistoryTime {
    /// This long before the history began.
    StartUp(Duration),
    At(Duration),
}

impl HistoryClock {
    /// Converts a time since the beginning of the run.
    pub(crate) fn read(self, time: Duration) -> HistoryTime {
        match time.checked_sub(self.start) {
            Some(time) => HistoryTime::At(time),
            None => HistoryTime::StartUp(self.start.saturating_sub(time)),
        }
    }

    /// Returns a problem of the run as a reason, with its time by this clock.
    pub(crate) fn reason(self, problem: &Diagnostic) -> Reason {
        Reason::Problem(match self.read(problem.time) {
            HistoryTime::At(time) => Diagnostic { time, ..problem.clone() },
            // The time of a reason can't be negative, so its text counts back from zero.
            early @ HistoryTime::StartUp(_) => {
                let (headline, details) = problem.headline_and_details();
                Diagnostic {
                    time: Duration::ZERO,
                    text: format!("{headline}, {early}{details}"),
                    ..problem.clone()
                }
            }
        })
    }
}

impl fmt::Display for HistoryTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StartUp(time) => {
                write!(f, "during start-up, {:.3} s before the history began", time.as_secs_f64())
            }
            Self::At(time) => write!(f, "at {:.3} s", time.as_secs_f64()),
        }
    }
}
