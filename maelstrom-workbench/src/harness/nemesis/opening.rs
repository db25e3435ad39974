//! The timing of the first node faults in a run with a low time limit.
//!
//! Maelstrom begins a fault at once, and draws each period without regard to the time limit. That suits faults of the network.
//! But such a run would often have only one kill, before there is anything to lose, and no time with the node up.

use std::{collections::VecDeque, ops::Range, time::Duration};

use super::{FaultKind, INTERVAL, Nemesis, NodeChange};

/// The number of mean intervals from which a run is long, as the default run is. Such a run has enough faults wherever the first
/// one falls.
const INTERVALS_OF_A_LONG_RUN: u32 = 6;

/// The ranges from which the times before a fault's first steps are drawn, each from the step before.
pub(crate) type Opening = VecDeque<Range<Duration>>;

impl Nemesis {
    /// Returns the ranges for the delays before the fault's first steps, so that a short run of this length meets the fault. Each
    /// delay is one that the fault's interval allows anyway.
    pub(crate) fn opening(&self, length: Duration) -> Opening {
        // A longer interval than the default asks for a fault that is rare, or that outlasts the run.
        let interval = self.mean_interval();
        if interval > INTERVAL || length >= interval * INTERVALS_OF_A_LONG_RUN {
            return Opening::new();
        }

        let percentages: &[(u32, u32)] = match self.kind {
            // The first restart comes at once, or the node's clients would spend the rest of the run on a timeout.
            FaultKind::Kill => &[(35, 50), (0, 0), (25, 35)],
            // Operations come before, during and after it.
            FaultKind::Pause | FaultKind::Clock => &[(25, 35), (25, 40)],
            // The first change comes in the first half anyway, and a delay would leave less time for the
            // other nodes.
            FaultKind::Node(_) if self.max_length() <= length / 2 => &[],
            // A downgrade comes later, since it needs an upgrade before it.
            FaultKind::Node(NodeChange::Downgrade) => &[(55, 65)],
            FaultKind::Node(_) => &[(35, 50)],
            FaultKind::Partition
            | FaultKind::OneWay
            | FaultKind::Hold
            | FaultKind::Messages(_)
            | FaultKind::TimeJump => &[],
        };

        let period = |percent: u32| (length * percent / 100).min(self.max_length());
        percentages.iter().map(|(least, most)| period(*least)..period(*most)).collect()
    }
}
