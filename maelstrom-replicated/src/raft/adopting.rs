//! Lets a member adopt a vote or log entries without a candidate or a leader. openraft has no API for that,
//! so it is given synthetic messages, whose replies are discarded.

use maelstrom::{Error, Result};

use super::Consensus;
use crate::{
    format::{Cluster, Content, Entry, LeaderId, LogId, Marks, MemberId, Members, Vote},
    wire::{Append, Appended, Entries, Handover, VoteRequest},
};

/// A candidate id that no member has, and that is higher than all member ids. So within a term, a vote for it
/// outranks the votes for all members.
pub(crate) const NOBODY: MemberId = 1 << 52;

impl Consensus {
    /// Writes the very entry that [`bootstrap`](Self::bootstrap) writes at the first founder, and does not campaign.
    ///
    /// openraft would give each founder's entry another id. The first leader would then empty the other logs before it fills them.
    pub(crate) async fn accept_bootstrap(&self, cluster: &Cluster, first: MemberId) -> Result<()> {
        let at = LogId { term: 0, leader: first, index: 0 };
        let entries = vec![Entry { at, content: Content::Members(Members::founders_of(cluster)) }];

        // An empty disk has a vote for itself in term 0.
        self.adopt_entries((0, NOBODY), Entries { previous: None, entries }).await?;
        self.adopt_vote((0, NOBODY + 1)).await
    }

    /// Raises this member's vote to the given one, so that the member follows no earlier leader. Fails if its vote is already
    /// higher, or if its log grows meanwhile.
    pub(crate) async fn adopt_vote(&self, (term, leader): LeaderId) -> Result<()> {
        let own = self.own_state().await?;
        let vote = Vote { term, leader, is_won: false };

        // Only a handover overrides the lease of a leader.
        let request = VoteRequest { vote, last: own.last, handover: Some(own.vote), report: None };
        if !self.on_vote(request).await?.is_granted {
            return Err(Error::abort("this member has got further meanwhile"));
        }
        Ok(())
    }

    /// Appends entries as if this leader had sent them, and returns the last. The leader must not be this member.
    pub(crate) async fn adopt_entries(
        &self,
        (term, leader): LeaderId,
        Entries { previous, entries }: Entries,
    ) -> Result<Option<LogId>> {
        let vote = Vote { term, leader, is_won: true };
        let append = Append { vote, previous, entries, committed: None, marks: Marks::new() };
        let Appended::Until(last) = self.on_append(append).await? else {
            return Err(Error::abort("this member has another vote or log by now"));
        };

        // This ends the leader's lease, which would delay the next election.
        self.on_handover(Handover { vote, transferee: NOBODY, last }).await?;
        Ok(last)
    }
}
