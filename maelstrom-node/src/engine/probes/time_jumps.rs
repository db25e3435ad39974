//! Simulated time jumps, which move the clocks of a node ahead of its driver's clock.

use std::time::Duration;

use crate::engine::any_engine::AnyEngine;

impl AnyEngine {
    /// Moves the node's clock forward by `length`, or in a wrapper the inner node's clock. No handler runs.
    pub fn jump(&mut self, length: Duration) {
        let jumps = &self.runtime().time_jumps;
        let total = if self.hosting.is_wrapper { &jumps.of_inner } else { &jumps.own };
        total.set(Some(total.get().unwrap_or_default() + length));

        if let Some(waker) = &*jumps.inner_waker.borrow() {
            waker.wake_by_ref();
        }
    }

    /// Returns how far time jumps have put the engine's clock ahead of the driver's. The driver adds this to each time that it
    /// passes in, and subtracts it from deadlines.
    #[inline]
    pub fn jumped(&self) -> Duration {
        self.runtime().jumped()
    }
}
