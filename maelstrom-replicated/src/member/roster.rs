//! How the leader adds and removes members, one change at a time.
//!
//! A node that asks becomes a learner, and a voter once it has caught up. It then replaces a voter of the same name, whose disk is gone.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{NodeId, rand::seq::IndexedRandom};

use super::Member;
use crate::{
    format::{Cluster, MemberId, Members},
    link::Peer,
    raft::Change,
    timing::MEMBERSHIP_INTERVAL,
};

/// After this time without an answer, a member that the cluster can spare is removed. If it returns, it joins again.
const ABSENCE_TIMEOUT: Duration = Duration::from_secs(3);
/// Absent voters are removed only down to this number, or to that of the founders.
const MIN_VOTERS: usize = 3;

/// What a leader remembers from round to round.
#[derive(Default)]
struct Watch {
    /// When it has first seen each member in the list.
    listed_since: BTreeMap<MemberId, Duration>,
    /// A learner has caught up if it has what was applied a round ago.
    earlier_index: u64,
}

impl Member {
    pub(super) async fn tend_roster(&self) {
        let mut watch = Watch::default();

        loop {
            watch.earlier_index = self.applied_index();
            self.node.sleep(MEMBERSHIP_INTERVAL).await;

            let members = self.raft.members();
            let since = |id: &MemberId| (*id, watch.listed_since.get(id).copied().unwrap_or(self.node.now()));
            watch.listed_since = members.names.keys().map(since).collect();

            // With an instance, it has applied all that earlier leaders have decided.
            let is_current = self.instance.borrow().is_some();
            if is_current
                && let Some(change) = self.next_change(&members, &watch)
                && let Err(error) = self.raft.change(change).await
            {
                self.node.log(format_args!("a change of the members has failed: {}", error.text()));
            }
        }
    }

    /// Asks a voter with the longest log to take over, if this member leads.
    pub(super) async fn hand_over(&self) {
        let mut transferees: Vec<MemberId> = self.raft.members().voters.pop().into_iter().flatten().collect();
        transferees.retain(|id| *id != self.link.id && self.link.is_answering(*id));

        let longest = transferees.iter().filter_map(|id| self.raft.matched(*id)).max();
        transferees.retain(|id| longest.is_some() && self.raft.matched(*id) == longest);

        // By chance, or two members that can't start the service could pass it back and forth.
        let transferee = transferees.choose(&mut self.node.rng());
        if let Some(transferee) = transferee {
            self.raft.hand_over(*transferee).await.ok();
        }
    }

    /// Whether these voters could commit anything now.
    pub(super) fn has_majority(&self, voters: &BTreeSet<MemberId>) -> bool {
        2 * voters.iter().filter(|id| **id == self.link.id || self.link.is_answering(**id)).count()
            > voters.len()
    }

    /// Whether a node may be a member. Until an operator decides that, any may.
    pub(super) fn is_wanted(&self, name: &str) -> bool {
        match (&self.replica.header().chosen, self.link.cluster()) {
            (Some(chosen), _) => chosen.contains(name),
            (None, Some(Cluster { founders, options: Some(_), .. })) => {
                founders.values().any(|founder| founder == name)
            }
            (None, _) => true,
        }
    }

    fn next_change(&self, members: &Members, watch: &Watch) -> Option<Change> {
        let voters = members.voters.last()?;
        // An earlier leader has left a change half done.
        if members.voters.len() > 1 {
            return Some(Change::SetVoters(voters.clone()));
        }

        let mut changes =
            members.names.iter().filter_map(|(id, name)| self.change_of(*id, name, members, watch));
        let is_safe =
            |change: &Change| !matches!(change, Change::SetVoters(voters) if !self.has_majority(voters));

        changes.find(is_safe).or_else(|| self.next_applicant(members).map(Change::AddLearner))
    }

    fn change_of(&self, id: MemberId, name: &str, members: &Members, watch: &Watch) -> Option<Change> {
        let voters = members.voters.last()?;
        let last_sign = self.link.peers.borrow().answers(id).any.max(watch.listed_since.get(&id).copied())?;
        let is_absent = id != self.link.id && !self.clock.is_recent(Some(last_sign), ABSENCE_TIMEOUT);
        let is_excluded = !self.is_wanted(name);

        if voters.contains(&id) {
            let is_spare = self.replica.header().chosen.is_none()
                && voters.len() > self.link.cluster()?.founders.len().max(MIN_VOTERS);
            return (is_excluded || is_absent && is_spare)
                .then(|| Change::SetVoters(members.voters_without(name)));
        }
        if is_excluded || is_absent {
            return Some(Change::RemoveLearner(id));
        }

        let has_caught_up = self.link.is_answering(id) && self.raft.matched(id)? >= watch.earlier_index;
        has_caught_up.then(|| Change::SetVoters(&members.voters_without(name) | &[id].into()))
    }

    fn next_applicant(&self, members: &Members) -> Option<Peer> {
        let applicants = &mut self.contacts.borrow_mut().applicants;

        applicants.retain(|name: &NodeId, id| !members.names.contains_key(id) && self.is_wanted(name));
        applicants.pop_first().map(|(name, id)| Peer { id, name })
    }
}
