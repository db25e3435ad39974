//! The policy for choosing the preferred leader. This file does no input or output, and `member/handover.rs`
//! acts on it.
//!
//! Raft elects any member with a long enough log. That leader hands over to a voter that is better in the first of these points in
//! which the two differ:
//!
//! 1. It can serve: it is not stopping, it reaches enough members, and its program starts on the current
//!    data.
//! 2. Its program is older. A newer one would migrate the data, after which a rollback is no longer possible.
//! 3. It would commit much faster.
//!
//! Each handover leads to a better member, so handovers never form a cycle.
//!
//! Speed is measured, because a slow handler is slow at any leader. Each candidate times a disk sync and a round trip to a majority, and
//! the leader does the same while it runs no handlers.

use std::{cmp::Ordering, fmt, time::Duration};

use maelstrom::driver_api::wrapper::Versions;

use crate::{timing::ELECTION_TIMEOUT, wire::Program};

/// How many times faster a successor has to be. Equally slow members can differ by two, since a measurement may wait behind a sync.
const SPEED_RATIO: u32 = 4;

/// The reason for a leader to hand over: the first respect in which another member could be a better leader.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Reason {
    Stopping,
    Unfit,
    NewerProgram,
    Slow,
}

/// The data with which a leader compares the programs of other members.
pub(crate) struct Succession<'s> {
    pub(crate) own: &'s Versions,
    pub(crate) data: Versions,
}

impl Succession<'_> {
    /// Whether a member with this program may take over. To succeed a slow leader, it also has to be [faster](tolerated_time).
    pub(crate) fn allows(&self, reason: Reason, program: &Program) -> bool {
        let can_serve =
            !program.is_stopping && !program.is_unfit && compare(&program.versions, &self.data).is_ge();

        can_serve
            && match reason {
                Reason::Stopping | Reason::Unfit => true,
                Reason::NewerProgram => self.is_older(program),
                Reason::Slow => !self.is_newer(program),
            }
    }

    pub(crate) fn is_newer(&self, program: &Program) -> bool {
        compare(&program.versions, self.own).is_gt()
    }

    pub(crate) fn is_older(&self, program: &Program) -> bool {
        compare(&program.versions, self.own).is_lt()
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Stopping => "this member is stopping",
            Self::Unfit => "the service can't start here",
            Self::NewerProgram => {
                "that member still runs an older version, and the data is not converted yet"
            }
            Self::Slow => "the disk or the network is much slower here",
        })
    }
}

/// Returns the longest commit time that a leader may have without handing over to a member whose commit time is `other`. A
/// handover restarts the service, so a delay that stretches no timeout is not worth one.
pub(crate) fn tolerated_time(other: Duration) -> Duration {
    other.saturating_mul(SPEED_RATIO).max(ELECTION_TIMEOUT.start)
}

/// Orders two programs by their versions. The first part that differs decides, so no two programs are each
/// older than the other.
fn compare(one: &Versions, other: &Versions) -> Ordering {
    let version = |versions: &Versions, part: &str| versions.get(part).copied().unwrap_or(0);
    let first =
        one.keys().chain(other.keys()).filter(|part| version(one, part) != version(other, part)).min();

    first.map_or(Ordering::Equal, |part| version(one, part).cmp(&version(other, part)))
}
