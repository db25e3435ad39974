//! Tracks when the other members last answered, and whether a majority has.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::format::{LogId, MemberId, Members};

pub(crate) struct Peers {
    own: MemberId,
    /// The latest voters in the log. There are two sets during a membership change.
    voters: Vec<BTreeSet<MemberId>>,
    answers: BTreeMap<MemberId, Answers>,
}

/// One member's latest answers.
#[derive(Clone, Copy, Default)]
pub(crate) struct Answers {
    /// The time at which any reply last arrived.
    pub(crate) any: Option<Duration>,
    /// The time at which a reply to a vote or an append last arrived. Only these count towards a majority.
    pub(crate) counted: Option<Duration>,
    /// The time at which the request of the last counted reply was sent.
    pub(crate) counted_request: Option<Duration>,
    /// The time at which the last append was sent whose reply showed that the member still has its log.
    pub(crate) intact_request: Option<Duration>,
    /// Whether the member has refused the last append.
    pub(crate) has_refused: bool,
    /// The highest entry that the member has acknowledged.
    pub(crate) acknowledged: Option<LogId>,
    /// The round trip of the last append with entries, which includes its sync.
    pub(crate) append_time: Duration,
    /// The number of restarts that the member has reported. The reply to an append counts only if this is
    /// unchanged since the request.
    pub(crate) restarts: u64,
    start: Option<u64>,
}

impl Answers {
    pub(crate) fn note_start(&mut self, start: u64) {
        if self.start.replace(start) != Some(start) {
            self.restarts += 1;
        }
    }
}

impl Peers {
    pub(crate) fn new(own: MemberId) -> Self {
        Self { own, voters: Vec::new(), answers: BTreeMap::new() }
    }

    pub(crate) fn set_members(&mut self, members: Members) {
        self.answers.retain(|id, _| members.names.contains_key(id));
        self.voters = members.voters;
    }

    pub(crate) fn answers(&self, member: MemberId) -> Answers {
        self.answers.get(&member).copied().unwrap_or_default()
    }

    pub(crate) fn answers_mut(&mut self, member: MemberId) -> &mut Answers {
        self.answers.entry(member).or_default()
    }

    /// Whether this member, together with the members whose answers satisfy `passes`, forms a majority of `voters`.
    pub(crate) fn is_majority_of(
        &self,
        voters: &BTreeSet<MemberId>,
        passes: impl Fn(Answers) -> bool,
    ) -> bool {
        majority_passes(voters, |id| *id == self.own || passes(self.answers(*id)))
    }

    /// Whether this member and the members whose answers pass are a majority of each current set of voters.
    pub(crate) fn is_majority(&self, passes: impl Fn(Answers) -> bool) -> bool {
        self.voters.iter().all(|voters| self.is_majority_of(voters, &passes))
    }

    /// Whether a majority has had to wait for this member's reply. One slow member must not slow down the others.
    pub(crate) fn was_awaited(&self, member: MemberId, sent: Duration) -> bool {
        self.voters.iter().any(|voters| voters.contains(&member))
            && !self.is_majority(|answers| answers.counted_request >= Some(sent))
    }
}

/// Whether more than half of `voters` satisfy `passes`.
pub(crate) fn majority_passes(voters: &BTreeSet<MemberId>, passes: impl Fn(&MemberId) -> bool) -> bool {
    2 * voters.iter().filter(|id| passes(id)).count() > voters.len()
}
