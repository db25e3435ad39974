//! The clock by which idempotency keys age: *periods* of a node's running time. No wall clock affects them.
//!
//! A node that keeps restarting may never run for a whole period. So once it has restarted, it also stores
//! how much of the period has elapsed, and its next incarnation continues from there. Incarnations do not
//! overlap, and time that was not stored is lost, so no period ends early.

use std::time::Duration;

use crate::{base::error::Result, storage::Storage};

/// The minimum length of a period.
pub(super) const PERIOD: Duration = Duration::from_secs(30);
/// The length of a period without requests. The node may have been stalled, with retries waiting in its input.
const QUIET_PERIOD: Duration = Duration::from_secs(600);

/// The elapsed time is stored when it has grown by this much, or by half of the uptime if the node has
/// started recently.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// The current period.
pub(super) struct Period {
    pub(super) number: u64,
    /// The engine's time up to which `elapsed` has been counted.
    now: Duration,
    elapsed: Duration,
    /// The part of `elapsed` that is stored, and would survive a restart.
    saved: Duration,
    has_restarted: bool,
}

impl Period {
    pub(super) fn read(header: Storage<'_>, has_restarted: bool) -> Result<Self> {
        let number = header.get("period")?.unwrap_or_default();
        let saved = match header.get::<(u64, u64)>("elapsed")? {
            // A program that writes no `elapsed` may have begun another period.
            Some((period, millis)) if period == number => Duration::from_millis(millis),
            _ => Duration::ZERO,
        };

        Ok(Self { number, now: Duration::ZERO, elapsed: saved, saved, has_restarted })
    }

    /// Counts the time until `now`, and begins a new period if one is due.
    pub(super) fn advance(&mut self, header: Storage<'_>, now: Duration, is_full: impl FnOnce() -> bool) {
        self.elapsed = self.elapsed.saturating_add(now.saturating_sub(self.now));
        self.now = now;
        let Some(excess) = self.elapsed.checked_sub(PERIOD) else { return };

        let length = if is_full() { PERIOD } else { QUIET_PERIOD };
        self.number = self.number.saturating_add(1 + excess.as_secs() / length.as_secs());
        self.elapsed = Duration::ZERO;
        self.saved = Duration::ZERO;

        header.put("period", &self.number).expect("a number can be stored");
    }

    /// Stores the elapsed time, if that is due.
    pub(super) fn save(&mut self, header: Storage<'_>) {
        if self.has_restarted && self.elapsed >= self.saved + save_interval(self.now) {
            self.saved = self.elapsed;
            header.put("elapsed", &(self.number, self.saved.as_millis())).expect("numbers can be stored");
        }
    }
}

/// Returns by how much the elapsed time must grow before it is stored again, for a node with this uptime.
pub(super) fn save_interval(life: Duration) -> Duration {
    (life / 2).clamp(Duration::from_millis(1), SAVE_INTERVAL)
}
