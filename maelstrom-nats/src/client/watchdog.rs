//! Ends attempts before their timeout, for a client that can't tell a long poll from a lost request.
//!
//! An attempt with a key ends when the age of its call has doubled. The retry replaces a lost request, or joins a waiting one. Once
//! the key allows no more retries, or without a key, an attempt lasts as long as its host answers.
//!
//! Only progress depends on this. The engine decides whether a retry is safe.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use maelstrom::__private::once::RETRY_TIME;

use super::{raw::CALL_TIME, transport::MAX_OPEN_ATTEMPTS};

/// The transport notices a failover sooner.
const SHORTEST_ATTEMPT: Duration = Duration::from_secs(3);
const MAX_SILENCE: Duration = Duration::from_secs(5);
/// A retry follows its attempt within this time.
const MAX_PAUSE: Duration = Duration::from_secs(3);
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct Watchdog {
    /// By `msg_id`.
    open: BTreeMap<u64, Attempt>,
    /// The calls between two attempts, by their keys.
    pauses: HashMap<Box<str>, Pause>,
    next_check: Duration,
}

struct Attempt {
    key: Option<Box<str>>,
    call_began: Duration,
    retry_at: Option<Duration>,
    host_heard: Duration,
}

struct Pause {
    call_began: Duration,
    since: Duration,
}

impl Watchdog {
    pub(super) fn begin(&mut self, now: Duration, msg_id: u64, key: Option<Box<str>>) {
        let pause = key.as_ref().and_then(|key| self.pauses.remove(key));
        let call_began = pause.map_or(now, |pause| pause.call_began);

        let end = now + now.saturating_sub(call_began).max(SHORTEST_ATTEMPT);
        let may_retry = key.is_some() && end + MAX_PAUSE < call_began + RETRY_TIME;

        self.open
            .insert(msg_id, Attempt { key, call_began, retry_at: may_retry.then_some(end), host_heard: now });
        if self.open.len() > MAX_OPEN_ATTEMPTS {
            self.open.pop_first();
        }
    }

    /// Takes an attempt that has succeeded.
    pub(super) fn forget(&mut self, msg_id: u64) {
        self.open.remove(&msg_id);
    }

    /// Takes an attempt that has ended in any other way.
    pub(super) fn expect_retry(&mut self, now: Duration, msg_id: u64) {
        if let Some(Attempt { key: Some(key), call_began, .. }) = self.open.remove(&msg_id) {
            self.pauses.insert(key, Pause { call_began, since: now });
        }
    }

    /// Returns the attempts to end.
    pub(super) fn overdue(&mut self, now: Duration, is_host_silent: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut overdue = Vec::new();
        if now < self.next_check {
            return overdue;
        }
        self.next_check = now + CHECK_INTERVAL;

        // Nothing tells of a call that has ended or was dropped.
        self.pauses.retain(|_, pause| now < pause.since + MAX_PAUSE);
        self.open.retain(|_, attempt| now < attempt.call_began + CALL_TIME);

        for (msg_id, attempt) in &mut self.open {
            if !is_host_silent(*msg_id) {
                attempt.host_heard = now;
            }
            if attempt.retry_at.is_some_and(|time| time <= now) || attempt.host_heard + MAX_SILENCE <= now {
                overdue.push(*msg_id);
            }
        }
        overdue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds in which the attempts of an unanswered call are ended.
    fn ends(key: Option<&str>, silence: std::ops::Range<u64>) -> Vec<u64> {
        let mut watchdog = Watchdog::default();
        let mut ends = Vec::new();
        watchdog.begin(Duration::ZERO, 0, key.map(Box::from));

        for second in 1..=2 * CALL_TIME.as_secs() {
            let now = Duration::from_secs(second);

            for msg_id in watchdog.overdue(now, |_| silence.contains(&second)) {
                ends.push(second);
                watchdog.expect_retry(now, msg_id);
                watchdog.begin(now, msg_id + 1, key.map(Box::from));
            }
        }

        assert!(watchdog.open.is_empty() && watchdog.pauses.is_empty());
        ends
    }

    #[test]
    fn an_attempt_is_ended_only_if_it_can_be_repeated_or_its_host_stays_silent() {
        assert_eq!(ends(Some("a"), 0..0), [3, 6, 12, 24, 48]);
        assert_eq!(ends(Some("a"), 71..77), [3, 6, 12, 24, 48, 75]);
        assert_eq!(ends(None, 11..14), [0; 0]);
        assert_eq!(ends(None, 11..17), [15]);
    }
}
