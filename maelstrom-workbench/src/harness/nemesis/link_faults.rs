//! Link faults other than partitions.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A fault of all links between nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LinkFault {
    /// The kind of fault.
    pub kind: LinkFaultKind,
    /// The probability that it hits a message, from 0 to 1. [`Slow`](LinkFaultKind::Slow) hits all.
    pub probability: f64,
    /// Whether it also hits messages from and to services. It never hits those of clients.
    pub services: bool,
}

/// The kinds of [`LinkFault`]s.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkFaultKind {
    /// Messages are lost.
    Loss,
    /// Messages are delivered twice, each copy with its own latency.
    Duplicate,
    /// Messages are delayed, so that later ones arrive before them.
    Reorder,
    /// Messages have ten times the usual latency, but at least 100 ms on average.
    Slow,
}

impl LinkFaultKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Loss, Self::Duplicate, Self::Reorder, Self::Slow];

    /// Returns the mean latency of a slow link.
    pub(crate) fn slow_mean(mean: Duration) -> Duration {
        mean.saturating_mul(10).max(Duration::from_millis(100))
    }

    /// Returns the longest delay of a reordered message.
    pub(crate) fn max_reordering(mean: Duration) -> Duration {
        mean.saturating_mul(2).saturating_add(Duration::from_millis(20))
    }

    /// The name on the command line and in histories.
    pub fn name(self) -> &'static str {
        match self {
            Self::Loss => "loss",
            Self::Duplicate => "duplicate",
            Self::Reorder => "reorder",
            Self::Slow => "slow",
        }
    }
}
