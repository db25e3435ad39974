//! The time that a cluster has had to recover since a node was down.

use std::time::Duration;

/// Measures how long the cluster has had to recover since a node was down. Times count from the beginning of the main phase.
///
/// A test may rely on its nodes being connected while they recover. Then the holds that a search adds stop this clock.
pub(crate) struct RecoveryClock {
    /// The time since which all nodes are up; `None` while one is not.
    all_up_since: Option<Duration>,
    /// The time that a recovery needs without any messages being held back, if holding them back stops the clock.
    calm_recovery: Option<Duration>,
    held_since: Option<Duration>,
}

impl RecoveryClock {
    pub(crate) fn new(calm_recovery: Option<Duration>) -> Self {
        Self { all_up_since: Some(Duration::ZERO), calm_recovery, held_since: None }
    }

    /// Returns the time since which the cluster recovers; `None` while a node is down, or while the clock stands still.
    pub(crate) fn since(&self) -> Option<Duration> {
        self.all_up_since.filter(|_| self.stopped_at().is_none())
    }

    pub(crate) fn set_all_up_since(&mut self, since: Option<Duration>) {
        self.all_up_since = since;
    }

    pub(crate) fn hold_begins(&mut self, now: Duration) {
        self.held_since.get_or_insert(now);
    }

    pub(crate) fn hold_ends(&mut self, now: Duration) {
        if let Some(stopped_at) = self.stopped_at() {
            self.all_up_since = self.all_up_since.map(|since| since + now.saturating_sub(stopped_at));
        }
        self.held_since = None;
    }

    /// Returns when a hold has interrupted a recovery, if one has.
    fn stopped_at(&self) -> Option<Duration> {
        // Before the first kill there is nothing to recover from.
        let since = self.all_up_since.filter(|since| !since.is_zero())?;
        let held_since = self.held_since?.max(since);

        (held_since < since + self.calm_recovery?).then_some(held_since)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn s(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn only_a_hold_during_a_recovery_stops_the_clock() {
        let mut clock = RecoveryClock::new(Some(s(3)));
        clock.set_all_up_since(Some(s(10)));

        clock.hold_begins(s(11));
        assert_eq!(clock.since(), None);
        clock.hold_ends(s(15));
        assert_eq!(clock.since(), Some(s(14)));

        clock.hold_begins(s(17));
        assert_eq!(clock.since(), Some(s(14)));
        clock.hold_ends(s(20));
        assert_eq!(clock.since(), Some(s(14)));
    }
}
