//! All intervals and timeouts of a member, as they are in a fast cluster. They affect only progress, except for [`STARTUP_WAIT`] and
//! [`MAX_LEADER_TIMEOUT`], on which rules 8 and 4 of [`safety`](crate::safety) rely.
//!
//! Most are multiples of the heartbeat, and a slow cluster multiplies many by its
//! [slowdown](crate::slowdown). The others follow from the timeouts of callers, or from the speed of links.

use std::{ops::Range, time::Duration};

use maelstrom::driver_api::once::delays;

pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(50);

// Elections

/// The range of election timeouts. A follower stands for election when it has not heard from its leader for the longest time in
/// this range, plus a random time from the range.
///
/// The shortest has to cover the round trip of a vote. The longest is also the time in which a leader has to hear from a majority.
pub(crate) const ELECTION_TIMEOUT: Range<Duration> = heartbeats(5)..heartbeats(9);
/// The longest that one step of a leader may take without causing an election, while the timeouts are not stretched.
pub(crate) const STEP_TIME: Duration = ELECTION_TIMEOUT.end.saturating_sub(HEARTBEAT_INTERVAL);
/// The time in which members notice that they need a leader, and agree on one.
pub(crate) const ELECTION_TIME: Duration = heartbeats(20);
/// How long a request or a recovering member waits for a leader.
pub(crate) const LEADER_TIMEOUT: Duration = ELECTION_TIME.saturating_mul(2);
/// The time after which a missing leader or voter can't be explained by an election alone.
pub(crate) const ABSENCE_TIMEOUT: Duration = ELECTION_TIME.saturating_mul(3);
/// After this time without a leader, the requests that were sent fail too, so that their callers can go to another member.
pub(crate) const UNREACHABLE_TIMEOUT: Duration = LEADER_TIMEOUT.saturating_mul(2);

/// The longest migration that a leader survives. A host restarts a member that is silent for longer.
pub(crate) const MAX_MIGRATION_TIME: Duration = delays::IN_HOST;

// Repeated work

/// A sleep of this length ends after the current step and its sync.
pub(crate) const NEXT_STEP: Duration = Duration::from_millis(1);
/// The delay used to wait for an imminent event. It is short because it adds to the duration of a request, a stop or a failover.
pub(crate) const SHORT_DELAY: Duration = HEARTBEAT_INTERVAL.checked_div(5).expect("it is not zero");
/// The least time between two appends with marks, which are larger than a small write.
pub(crate) const MARKS_INTERVAL: Duration = HEARTBEAT_INTERVAL.checked_div(2).expect("it is not zero");
/// How often a task checks a condition that it waits for, or repeats a failed attempt.
pub(crate) const POLL_INTERVAL: Duration = HEARTBEAT_INTERVAL;
/// How often the replica is stored, and the log is shortened.
pub(crate) const UPKEEP_INTERVAL: Duration = heartbeats(2);
/// How often a member reviews a pending decision: a recovery, a migration, a handover or a change of the
/// members.
pub(crate) const REVIEW_INTERVAL: Duration = heartbeats(4);
/// How often a node is probed or greeted while its answer is missing.
pub(crate) const PROBE_INTERVAL: Duration = heartbeats(5);
/// How often a member does what is not urgent.
pub(crate) const ROUTINE_INTERVAL: Duration = heartbeats(20);
/// The least time between two checks that load the data or pause the service.
pub(crate) const COSTLY_CHECK_INTERVAL: Duration = ROUTINE_INTERVAL.saturating_mul(5);
/// The minimum interval between two log lines about the same problem.
pub(crate) const WARNING_INTERVAL: Duration = ROUTINE_INTERVAL.saturating_mul(60);

// Waiting for other members

/// The time after which the reply to a short message is late.
pub(crate) const RPC_TIMEOUT: Duration = heartbeats(7);
/// How long a sole founder waits for an existing cluster to contact it: the time for a message, plus a few heartbeats.
pub(crate) const SOLE_FOUNDER_WAIT: Duration = RPC_TIMEOUT.saturating_add(heartbeats(3));
/// The minimum time for which a voter must be silent before an upgrade goes on without it, however short the
/// startup wait is.
pub(crate) const MIN_SILENCE: Duration = LEADER_TIMEOUT;
/// The time that another member gets to start, to show that it has its log, or to go on after a snapshot.
pub(crate) const CATCH_UP_TIME: Duration = heartbeats(100);
/// How long a member on a real machine waits for a silent one. It ends well before a typed client gives up.
pub(crate) const STARTUP_WAIT: Duration = Duration::from_secs(15);

// Timeouts that follow from those of callers

/// How long a request waits once [`LEADER_TIMEOUT`] has passed without a leader. It ends before a caller's default timeout, which is
/// indefinite.
pub(crate) const SHORT_LEADER_TIMEOUT: Duration = heartbeats(10);
/// The longest wait for a leader in a slow cluster. A request that is held for much longer could outlast its idempotency key.
pub(crate) const MAX_LEADER_TIMEOUT: Duration = delays::IN_MEMBER;
/// How long a caller waits. After that, an operator's change may still happen, and a request without a reply
/// may be evicted by a new one.
pub(crate) const CALLER_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an operator's request waits for a new member, so that the cause of a delay reaches the operator in time.
pub(crate) const JOIN_TIMEOUT: Duration = CALLER_TIMEOUT.saturating_sub(LEADER_TIMEOUT);
/// How long an operator's request waits for a founder that does not answer. It leaves time for the first
/// election.
pub(crate) const FOUNDER_TIMEOUT: Duration = JOIN_TIMEOUT.saturating_sub(ELECTION_TIME);
/// How long a backup is kept after its operator has last asked for it.
pub(crate) const BACKUP_TIMEOUT: Duration = CALLER_TIMEOUT.saturating_mul(3);

// Slow links and disks

/// The expected time for sending an entry, as at 10 MB/s.
pub(crate) const TIME_PER_BYTE: Duration = Duration::from_nanos(100);
/// The time by which a probe may overtake an earlier request, per byte of that request.
pub(crate) const OVERTAKING_TIME_PER_BYTE: Duration = TIME_PER_BYTE.saturating_mul(5);
/// How long a member waits for another member's reply. This only bounds the calls that wait for a dead member.
pub(crate) const REPLY_TIMEOUT: Duration = ELECTION_TIME.saturating_mul(60);
/// The time that each byte of a request adds to `REPLY_TIMEOUT`. It allows for a link of 20 kB/s.
pub(crate) const REPLY_TIMEOUT_PER_BYTE: Duration = TIME_PER_BYTE.saturating_mul(500);
/// After this time without an answer, a learner is removed. A thin link can keep it silent for minutes.
pub(crate) const LEARNER_TIMEOUT: Duration = REPLY_TIMEOUT.saturating_mul(10);
/// How long a slowdown stays after one delay has needed it. A large one stays longer, because an election then takes longer.
pub(crate) const HOLD_TIME: Duration = ELECTION_TIME.saturating_mul(30);
/// Delays that are at most this far apart count as regular, like those of a slow sweep or of rare writes to a slow disk.
pub(crate) const REGULAR_INTERVAL: Duration = HOLD_TIME.saturating_mul(30);

const fn heartbeats(count: u32) -> Duration {
    HEARTBEAT_INTERVAL.saturating_mul(count)
}

const _: () = assert!(
    ELECTION_TIMEOUT.start.as_millis() + ELECTION_TIMEOUT.end.as_millis()
        == maelstrom_admin::ELECTION_TIMEOUT_MS as u128
);
