//! Lets a recovering member catch up with its witnesses' votes and logs when there is no leader.
//!
//! A witness can have a vote or an entry that no other member has, and be unable to win an election. The recovering member can't
//! ignore those, since it may have forgotten them. Waiting for a leader that has them would stop a sound majority. So the member takes
//! them itself, and can then win. Rule 8 of [`safety`](crate::safety) says why that is safe.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
};

use maelstrom::{Error, Result, driver_api::wrapper::REPLICATED};

use super::Member;
use crate::{
    disk_check::{Progress, Recovery},
    format::{LeaderId, LogId, MemberId},
    link::Peer,
    raft::NOBODY,
    timing::{ELECTION_TIMEOUT, LEADER_TIMEOUT},
    wire::{Entries, FETCH_ENTRIES, FetchEntries},
};

#[derive(Default)]
pub(super) struct CatchUp {
    /// The witnesses whose logs this member is copying.
    sources: RefCell<BTreeSet<MemberId>>,
    /// The candidate id in this member's latest vote for a nonexistent member.
    last_nobody: Cell<MemberId>,
}

impl Member {
    /// Adopts the highest vote of the witnesses. A leader with a lower vote then steps down, instead of being
    /// refused for ever.
    pub(super) async fn catch_up_with_votes(&self, own: Progress) {
        let highest = self.disk.recovery.borrow().as_ref().and_then(Recovery::highest_vote);

        if let Some(vote @ (_, candidate)) = highest
            && vote > own.vote
            && self.has_had_no_leader_for(ELECTION_TIMEOUT.end)
        {
            // With a vote for itself, it would be a candidate again.
            let vote = if candidate == self.link.id { self.vote_for_nobody(vote) } else { vote };
            self.raft.adopt_vote(vote).await.ok();
        }
    }

    /// Copies a witness's log up to `last`, unless there is a leader or a copy from that witness is in progress. A failed attempt
    /// is repeated when the witness next answers.
    pub(super) async fn catch_up_with_log(&self, witness: &Peer, last: LogId) -> Result<()> {
        let has_leader = self.raft.silence() < ELECTION_TIMEOUT.end;
        if has_leader || last.term == 0 || !self.catch_up.sources.borrow_mut().insert(witness.id) {
            return Ok(());
        }

        let copied = self.copy_log(witness, last).await;
        self.catch_up.sources.borrow_mut().remove(&witness.id);
        copied
    }

    /// Returns the next entries for a member that is copying this member's log.
    pub(super) fn entries_for(&self, FetchEntries { after, last }: FetchEntries) -> Result<Entries> {
        if self.address().is_some() {
            return Err(Error::abort("there is a leader, which sends the entries"));
        }

        let previous = after.into_iter().filter(|at| *at < Some(last) && self.has_in_log(*at)).max();
        let previous = previous
            .filter(|_| self.has_in_log(Some(last)))
            .ok_or_else(|| Error::abort("this log no longer has those entries"))?;

        let first = previous.map_or(0, |previous| previous.index + 1);
        Ok(Entries { previous, entries: self.replica.entries_for_message(first..last.index + 1)? })
    }

    async fn copy_log(&self, witness: &Peer, last: LogId) -> Result<()> {
        let mut chosen_sender = None;
        let mut copied = None;

        loop {
            let own = self.raft.progress().await?;
            if !self.needs_log_of(witness, own) {
                return Ok(());
            }

            let request = FetchEntries { after: vec![own.last, copied, self.replica.header().applied], last };
            let entries: Entries = self.link.call(witness, FETCH_ENTRIES, &request, 0).await?;

            // One sender for all, so that any later vote ends the copying.
            let sender = match chosen_sender {
                Some(sender) => sender,
                None => *chosen_sender.insert(self.sender_of_copy(witness, last).await?),
            };

            // A leader may have committed entries here since the request, and the witness's log need not have those.
            if entries.previous.map(|at| at.index) < self.replica.header().applied.map(|at| at.index) {
                return Err(Error::abort("this member has applied further entries meanwhile"));
            }
            copied = self.raft.adopt_entries(sender, entries).await?;
        }
    }

    /// Returns the leader that Raft is told has sent the entries copied from a witness, whose log ends at `last`.
    async fn sender_of_copy(&self, witness: &Peer, last: LogId) -> Result<LeaderId> {
        // To Raft, these are late messages from the leader that has made the last entry.
        if self.raft.progress().await?.vote <= last.leader_id() && last.leader != self.link.id {
            return Ok(last.leader_id());
        }

        // A vote for nobody would spoil an election that is under way.
        self.node.sleep(self.clock.stretch(LEADER_TIMEOUT)).await;
        let own = self.raft.progress().await?;

        if self.needs_log_of(witness, own) && self.has_had_no_leader_for(ELECTION_TIMEOUT.end) {
            // After this vote, nothing can be appended between the comparison and the copy, which could remove it.
            let sender = self.vote_for_nobody(own.vote.max(last.leader_id()));
            self.raft.adopt_vote(sender).await?;

            if self.raft.progress().await?.last < Some(last) {
                return Ok(sender);
            }
        }
        Err(Error::abort("this member no longer needs the copy"))
    }

    /// Whether this member has to copy a witness's log. A disk that is known to be old gets its entries back
    /// only from a leader.
    fn needs_log_of(&self, witness: &Peer, own: Progress) -> bool {
        let recovery = self.disk.recovery.borrow();
        recovery
            .as_ref()
            .is_some_and(|recovery| !recovery.is_disk_old && recovery.is_ahead(&witness.name, own.last))
    }

    /// Returns a vote for a nonexistent member that outranks the given vote within the same term. Each call returns a different
    /// vote.
    fn vote_for_nobody(&self, (term, candidate): LeaderId) -> LeaderId {
        self.catch_up.last_nobody.update(|last| last.max(candidate).max(NOBODY) + 1);
        (term, self.catch_up.last_nobody.get())
    }

    /// Whether this member's log has the entry `at`, or begins right after it.
    fn has_in_log(&self, at: Option<LogId>) -> bool {
        let purged = self.node.storage().part(REPLICATED).get("purged");
        let entry = at.and_then(|at| self.replica.entry(at.index).ok()?);

        purged.is_ok_and(|purged| purged == at) || entry.is_some_and(|entry| Some(entry.at) == at)
    }
}
