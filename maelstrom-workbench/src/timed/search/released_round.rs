//! The round of earlier releases. They named a failing run by a seed and its position in this round, as in
//! `.seeds(7..8).find(10)`. Such commands are in tests and stores, so a search that is no longer than this round still has it.
//! Longer searches were named in the same way, so keep the first round of today's order too when you tune it.

use crate::timed::strategy::{
    AFTER_ACK, AMNESIA, GAPS, LATE_COPIES, LATE_MESSAGE, LONE_WRITES, LOST_MESSAGE, MIXED, NEW_LEADER, Named,
    PLAIN, RIVALS, SWARM,
};

pub(super) const RELEASED_ROUND: [&Named; 14] = [
    PLAIN,
    PLAIN,
    SWARM,
    AFTER_ACK,
    LATE_COPIES,
    NEW_LEADER,
    LOST_MESSAGE,
    LATE_MESSAGE,
    LONE_WRITES,
    RIVALS,
    MIXED,
    AMNESIA,
    AMNESIA,
    GAPS,
];

/// The maximum number of runs of a search that has this round.
pub(super) const MAX_SHORT_SEARCH: u64 = RELEASED_ROUND.len() as u64;
