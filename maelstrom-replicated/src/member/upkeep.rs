//! Periodic disk maintenance on every member: stores the replica, and compacts the Raft log.

use std::{convert::Infallible, pin::pin};

use maelstrom::{
    Error, Result,
    driver_api::wrapper,
    engine::Failure,
    future::{Either, select},
};

use super::Member;
use crate::{
    format::LOG,
    timing::{CATCH_UP_TIME, UPKEEP_INTERVAL},
};

/// The multiple of its size limit at which the log is compacted even though a slow member still needs it.
const LOG_SLACK: usize = 8;

impl Member {
    /// Runs the periodic disk maintenance. Stops the node if it can't continue as a member.
    pub(super) async fn keep_up(&self) {
        let error = match select(pin!(self.raft.failure()), pin!(self.tidy())).await {
            Either::Left((error, _)) | Either::Right((Err(error), _)) => error,
        };

        self.report("replicating", &error);

        // A restart would not help a member that has diverged, and its operator needs its status.
        if self.replica.has_diverged() {
            self.raft.stop().await;
        } else {
            wrapper::halt(&self.node, Err(error));
        }
    }

    pub(super) fn report(&self, doing: &str, error: &Error) {
        let failure = Failure::new(doing, error.text());

        self.node.log(&failure);
        wrapper::pass_on(&self.node, failure);
    }

    async fn tidy(&self) -> Result<Infallible> {
        loop {
            self.replica.refuse_if_diverged()?;
            self.store()?;
            self.replica.remove_garbage()?;
            self.drop_abandoned_backups();

            self.shorten_log().await?;
            self.node.sleep(self.clock.stretch(UPKEEP_INTERVAL)).await;
        }
    }

    /// Compacts the Raft log. The log spares a member that was briefly away a snapshot transfer, so it may be
    /// longer if the data is larger.
    async fn shorten_log(&self) -> Result<()> {
        let log = self.node.storage().part(LOG);
        let bytes = wrapper::part_bytes(log);
        let limit = self.replica.limits.log_bytes.max(self.replica.data_bytes() / 4);

        let is_overdue = bytes > LOG_SLACK * limit;
        let is_awaited = self.clock.is_recent(self.replica.last_chunk_sent.get(), CATCH_UP_TIME);
        let is_due = is_overdue || bytes > limit && !is_awaited;

        // About half of the limit stays.
        let kept = (log.log_len() - log.first_index()) * (limit / 2) as u64 / bytes.max(1) as u64;
        let last = self.applied_index().checked_sub(kept).filter(|_| is_due);
        self.replica.overdue_index.set(last.filter(|_| is_overdue));

        match last {
            Some(last) => self.raft.shorten_log(last).await,
            None => Ok(()),
        }
    }
}
