//! The intervals and timeouts that several of a member's tasks share. They affect only its progress, never its safety.

use std::{ops::Range, time::Duration};

pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(50);
/// A follower stands for election when it has not heard of its leader for the longest of these times, and then a random one.
///
/// The longest is also the leader's lease, which has to outlast two round trips: one for a heartbeat, and one for the next.
pub(crate) const ELECTION_TIMEOUT: Range<Duration> = Duration::from_millis(250)..Duration::from_millis(450);
/// How long a member waits for the reply to a short message.
pub(crate) const RPC_TIMEOUT: Duration = Duration::from_millis(350);
/// The time between a failed attempt and the next. For a follower that does not answer, openraft doubles it up to 1 s.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(50);
/// How often a task checks a condition that it waits for.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How often the leader looks for a change of the members that is due.
pub(crate) const MEMBERSHIP_INTERVAL: Duration = Duration::from_millis(200);
