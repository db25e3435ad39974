//! Measures the commit latency that a member would have as the leader: it syncs a write, and then sends as
//! many bytes to a majority. That reveals a slow disk, high latency and low bandwidth alike.

use std::{collections::BTreeSet, future::pending, pin::pin, rc::Rc, time::Duration};

use futures_util::{StreamExt, stream::FuturesUnordered};
use maelstrom::{
    Error, Result,
    driver_api::wrapper::REPLICATED,
    future::{Either, select},
};

use super::Member;
use crate::{
    disk_check::require,
    link::Peer,
    peers::majority_passes,
    timing::{NEXT_STEP, POLL_INTERVAL},
    wire::Measurement,
};

impl Member {
    /// Asks a member to measure its commit time. Does not wait for the answer, which appears in
    /// [`known`](Self::known).
    pub(super) fn ask_for_measurement(self: &Rc<Self>, peer: Peer, bytes: usize) {
        let asked = self.node.now();

        self.spawn(async move |member| {
            if let Ok(measurement) =
                member.link.request_measurement(&peer, bytes, member.silence_timeout()).await
            {
                member.programs.borrow_mut().entry(peer.id).or_default().measurement =
                    Some((asked, measurement));
            }
        });
    }

    /// Measures this member's commit time for a leader. The leader repeats its request while the measurement is in progress.
    pub(super) async fn measure(&self, bytes: usize) -> Result<Measurement> {
        require(!self.disk.is_recovering())?;
        if self.is_measuring.replace(true) {
            return Err(Error::temporarily_unavailable("this member is already measuring"));
        }

        // The first sleep ends after its own sync, whose time is no silence of the others.
        let silence = pin!(async {
            self.node.sleep(POLL_INTERVAL).await;
            self.node.sleep(self.silence_timeout()).await;
        });
        let commit_time = match select(pin!(self.time_commit(bytes)), silence).await {
            Either::Left((time, _)) => Some(time),
            Either::Right(_) => None,
        };

        self.is_measuring.set(false);
        Ok(Measurement { commit_time })
    }

    /// Whether this leader can commit this many bytes within `limit`. The service is paused for the measurement, because slow
    /// handlers and a high load would follow the leadership to any member.
    pub(super) async fn commits_within(&self, limit: Duration, bytes: usize) -> bool {
        let _paused = self.pause.begin();

        // Wait for the current step, and then for the batch that is in flight.
        self.node.sleep(NEXT_STEP).await;
        while self.replica.header().applied < self.replica.highest_log_id() {
            self.node.sleep(POLL_INTERVAL).await;
        }

        matches!(select(pin!(self.time_commit(bytes)), self.node.sleep(limit)).await, Either::Left(_))
    }

    /// Measures the time of one commit. Waits for as long as no majority answers.
    async fn time_commit(&self, bytes: usize) -> Duration {
        let began = self.node.now();
        let voters = self.raft.members().voters;
        let padding = "0".repeat(bytes.min(self.replica.limits.message_bytes));

        // No ping leaves before this is durable.
        self.node
            .storage()
            .part(REPLICATED)
            .put("measured", &(self.link.next_ticket(), &padding))
            .expect("it is JSON");

        let ping = async |peer: Peer| self.link.ping_with(&peer, &padding).await.ok().map(|()| peer.id);
        let mut pings: FuturesUnordered<_> = self.other_voters().into_iter().map(ping).collect();
        let mut answered = BTreeSet::from([self.link.id]);

        while !voters.iter().all(|voters| majority_passes(voters, |id| answered.contains(id))) {
            match pings.next().await {
                Some(member) => answered.extend(member),
                None => pending().await,
            }
        }
        self.node.now().saturating_sub(began)
    }
}
