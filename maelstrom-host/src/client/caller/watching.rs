//! Host discovery: finds the hosts of the client's service, keeps their statuses fresh, and leaves a
//! connection that reaches no host.

use std::time::Duration;

use maelstrom::{ErrorCode, Result};
use tokio::{task::yield_now, time::timeout};

use super::{BATCH, Caller, FIRST_PAUSE, Mode};
use crate::{
    client::hosts::{ROUND, SILENT_ROUNDS, Service},
    transport::ClientTransport,
};

const DISCOVERY_TIME: Duration = Duration::from_secs(10);
/// How long a client that changes its connection waits for the replies on the old one, and then for a host on the new one.
const MOVE_TIME: Duration = Duration::from_secs(1);

impl<T: ClientTransport> Caller<T> {
    pub(super) async fn discover(mut self) -> Result<Self> {
        let is_found = |caller: &Self| caller.attempts.hosts.service.is_some();

        while !self.receive_until(ROUND, is_found).await {
            let error = self.why_silent();

            if self.clock.now() >= DISCOVERY_TIME || error.code() != ErrorCode::TemporarilyUnavailable {
                // Members that are slow or starting take no requests yet, but calls wait for them.
                let member =
                    self.attempts.hosts.statuses().find(|status| status.is_replicated).ok_or(error)?;
                self.attempts.hosts.service = Some(Service::from(member));
            }
            self.move_if_due().await;
        }

        // Check for a cluster up front, or each request to a gateway would be retried before it reports the
        // cause. Wait for more statuses first, since a member that has lost its disk may just be the first to
        // answer.
        if self.mode == Mode::Raw {
            self.receive_until(ROUND, |caller| caller.attempts.hosts.require_cluster().is_ok()).await;
            self.attempts.hosts.require_cluster()?;
        }
        Ok(self)
    }

    /// Begins a round of status polling, if one is due.
    pub(super) async fn watch_hosts(&mut self) {
        let now = self.follow_session();
        if now < self.next_round {
            return;
        }
        self.next_round = now + ROUND;

        if !self.transport.is_congested() {
            for (count, (msg_id, error)) in (1..).zip(self.attempts.begin_round(now)) {
                self.answer(msg_id, &error);

                if count % BATCH == 0 {
                    yield_now().await;
                }
            }

            self.unserved_rounds += 1;
            self.must_move |= self.unserved_rounds > SILENT_ROUNDS;
        }
        self.transport.ask_for_statuses().await;
    }

    /// Checks whether the transport has a new session, and if so makes a status poll due at once. Returns the current time.
    pub(super) fn follow_session(&mut self) -> Duration {
        let now = self.clock.now();

        if self.attempts.note_session(now, self.transport.session()) {
            self.next_round = now;
            self.unserved_rounds = 0;
        }
        now
    }

    /// Reconnects if the current connection is closing, or has no ready host. New attempts wait meanwhile.
    pub(super) async fn move_if_due(&mut self) {
        if !self.must_move {
            return;
        }

        if self.transport.has_other_way().await {
            // An older attempt is a long poll.
            let recently = self.clock.now().saturating_sub(MOVE_TIME);
            self.receive_until(MOVE_TIME, |caller| caller.attempts.latest() < Some(recently)).await;

            let former = self.transport.session();
            self.transport.reconnect().await;
            self.receive_until(MOVE_TIME, |caller| {
                caller.transport.session().is_some_and(|new| Some(new) != former)
            })
            .await;
            self.await_host().await;
        }

        self.must_move = false;
        self.unserved_rounds = 0;
    }

    /// Waits briefly for a host's status, if all known statuses have expired.
    pub(super) async fn await_host(&mut self) {
        let now = self.clock.now();

        self.receive_until(ROUND, |caller| caller.attempts.hosts.best(now).is_some()).await;
    }

    /// Handles the transport's events, without sending attempts, until `condition` holds or `limit` has passed. Returns whether
    /// the condition holds.
    async fn receive_until(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) -> bool {
        let end = self.clock.now() + limit;

        loop {
            self.watch_hosts().await;
            if condition(self) || self.clock.now() >= end {
                return condition(self);
            }

            // The transport has no event for a new session, so wake up regularly.
            if let Ok(event) = timeout(FIRST_PAUSE, self.transport.next()).await {
                self.receive(event);
            }
        }
    }
}
