//! The state of a recovery: what a member has learned from the other voters, its *witnesses*, since it began
//! to check its disk. This file does no input or output.
//!
//! An answer never expires, because the witness may have the only other copy of a write. Only a witness that
//! has never answered can be *skipped*, after the startup wait.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::NodeId;

use crate::format::{LeaderId, LogId, MemberId, Members, Vote};

/// A member's vote and the end of its log.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    pub(crate) vote: LeaderId,
    pub(crate) last: Option<LogId>,
}

/// The state of one recovery. Members are identified by name here: if a witness has lost its disk, only its
/// successor can be asked.
#[derive(Default)]
pub(crate) struct Recovery {
    /// The voters in the most advanced log that this member has heard of. An old disk has an outdated
    /// membership too.
    voters: Vec<BTreeSet<NodeId>>,
    /// The end of that log.
    voters_at: Option<LogId>,
    answers: BTreeMap<NodeId, Answer>,
    /// For each leader and its vote at the time, the last entry for which that leader may have counted this member's
    /// acknowledgement.
    counted_until: BTreeMap<(MemberId, LeaderId), LogId>,
    /// The witnesses whose answers the recovery needs. `None` before the first review.
    needed: Option<BTreeSet<NodeId>>,
    /// When a majority has first answered. Before that, nothing could be decided anyway.
    waiting_since: Option<Duration>,
    pub(crate) is_disk_old: bool,
    /// The needed witnesses that have not answered, or that are ahead of this member and have stopped answering.
    pub(crate) awaited: Vec<NodeId>,
    /// The time at which the recovery will skip the awaited witnesses, if it may.
    pub(crate) deadline: Option<Duration>,
    /// The witnesses that have not answered, and that the recovery goes on without.
    pub(crate) skipped_witnesses: Vec<NodeId>,
}

struct Answer {
    /// The lowest progress that the witness has reported, so that a busy cluster is not a moving target.
    progress: Progress,
    last_time: Duration,
}

/// The inputs of a review, which decides which witnesses a recovery needs.
pub(crate) struct Review<'r> {
    pub(crate) own_name: &'r NodeId,
    pub(crate) own_last: Option<LogId>,
    /// The other nodes that this member knows. A sole voter asks these, because its cluster may have grown.
    pub(crate) contacts: BTreeSet<NodeId>,
    pub(crate) now: Duration,
    /// The time within which a running witness answers again.
    pub(crate) answer_time: Duration,
    pub(crate) wait: Duration,
}

impl Progress {
    pub(crate) fn new(vote: Vote, last: Option<LogId>) -> Self {
        // Term 0 has no election, so its votes promise nothing.
        Self { vote: if vote.term == 0 { LeaderId::default() } else { vote.leader_id() }, last }
    }

    pub(crate) fn is_within(self, other: Self) -> bool {
        self.vote <= other.vote && self.last <= other.last
    }

    /// Whether this progress, reported by another member, proves that the disk of `member`, which is at `own`, was rolled back.
    /// It does if it has a vote or an entry that `member` created but lacks, because a member stores both before it sends them.
    pub(crate) fn proves_old(self, member: MemberId, own: Self) -> bool {
        let (_, candidate) = self.vote;
        let has_lost_vote = candidate == member && self.vote > own.vote;

        // A later leader may have removed the entry, and all founders make the entry of term 0.
        let is_lost = |last: LogId| last.leader == member && last.term > 0 && own.vote <= last.leader_id();
        has_lost_vote || self.last > own.last && self.last.is_some_and(is_lost)
    }
}

impl Recovery {
    /// Records the voters from another log that ends at `last`, unless a more advanced log is already known.
    pub(crate) fn note_members(&mut self, members: &Members, last: Option<LogId>) {
        if last >= self.voters_at {
            self.voters = members.voters.iter().map(|ids| members.names_of(ids).collect()).collect();
            self.voters_at = last;
        }
    }

    pub(crate) fn note_answer(&mut self, witness: &NodeId, progress: Progress, now: Duration) {
        let earlier = self.answers.get(witness).map_or(progress, |answer| answer.progress);
        let progress =
            Progress { vote: earlier.vote.min(progress.vote), last: earlier.last.min(progress.last) };

        self.answers.insert(witness.clone(), Answer { progress, last_time: now });
    }

    pub(crate) fn note_counted_until(&mut self, leader: MemberId, vote: LeaderId, last: LogId) {
        let until = self.counted_until.entry((leader, vote)).or_insert(last);
        *until = last.min(*until);
    }

    /// Makes the recovery wait for the skipped witnesses again. Skipping them relied on the disk probably
    /// being up to date.
    pub(crate) fn note_old_disk(&mut self) {
        self.is_disk_old = true;
        self.needed = None;
    }

    /// Decides which witnesses the recovery needs now.
    pub(crate) fn review(
        &mut self,
        Review { own_name, own_last, contacts, now, answer_time, wait }: Review<'_>,
    ) {
        let others: BTreeSet<NodeId> =
            self.voters.iter().flatten().filter(|name| *name != own_name).cloned().collect();
        let mut witnesses = if others.is_empty() { contacts } else { others };
        let silent: Vec<NodeId> =
            witnesses.iter().filter(|name| !self.answers.contains_key(*name)).cloned().collect();

        self.deadline = None;
        if !silent.is_empty() && self.can_do_without(&silent) {
            self.deadline = Some(*self.waiting_since.get_or_insert(now) + wait);
        }

        self.skipped_witnesses.clear();
        if self.deadline.take_if(|deadline| *deadline <= now).is_some() {
            witnesses.retain(|name| !silent.contains(name));
            self.skipped_witnesses = silent;
        }

        let is_awaited = |name: &&NodeId| {
            let answer = self.answers.get(*name);
            answer.is_none_or(|answer| answer.last_time + answer_time < now && self.is_ahead(name, own_last))
        };
        self.awaited = witnesses.iter().filter(is_awaited).cloned().collect();
        self.needed = Some(witnesses);
    }

    /// Whether each needed witness has answered, and `passes` accepts the [progress that its answer demands](Self::demand).
    pub(crate) fn allows(&self, passes: impl Fn(Progress) -> bool) -> bool {
        let has_passed = |name| self.demand(name).is_some_and(&passes);
        self.needed.as_ref().is_some_and(|needed| needed.iter().all(has_passed))
    }

    /// Whether a witness has an entry beyond `last` that the recovering member may have lost.
    pub(crate) fn is_ahead(&self, witness: &NodeId, last: Option<LogId>) -> bool {
        self.demand(witness).is_some_and(|demand| demand.last > last)
    }

    pub(crate) fn is_blocked(&self) -> bool {
        self.deadline.is_none() && self.awaited.iter().any(|name| !self.answers.contains_key(name))
    }

    pub(crate) fn highest_vote(&self) -> Option<LeaderId> {
        self.needed.iter().flatten().filter_map(|name| Some(self.demand(name)?.vote)).max()
    }

    /// Returns the highest progress that this member may have had, according to a witness.
    fn demand(&self, witness: &NodeId) -> Option<Progress> {
        let Progress { vote, last } = self.answers.get(witness)?.progress;

        // What a leader has said does not cover its later terms, whose entries can follow those of another leader.
        let counted = |last: LogId| {
            let later = self.counted_until.range((last.leader, last.leader_id())..);
            later
                .take_while(|((leader, _), _)| *leader == last.leader)
                .map(|(_, until)| *until)
                .fold(last, LogId::min)
        };
        Some(Progress { vote, last: last.map(counted) })
    }

    fn can_do_without(&self, silent: &[NodeId]) -> bool {
        // An old disk and the silent members must be no majority, or they could have decided what nobody else knows.
        self.voters.iter().all(|voters| {
            let count = silent.iter().filter(|name| voters.contains(*name)).count();
            if self.is_disk_old { 2 * (count + 1) <= voters.len() } else { 2 * count < voters.len() }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_leader_has_counted_covers_only_its_own_terms_so_far() {
        let own = LogId { term: 1, leader: 1, index: 5 };
        let witness = NodeId::from("n1");

        for (term, leader, is_ahead) in
            [(2, 7, false), (3, 7, false), (4, 7, true), (2, 6, true), (2, 8, true)]
        {
            let last = Some(LogId { term, leader, index: 9 });
            let mut recovery = Recovery::default();

            recovery.note_counted_until(7, (3, 7), own);
            recovery.note_answer(&witness, Progress { vote: (term, leader), last }, Duration::ZERO);
            assert_eq!(recovery.is_ahead(&witness, Some(own)), is_ahead, "{last:?}");
        }
    }
}
