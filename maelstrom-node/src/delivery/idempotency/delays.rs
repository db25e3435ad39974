//! The delay budget of a request: how long each stage may hold an attempt, so that it reaches the node before
//! its idempotency key expires.
//!
//! A node keeps a key for at least twice [`RETRY_TIME`] after the attempt that it ran, and no attempt of that call begins later than
//! `RETRY_TIME` after the first. So a request runs at most once if no attempt is under way for longer than `RETRY_TIME`.
//!
//! The longest way leads through the client, a connection, a follower's host, its member, and a connection to the leader. Each of these
//! drops what it has held for longer than its share. The leader's host needs no share: a forwarded request is addressed to one instance,
//! and a leader that stalls loses its instance.
//!
//! No stage can measure the time within the network. The argument assumes that it fits into what the stages have left unused, which is
//! nearly all of the budget unless several of them stall in a row.

use std::time::Duration;

use super::RETRY_TIME;

/// The maximum time for which a client holds an attempt before it passes it to the transport.
pub const IN_CLIENT: Duration = sixtieths(4);
/// The maximum time for which each end of a connection holds an attempt.
pub const IN_CONNECTION: Duration = sixtieths(6);
/// The maximum time for which a host or its cluster member may stall. It gets the largest share of the total delay, because a
/// longer stall causes a restart.
pub const IN_HOST: Duration = sixtieths(20);
/// The maximum time for which a member holds a request while it waits for a leader.
pub const IN_MEMBER: Duration = sixtieths(8);

const _: () = assert!(
    IN_CLIENT.as_secs() + 4 * IN_CONNECTION.as_secs() + IN_HOST.as_secs() + IN_MEMBER.as_secs()
        < RETRY_TIME.as_secs()
);

const fn sixtieths(count: u64) -> Duration {
    Duration::from_secs(RETRY_TIME.as_secs() * count / 60)
}
