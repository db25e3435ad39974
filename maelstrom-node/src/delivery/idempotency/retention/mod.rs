//! Computes the expiry times of the keys that a node with an `idempotency_ttl` retains.
//!
//! Each key is stored with its *expiry* as a prefix: the last second in which it is valid. So a program with
//! a shorter `idempotency_ttl` forgets none early.
//!
//! These are seconds of running time. Time that was not stored is lost at a restart, which only keeps keys longer. Periods would not do,
//! since they hardly count quiet time: the keys of an hourly batch would stay for weeks, and fill the table.

#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, time::Duration};

use super::period::save_interval;
use crate::{base::error::Result, storage::Storage};

/// The approximate number of distinct expiry times within one `idempotency_ttl`. Expiry times are rounded up to limit their
/// number, because looking up a key has to try each of them as a prefix.
const EXPIRIES_PER_TTL: u64 = 16;

/// The key of the running time in the header.
const MILLIS: &str = "millis";

#[derive(Default)]
pub(super) struct Retention {
    /// Whether the node has found or stored a retained key since its start. Until then it does not store the
    /// running time.
    pub(super) is_in_use: bool,
    live_expiries: BTreeSet<u64>,
    earlier_lives: Duration,
    /// The engine's current time. `saved` is the part of it that would survive a restart.
    now: Duration,
    saved: Duration,
}

impl Retention {
    pub(super) fn read(header: Storage<'_>, expiries: BTreeSet<u64>) -> Result<Self> {
        let earlier_lives = Duration::from_millis(header.get(MILLIS)?.unwrap_or_default());

        Ok(Self {
            is_in_use: !expiries.is_empty(),
            live_expiries: expiries,
            earlier_lives,
            ..Self::default()
        })
    }

    pub(super) fn advance(&mut self, now: Duration) {
        self.now = now;

        while self.live_expiries.first().is_some_and(|expiry| *expiry < self.second()) {
            self.live_expiries.pop_first();
        }
    }

    pub(super) fn second(&self) -> u64 {
        self.running_time().as_secs()
    }

    /// Returns the expiries of the keys that are still valid, the latest first.
    pub(super) fn live_expiries(&self) -> impl Iterator<Item = u64> {
        self.live_expiries.iter().rev().copied()
    }

    /// Returns the expiry of a key that is stored now.
    pub(super) fn add_expiry(&mut self, ttl: Duration) -> u64 {
        let exact = self.running_time().saturating_add(ttl).as_secs();
        let step = (ttl.as_secs() / EXPIRIES_PER_TTL).max(1);

        // A place has eight digits for it.
        let expiry = exact.div_ceil(step).saturating_mul(step).min(u32::MAX.into());

        self.is_in_use = true;
        self.live_expiries.insert(expiry);
        expiry
    }

    /// Stores the running time, if that is due.
    pub(super) fn save(&mut self, header: Storage<'_>) {
        if self.is_in_use && self.now >= self.saved + save_interval(self.now) {
            self.saved = self.now;
            header.put(MILLIS, &self.running_time().as_millis()).expect("a number can be stored");
        }
    }

    fn running_time(&self) -> Duration {
        self.earlier_lives.saturating_add(self.now)
    }
}
