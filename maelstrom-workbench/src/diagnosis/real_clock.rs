//! Detects nodes that read the system's clock. That clock hardly moves during a simulated run, so such a run
//! can be reproducible and yet fail only because of it.

use maelstrom_check::__private::CompactSort;

use super::Journal;
use crate::{
    diagnosis::repeat::{Divergence, FirstRun, RerunError},
    harness::record::{Diagnostic, NodeState, Run},
};

/// The prefixes of the `Debug` output of `Instant` and `SystemTime`.
const TYPES: [&str; 2] = ["Instant {", "SystemTime {"];

impl FirstRun<'_> {
    /// Returns a warning if a node's state holds an `Instant` or a `SystemTime` that differs between two reruns, and so comes
    /// from the system's clock. A value that follows virtual time is equal in both.
    pub(super) fn real_clock_warning(&self, recorded: &Run) -> Result<Option<Diagnostic>, Divergence> {
        if recorded.states.iter().all(|state| points_in_time(state).is_empty()) {
            return Ok(None);
        }

        let again = match self.with_details(Journal::Recorded) {
            Ok(again) => again,
            Err(RerunError::Differs(divergence)) => return Err(divergence),
            Err(RerunError::NotMade(_)) => return Ok(None),
        };

        // The oldest states may have been dropped.
        let mut pairs = recorded.states.iter().rev().zip(again.states.iter().rev());
        let differing = pairs.find(|(one, other)| points_in_time(one) != points_in_time(other));

        Ok(differing.map(|(state, _)| {
            Diagnostic::remark(format!("the state of {} has an `Instant` or a `SystemTime` of the system's clock, which hardly moves while virtual \
                 time passes. If the node acts on it, that may be the cause, and a slower machine may make another run: use \
                 `ctx.now()`, or the crate `maelstrom-deterministic` (docs/guide/determinism.md)",
                recorded.schedule.nodes[state.node]))
        }))
    }
}

/// Returns the `Debug` texts of the `Instant` and `SystemTime` values in a state. They are sorted, so that the order of a
/// `HashMap` does not matter.
fn points_in_time(NodeState { text, .. }: &NodeState) -> Vec<&str> {
    let beginnings = TYPES.iter().flat_map(|name| text.match_indices(name));
    let mut points: Vec<&str> = beginnings.filter_map(|(at, _)| text[at..].split('}').next()).collect();

    points.compact_sort();
    points
}
