//! What a member has learned from the other voters, its *witnesses*, since it began to doubt its disk. This file does no input or output.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::NodeId;

use crate::format::{LeaderId, LogId, Members, Vote};

/// How far a member has come.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    pub(crate) vote: LeaderId,
    pub(crate) last: Option<LogId>,
}

/// Members go by their names here. If a witness has lost its disk, its successor is all there is to ask.
#[derive(Default)]
pub(crate) struct Recovery {
    /// The voters in the most advanced log that it has heard of. An old disk has old members too.
    voters: Vec<BTreeSet<NodeId>>,
    /// The end of that log.
    voters_at: Option<LogId>,
    answers: BTreeMap<NodeId, Answer>,
    /// The witnesses whose answers it needs. `None` before the first review.
    needed: Option<BTreeSet<NodeId>>,
    /// When a majority has first answered. Before that, nothing could be decided anyway.
    waiting_since: Option<Duration>,
    pub(crate) is_disk_old: bool,
    /// The needed witnesses that do not answer.
    pub(crate) awaited: Vec<NodeId>,
    /// When it will do without them, if it can.
    pub(crate) deadline: Option<Duration>,
    /// The silent witnesses that it does without.
    pub(crate) excused: Vec<NodeId>,
}

struct Answer {
    /// The least that the witness has said, so that a busy cluster is no moving target.
    progress: Progress,
    last_time: Duration,
}

/// The circumstances of a review.
pub(crate) struct Review<'r> {
    pub(crate) own_name: &'r NodeId,
    /// The other nodes that it knows. A sole voter asks these, because its cluster may have grown.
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
}

impl Recovery {
    /// Notes the members at the end of some member's log.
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

    /// Takes back all excuses, which relied on a disk that was probably sound.
    pub(crate) fn note_old_disk(&mut self) {
        self.is_disk_old = true;
        self.needed = None;
    }

    /// Decides which witnesses it needs now.
    pub(crate) fn review(&mut self, Review { own_name, contacts, now, answer_time, wait }: Review<'_>) {
        let others: BTreeSet<NodeId> =
            self.voters.iter().flatten().filter(|name| *name != own_name).cloned().collect();
        let mut witnesses = if others.is_empty() { contacts } else { others };

        let last_time = |name: &NodeId| self.answers.get(name).map(|answer| answer.last_time);
        let is_silent = |name: &NodeId| last_time(name).is_none_or(|time| time + answer_time < now);
        let silent: Vec<NodeId> = witnesses.iter().filter(|name| is_silent(name)).cloned().collect();

        self.deadline = None;
        if self.can_do_without(&silent) {
            let since = *self.waiting_since.get_or_insert(now);
            self.deadline = Some(silent.iter().filter_map(last_time).fold(since, Duration::max) + wait);
        }

        let is_over = self.deadline.is_some_and(|deadline| deadline <= now);
        (self.awaited, self.excused) = if is_over { (Vec::new(), silent) } else { (silent, Vec::new()) };

        witnesses.retain(|name| !self.excused.contains(name));
        self.needed = Some(witnesses);
    }

    /// Whether each needed witness has given an answer that passes.
    pub(crate) fn allows(&self, passes: impl Fn(Progress) -> bool) -> bool {
        let has_passed = |name| self.answers.get(name).is_some_and(|answer| passes(answer.progress));
        self.needed.as_ref().is_some_and(|needed| needed.iter().all(has_passed))
    }

    /// Whether there are only two voters, so that no leader can be elected without this member.
    pub(crate) fn is_in_pair(&self) -> bool {
        self.voters.iter().any(|voters| voters.len() == 2)
    }

    fn can_do_without(&self, silent: &[NodeId]) -> bool {
        // An old disk and the silent members must be no majority, or they could have decided what nobody else knows.
        self.voters.iter().all(|voters| {
            let count = silent.iter().filter(|name| voters.contains(*name)).count();
            if self.is_disk_old { 2 * (count + 1) <= voters.len() } else { 2 * count < voters.len() }
        })
    }
}
