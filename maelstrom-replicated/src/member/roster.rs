//! Membership changes: the leader adds and removes members, one change at a time.
//!
//! A node that asks becomes a learner, and a voter once it has caught up. It then replaces a voter of the same name, whose disk is gone.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{NodeId, driver_api::wrapper};

use super::Member;
use crate::{
    format::{Cluster, MemberId, Members},
    link::Peer,
    raft::Change,
    timing::{ABSENCE_TIMEOUT, CATCH_UP_TIME, LEARNER_TIMEOUT, POLL_INTERVAL, REVIEW_INTERVAL},
};

/// The number of voters below which absent voters are not removed. The number of founders is such a minimum
/// too.
const MIN_VOTERS: usize = 3;

/// The state that a leader keeps between its reviews of the membership.
#[derive(Default)]
struct Watch {
    /// The time at which this leader first saw each member in the membership.
    listed_since: BTreeMap<MemberId, Duration>,
    /// The log index that each member must reach to count as caught up: the leader's applied index when that member first had
    /// part of the log. The goal is fixed, because under load a distant member would never reach a moving one.
    goals: BTreeMap<MemberId, u64>,
}

impl Member {
    pub(super) async fn manage_roster(&self) {
        let mut watch = Watch::default();

        loop {
            self.node.sleep(REVIEW_INTERVAL).await;

            let members = self.raft.members();
            let since = |id: &MemberId| (*id, watch.listed_since.get(id).copied().unwrap_or(self.node.now()));
            watch.listed_since = members.names.keys().map(since).collect();

            let goal = |id: &MemberId| (*id, watch.goals.get(id).copied().unwrap_or(self.applied_index()));
            watch.goals =
                members.names.keys().filter(|id| self.raft.matched(**id).is_some()).map(goal).collect();

            // With an instance, it has applied all that earlier leaders have decided.
            let is_current = self.instance.borrow().is_some();
            if is_current
                && let Some(change) = self.next_change(&members, &watch)
                && self.is_confirmed(&change).await
                && let Err(error) = self.raft.change(change).await
            {
                self.node.log(format_args!("a change of the members has failed: {}", error.text()));
            }
        }
    }

    /// Whether a majority of these voters confirms that they still have their logs. Only requests sent after this call began
    /// count, because an earlier answer may have come from a disk that is gone.
    pub(super) async fn is_intact(&self, voters: &BTreeSet<MemberId>) -> bool {
        let asked = Some(self.node.now());

        while self.clock.is_recent(asked, CATCH_UP_TIME) {
            if self.link.peers.borrow().is_majority_of(voters, |answers| answers.intact_request > asked) {
                return true;
            }
            self.node.sleep(POLL_INTERVAL).await;
        }
        false
    }

    /// Whether the node with this name may be a member. Until an operator has chosen the members, any node may.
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
        let is_possible = |change: &Change| !matches!(change, Change::SetVoters(voters) if !self.link.hears_majority_of(voters));

        // A new learner comes first, because a change that is never confirmed may wait for just that disk.
        self.next_applicant(members).map(Change::AddLearner).or_else(|| changes.find(is_possible))
    }

    fn change_of(&self, id: MemberId, name: &str, members: &Members, watch: &Watch) -> Option<Change> {
        let last_sign = self.link.answers(id).any.max(watch.listed_since.get(&id).copied());
        let is_silent_for = |time| id != self.link.id && !self.clock.is_recent(last_sign, time);
        let is_excluded = !self.is_wanted(name);

        let voters = members.voters.last()?;
        if voters.contains(&id) {
            // If it returns, it joins again.
            let has_left = is_silent_for(ABSENCE_TIMEOUT) && self.can_spare_one_of(voters);
            return (is_excluded || has_left).then(|| Change::SetVoters(members.voters_without(name)));
        }

        let has_successor = members.names.iter().any(|(other, its_name)| {
            its_name == name && (*other == self.link.id || self.link.is_answering(*other))
        });
        if is_excluded || is_silent_for(if has_successor { ABSENCE_TIMEOUT } else { LEARNER_TIMEOUT }) {
            return Some(Change::RemoveLearner(id));
        }

        let has_caught_up = self.link.is_answering(id) && self.raft.matched(id)? >= *watch.goals.get(&id)?;
        has_caught_up.then(|| Change::SetVoters(&members.voters_without(name) | &[id].into()))
    }

    /// Whether an absent voter may be removed, which it never is in a real deployment. A node in a test
    /// leaves without notice. A real one may only be restarting, and its disk may be needed next.
    fn can_spare_one_of(&self, voters: &BTreeSet<MemberId>) -> bool {
        let founders = self.link.cluster().map_or(0, |cluster| cluster.founders.len());

        wrapper::deployment(&self.node).is_none()
            && self.replica.header().chosen.is_none()
            && voters.len() > founders.max(MIN_VOTERS)
    }

    async fn is_confirmed(&self, change: &Change) -> bool {
        match change {
            Change::SetVoters(voters) => self.is_intact(voters).await,
            Change::AddLearner(_) | Change::RemoveLearner(_) => true,
        }
    }

    fn next_applicant(&self, members: &Members) -> Option<Peer> {
        let applicants = &mut self.contacts.borrow_mut().applicants;

        applicants.retain(|name: &NodeId, id| !members.names.contains_key(id) && self.is_wanted(name));
        applicants.pop_first().map(|(name, id)| Peer { id, name })
    }
}
