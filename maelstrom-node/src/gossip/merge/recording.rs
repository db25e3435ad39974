//! [`Edit::recording`], which edits a value without a node.

use std::time::Duration;

use super::edit::Place;
use crate::gossip::{Edit, Merge, Replica};

struct Recording<'e, T: Merge> {
    state: &'e mut T,
    replica: Replica,
    unix_time: Duration,
    deltas: &'e mut Vec<T::Delta>,
}

impl<'e, T: Merge> Edit<'e, T> {
    /// Edits a value outside a node, for a unit test. Each delta is merged into `state`, and added to `deltas`.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// use maelstrom::gossip::{Counter, Edit, Merge, Replica};
    ///
    /// let (mut here, mut there) = (Counter::default(), Counter::default());
    /// let mut deltas = Vec::new();
    /// Edit::recording(&mut here, Replica::new("n1", 0), Duration::ZERO, &mut deltas).add(2);
    ///
    /// there.merge(deltas.remove(0));
    /// assert_eq!(there.value(), 2);
    /// ```
    pub fn recording(
        state: &'e mut T,
        replica: Replica,
        unix_time: Duration,
        deltas: &'e mut Vec<T::Delta>,
    ) -> Self {
        Self::new(Recording { state, replica, unix_time, deltas })
    }
}

impl<T: Merge> Place<T> for Recording<'_, T> {
    fn get(&self) -> Option<&T> {
        Some(self.state)
    }

    fn apply(&mut self, delta: T::Delta) -> bool {
        self.deltas.push(delta.clone());
        self.state.merge(delta)
    }

    fn replica(&self) -> Replica {
        self.replica.clone()
    }

    fn unix_time(&self) -> Duration {
        self.unix_time
    }
}
