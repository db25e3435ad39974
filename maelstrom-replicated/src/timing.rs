//! The intervals and timeouts that several of a member's tasks share, as they are in a fast cluster.
//!
//! A slow cluster multiplies them by its [slowdown](crate::slowdown). They affect only progress, never safety.

use std::{ops::Range, time::Duration};

pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(50);
/// A follower stands for election when it has not heard of its leader for the longest of these times, and then a random one.
///
/// The shortest has to cover the round trip of a vote. The longest is also the time in which a leader has to hear from a majority.
pub(crate) const ELECTION_TIMEOUT: Range<Duration> = Duration::from_millis(250)..Duration::from_millis(450);
/// The time after which the reply to a short message is late.
pub(crate) const RPC_TIMEOUT: Duration = Duration::from_millis(350);
/// The time between a failed attempt and the next.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(50);
/// How often a task checks a condition that it waits for.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How often the leader looks for a change of the members that is due.
pub(crate) const MEMBERSHIP_INTERVAL: Duration = Duration::from_millis(200);

const _: () = assert!(
    ELECTION_TIMEOUT.start.as_millis() + ELECTION_TIMEOUT.end.as_millis()
        == maelstrom_admin::ELECTION_TIMEOUT_MS as u128
);
