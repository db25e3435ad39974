//! Tracks the attempts that have no reply yet, and decides when they count as lost. Without this, a long poll
//! would notice a lost request only at its timeout.
//!
//! An attempt goes through these states, and never back. A reply ends it in either of the first two.
//!
//! 1. **Open:** it has been sent. Time alone does not change that, since its handler may wait.
//! 2. **In doubt:** its way back may be gone. The client or the host has a new connection, or the host has fallen silent.
//! 3. **Lost:** its call gets an indefinite error. If the attempt can be repeated, that happens once a host is ready for the retry, or
//!    after [`MAX_DOUBT_TIME`]. Otherwise its reply gets [`GRACE_TIME`] to arrive.
//!
//! Only progress depends on this. Nothing here sends a request again: the call decides whether a retry is safe.

use std::{collections::BTreeMap, time::Duration};

use maelstrom::Error;

use super::hosts::KnownHosts;
use crate::transport::host_status::HostStatus;

/// How long an attempt that may have been lost, and that can't be repeated, still waits for its reply.
pub(super) const GRACE_TIME: Duration = Duration::from_secs(2);
/// How long a repeatable attempt that may have been lost waits for any host to be ready, before it fails. Retrying earlier would
/// only waste retries.
pub(super) const MAX_DOUBT_TIME: Duration = Duration::from_secs(30);
/// The maximum number of tracked attempts. Beyond it, the oldest is forgotten, and can only time out.
const MAX_OPEN: usize = 1 << 16;

#[derive(Default)]
pub(super) struct Attempts {
    pub(super) hosts: KnownHosts,
    /// The attempts that wait for a reply, keyed by `msg_id`.
    open: BTreeMap<u64, Attempt>,
    session: Option<u64>,
}

struct Attempt {
    /// The host to which the attempt was sent. `None` if any host may have received it.
    host: Option<String>,
    sent: Duration,
    is_repeatable: bool,
    /// Whether all hosts counted as gone when it was sent.
    is_blind: bool,
    doubt: Option<Doubt>,
}

/// Since when and why an attempt may have been lost.
#[derive(Clone, Copy)]
struct Doubt {
    since: Duration,
    cause: &'static str,
}

impl Attempts {
    pub(super) fn begin(&mut self, now: Duration, msg_id: u64, host: Option<String>, is_repeatable: bool) {
        let is_blind = self.hosts.are_all_gone();

        self.open.insert(msg_id, Attempt { host, sent: now, is_repeatable, is_blind, doubt: None });
        if self.open.len() > MAX_OPEN {
            self.open.pop_first();
        }
    }

    pub(super) fn note_reply(&mut self, msg_id: u64) {
        if let Some(Attempt { host: Some(host), .. }) = self.open.remove(&msg_id) {
            self.hosts.hear(&host);
        }
    }

    pub(super) fn note_status(&mut self, now: Duration, status: HostStatus) {
        if let Some(host) = self.hosts.add(now, status) {
            self.doubt(now, "the host has lost its connection", |attempt| attempt.may_be_at(&host));
        }
    }

    /// Records the client's current session. Returns whether it has changed.
    pub(super) fn note_session(&mut self, now: Duration, session: Option<u64>) -> bool {
        if std::mem::replace(&mut self.session, session) == session {
            return false;
        }

        self.hosts.expire_statuses();
        self.doubt(now, "the client has lost its connection", |_| true);
        true
    }

    /// Begins a round of status polling. Removes the attempts that count as lost, and returns their `msg_id`s and errors.
    pub(super) fn begin_round(&mut self, now: Duration) -> Vec<(u64, Error)> {
        for host in self.hosts.begin_round() {
            self.doubt(now, "the host has fallen silent", |attempt| attempt.may_be_at(&host));
        }
        self.doubt(now, "no host has answered", |attempt| attempt.is_blind);

        let wait_for_host = if self.hosts.is_any_ready() { Duration::ZERO } else { MAX_DOUBT_TIME };
        let mut lost = Vec::new();

        self.open.retain(|msg_id, attempt| {
            let wait = if attempt.is_repeatable { wait_for_host } else { GRACE_TIME };
            let Some(Doubt { cause, .. }) = attempt.doubt.filter(|doubt| doubt.since + wait <= now) else {
                return true;
            };

            lost.push((
                *msg_id,
                Error::timeout(format_args!("{cause}, and the request may have taken effect")),
            ));
            false
        });
        lost
    }

    /// Returns when the latest open attempt was sent.
    pub(super) fn latest(&self) -> Option<Duration> {
        self.open.values().next_back().map(|attempt| attempt.sent)
    }

    fn doubt(&mut self, since: Duration, cause: &'static str, is_affected: impl Fn(&Attempt) -> bool) {
        for attempt in self.open.values_mut().filter(|attempt| is_affected(attempt)) {
            attempt.doubt.get_or_insert(Doubt { since, cause });
        }
    }
}

impl Attempt {
    fn may_be_at(&self, host: &str) -> bool {
        self.host.as_ref().is_none_or(|own| own == host)
    }
}
