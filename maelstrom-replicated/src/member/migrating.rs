//! Runs a data migration on the leader, once that is [allowed](super::converting).
//!
//! The migration is the first step of an instance, and the leader sends no heartbeat during that step. So the leader goes through these stages:
//!
//! 1. It stretches the timeouts of a majority for the longest migration, so that no member begins an election.
//! 2. It starts the instance, which runs the migration and holds its writes back.
//! 3. It keeps a copy of the unmigrated data. If it can't, it drops the instance, and gives way to another member.
//! 4. It commits the writes, and returns to the usual timeouts.

use std::time::Duration;

use maelstrom::{Result, driver_api::wrapper, storage::Snapshot};

use super::Member;
use crate::{
    slowdown::factor_for,
    timing::{MAX_MIGRATION_TIME, NEXT_STEP, SHORT_DELAY, STEP_TIME},
};

impl Member {
    /// Lengthens the timeouts if the next instance will migrate the data, and returns once a majority knows of that and would
    /// wait for the migration. Fails if no majority confirms this leader.
    pub(super) async fn announce_migration(&self) -> Result<()> {
        if !self.would_convert() || self.replica.unconverted(&self.service.versions).is_none() {
            return Ok(());
        }

        // A simulated step takes no time, and long timeouts would leave a test with kills little to check.
        let time = wrapper::deployment(&self.node).map_or(Duration::ZERO, |_| MAX_MIGRATION_TIME);
        self.clock.slowdown.borrow_mut().plan(factor_for(time, STEP_TIME));
        self.is_migrating.set(true);

        self.raft.confirm_leadership().await.inspect_err(|_| self.cancel_migration())
    }

    /// Returns once this leader's disk has a copy of the data. Only its instance can change the data, so the copy has every write from
    /// before the migration.
    pub(super) async fn keep_unmigrated_data(&self, data: Snapshot) -> Result<()> {
        let outcome = self.replica.keep_copy(data)?;

        loop {
            self.node.sleep(SHORT_DELAY).await;

            if let Some(kept) = outcome.get().cloned() {
                return kept.map_err(|error| {
                    error.context("the data is unchanged, since its conversion needs a copy")
                });
            }
        }
    }

    /// Returns to the usual timeouts. A majority has answered since the migration, whose delays will not recur.
    pub(super) fn finish_migration(&self) {
        self.cancel_migration();
        self.clock.forget_delays();
    }

    /// Restores the usual timeouts if an instance has ended without finishing its migration, which may have failed after a long
    /// step.
    pub(super) async fn end_failed_migration(&self) {
        if self.is_migrating.get() {
            self.node.sleep(NEXT_STEP).await;
            self.raft.confirm_leadership().await.ok();
            self.finish_migration();
        }
    }

    /// Withdraws the announcement. The measured delays stay, in case the migration has cost this member its leadership.
    pub(super) fn cancel_migration(&self) {
        self.is_migrating.set(false);
        self.clock.slowdown.borrow_mut().plan(1);
    }
}
