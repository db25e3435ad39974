//! Decides which request or timer caused the crash of a node's process, and what the node must not run after
//! its restart.
//!
//! The node says what it is running. If the process ends itself, that work is the culprit. A kill may come from an operator as well as
//! from a lack of memory, so it only makes the work a suspect, unless that has blocked the node or is a suspect already.
//!
//! Nothing here does input or output, or reads a clock.

use std::{collections::BTreeSet, fmt, time::Duration};

use maelstrom::driver_api::activity_file::QUARANTINE_TIME;
use serde::{Deserialize, Serialize};

/// The number of an event's timers that have to cause crashes before all timers of that event are suspended. Thousands more may be
/// due.
const MAX_CULPRITS_PER_EVENT: usize = 3;

/// A request with its type and idempotency key, or a durable timer with its event and key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Work {
    pub(crate) kind: WorkKind,
    pub(crate) name: String,
    pub(crate) key: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum WorkKind {
    Request,
    Timer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The process has ended by itself: by an exit, an abort or a fault.
    Own,
    KilledWhileBlocked,
    Killed,
}

/// What one run of a host remembers of its node's crashes.
#[derive(Default)]
pub(crate) struct Crashes {
    /// The recent crashes. The pause before each restart bounds their number.
    recent: Vec<Crash>,
    suspended_timers: BTreeSet<Work>,
}

struct Crash {
    work: Work,
    is_culprit: bool,
    time: Duration,
}

impl Crashes {
    /// Records that the process has ended while it ran `work`, and returns whether that work is to blame.
    pub(crate) fn judge(
        &mut self,
        now: Duration,
        work: &Work,
        ending: Ending,
        suspects_of_others: &[Work],
    ) -> bool {
        let is_suspect = suspects_of_others.contains(work) || self.suspects(now).contains(work);
        let is_culprit = ending != Ending::Killed || is_suspect;

        // Without a key, a retry can't be told from another request.
        if work.key.is_some() {
            self.recent.retain(|crash| crash.is_recent(now));
            self.recent.push(Crash { work: work.clone(), is_culprit, time: now });
        }

        if is_culprit && work.kind == WorkKind::Timer {
            self.suspend(work);
        }
        is_culprit
    }

    pub(crate) fn suspects(&self, now: Duration) -> Vec<Work> {
        self.recent.iter().filter(|crash| crash.is_recent(now)).map(|crash| crash.work.clone()).collect()
    }

    /// Returns what the node must not run. An entry without a key stands for all keys.
    pub(crate) fn quarantine(&self, now: Duration) -> BTreeSet<&Work> {
        let culprits = self.recent.iter().filter(|crash| crash.is_culprit && crash.is_recent(now));
        culprits.map(|crash| &crash.work).chain(&self.suspended_timers).collect()
    }

    fn suspend(&mut self, timer: &Work) {
        self.suspended_timers.insert(timer.clone());

        let of_event = self.suspended_timers.iter().filter(|other| other.name == timer.name);
        if of_event.count() >= MAX_CULPRITS_PER_EVENT {
            self.suspended_timers.insert(Work { key: None, ..timer.clone() });
        }
    }
}

impl Crash {
    fn is_recent(&self, now: Duration) -> bool {
        now < self.time + QUARANTINE_TIME
    }
}

/// Omits the idempotency key of a request, since anybody who reads it could fetch the stored reply.
impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.escape_debug();

        match self.kind {
            WorkKind::Request => write!(f, "a request of the type `{name}`"),
            WorkKind::Timer => {
                write!(f, "the durable timer `{name}({})`", self.key.as_deref().unwrap_or("…"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn work(kind: WorkKind, name: &str, key: u64) -> Work {
        Work { kind, name: name.to_owned(), key: Some(key.to_string()) }
    }

    fn runs(host: &Crashes, now: Duration, work: &Work) -> bool {
        let quarantine = host.quarantine(now);
        !quarantine.contains(work) && !quarantine.contains(&Work { key: None, ..work.clone() })
    }

    fn end(hosts: &mut [Crashes], leader: usize, now: Duration, work: &Work, ending: Ending) -> bool {
        let others = hosts.iter().enumerate().filter(|(index, _)| *index != leader);
        let suspects: Vec<_> = others.flat_map(|(_, host)| host.suspects(now)).collect();

        hosts[leader].judge(now, work, ending, &suspects)
    }

    #[test]
    fn a_culprit_ends_each_member_once_and_one_kill_blames_nobody() {
        for seed in 0..300 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let mut hosts: Vec<_> = (0..rng.usize(1..=5)).map(|_| Crashes::default()).collect();
            let kind = rng.choice([WorkKind::Request, WorkKind::Timer]).unwrap();
            let ending = rng.choice([Ending::Own, Ending::KilledWhileBlocked, Ending::Killed]).unwrap();
            let (culprit, mut verdicts) = (work(kind, "same", 0), Vec::new());

            for second in 1..40 {
                let (now, leader) = (Duration::from_secs(second), rng.usize(..hosts.len()));
                let innocent = work(kind, "same", second);

                if rng.u8(..4) == 0 {
                    assert!(!end(&mut hosts, leader, now, &innocent, Ending::Killed), "seed {seed}");
                } else if runs(&hosts[leader], now, &culprit) {
                    verdicts.push(end(&mut hosts, leader, now, &culprit, ending));
                }
                assert!(runs(&hosts[leader], now, &innocent), "seed {seed}");
            }

            let in_doubt = usize::from(ending == Ending::Killed);
            assert_eq!(verdicts.iter().position(|is_culprit| *is_culprit), Some(in_doubt), "seed {seed}");
            assert!(verdicts.len() <= hosts.len() + in_doubt, "seed {seed}");

            let is_forgotten = hosts.iter().all(|host| runs(host, 2 * QUARANTINE_TIME, &culprit));
            assert_eq!(is_forgotten, kind == WorkKind::Request, "seed {seed}");
        }
    }

    #[test]
    fn three_culprits_suspend_their_event_but_no_type_of_request() {
        for (kind, expected) in [(WorkKind::Timer, 3), (WorkKind::Request, 10)] {
            let (mut host, now) = (Crashes::default(), Duration::ZERO);
            let all = (0..10).map(|key| work(kind, "expire", key));
            let crashes =
                all.filter(|work| runs(&host, now, work) && host.judge(now, work, Ending::Own, &[]));

            assert_eq!(crashes.count(), expected);
            assert!(runs(&host, now, &work(kind, "remind", 0)));
        }
    }

    #[test]
    fn a_request_without_a_key_does_not_bar_its_type() {
        let (mut host, now) = (Crashes::default(), Duration::ZERO);
        let request = Work { key: None, ..work(WorkKind::Request, "read", 0) };

        assert!(host.judge(now, &request, Ending::Own, &[]));
        assert!(!host.judge(now, &request, Ending::Killed, &[]));
        assert!(runs(&host, now, &request));
    }
}
