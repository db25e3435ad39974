//! Decides when a leader may migrate the service's data to its program's `version` during a rolling upgrade.
//!
//! Older programs can't serve migrated data, so after the migration a rollback is no longer possible. The
//! leader waits until a majority has its version, and each other voter has that version too, has said that it
//! stops, or has been unable to lead for the startup wait. Any other older voter [gets the
//! leadership](crate::succession) meanwhile.
//!
//! A voter counts as *unable to lead* from the moment it is asked until an answer shows otherwise. Messages
//! that it sends on its own prove nothing, since it may be unable to receive. Each upgraded member counts
//! that time from its own start, so that a new leader does not begin the wait again.
//!
//! The leader then [migrates](super::migrating) the data.

use std::{rc::Rc, time::Duration};

use maelstrom::Result;

use super::{Member, programs::Known};
use crate::{
    format::MemberId,
    link::Peer,
    peers::majority_passes,
    succession::Reason,
    timing::{MIN_SILENCE, POLL_INTERVAL, REVIEW_INTERVAL, ROUTINE_INTERVAL},
    wire::VoteResponse,
};

#[derive(Clone, Copy, PartialEq)]
enum VoterStatus {
    Upgraded,
    Stopped,
    Silent,
    UnableToLead,
    /// The voter may still take over as the leader with an older program, so the migration waits for it.
    Awaited,
}

impl Member {
    /// Counts for how long each voter has been unable to lead, until the data is migrated.
    pub(super) async fn watch_voters(self: &Rc<Self>) {
        while self.would_convert() {
            for peer in self.other_voters() {
                self.unable_for.borrow_mut().entry(peer.id).or_default();
                self.ask_for_program(peer);
            }

            // Only the planned time counts, so that a stall of this member is not mistaken for the silence of
            // another.
            let interval = self.clock.stretch(REVIEW_INTERVAL).min(ROUTINE_INTERVAL);
            self.node.sleep(interval).await;

            if self.link.peers.borrow().is_majority(|answers| self.clock.is_recent(answers.any, MIN_SILENCE))
            {
                self.unable_for.borrow_mut().values_mut().for_each(|time| *time += interval);
            } else {
                self.unable_for.borrow_mut().clear();
            }
        }
    }

    /// Resets the time for which a voter has been unable to lead, for each voter that this answer shows to be able to lead.
    pub(super) fn note_ability(&self, voter: MemberId, answer: &VoteResponse) {
        let program = self.known(voter).unwrap_or_default().program;
        let succession = self.succession();

        if !succession.is_older(&program)
            || succession.allows(Reason::NewerProgram, &program) && !program.is_blocked
        {
            self.unable_for.borrow_mut().remove(&voter);
        }

        // This member may be the only one that does not reach the leader. A vote alone shows nothing, since it outlasts its leader.
        let misses_leader = answer.report.as_ref().is_some_and(|report| report.misses_leader);
        if answer.vote.is_won && !misses_leader && !self.is_outvoted(answer.vote) {
            self.unable_for.borrow_mut().remove(&answer.vote.leader);
        }
    }

    /// Returns once this leader's instance needs no migration, or is allowed to run it.
    pub(super) async fn await_conversion(self: &Rc<Self>) {
        let mut confirmed_since = None;

        // The versions of the data never fall, so a replica that lags can't hide a migration.
        while self.would_convert() {
            let asked = self.node.now();
            if self.ask_voters().await.is_err() {
                confirmed_since = None;
                self.node.sleep(POLL_INTERVAL).await;
                continue;
            }

            let began = *confirmed_since.get_or_insert(asked);
            let status = |peer: Peer| (self.voter_status(peer.id, began), peer);
            let voters: Vec<_> = self.other_voters().into_iter().map(status).collect();
            if self.would_convert() && self.may_convert(&voters) {
                return self.log_conversion(&voters);
            }
        }
    }

    /// Whether the data has been migrated for a newer program than this member's.
    pub(super) fn is_outdated(&self) -> bool {
        self.service.versions.iter().any(|(part, version)| *version < self.replica.data_version(part))
    }

    pub(super) fn would_convert(&self) -> bool {
        self.service.is_newer_than(|part| self.replica.data_version(part))
    }

    pub(super) fn silence_timeout(&self) -> Duration {
        self.startup_wait().max(self.clock.stretch(MIN_SILENCE))
    }

    /// Asks the other voters which programs they run, and then brings the replica up to date. Fails unless a majority still
    /// confirms this leader.
    async fn ask_voters(self: &Rc<Self>) -> Result<()> {
        self.other_voters().into_iter().for_each(|peer| self.ask_for_program(peer));
        self.node.sleep(self.clock.stretch(POLL_INTERVAL)).await;

        self.raft.confirm_leadership().await?;
        self.replica.store()
    }

    /// Returns the status of a voter, as it affects the migration. This leader has kept its majority since
    /// `began`.
    fn voter_status(&self, voter: MemberId, began: Duration) -> VoterStatus {
        let known = self.known(voter);
        if known.as_ref().is_some_and(|known| known.program.is_stopping) {
            return VoterStatus::Stopped;
        }

        let is_fresh = |known: &Known| {
            known.heard_at >= began && self.clock.is_recent(Some(known.heard_at), MIN_SILENCE)
        };
        let answer = known.filter(is_fresh);

        if let Some(answer) = &answer {
            if !self.succession().is_older(&answer.program) {
                return VoterStatus::Upgraded;
            }
            // That voter has itself waited for as long as a silence has to last.
            if answer.measured_since(began).is_some_and(|measured| measured.commit_time.is_none()) {
                return VoterStatus::UnableToLead;
            }
        }

        let unable_for = self.unable_for.borrow().get(&voter).copied().unwrap_or_default();
        match answer {
            _ if unable_for < self.silence_timeout() => VoterStatus::Awaited,
            Some(_) => VoterStatus::UnableToLead,
            None => VoterStatus::Silent,
        }
    }

    fn may_convert(&self, others: &[(VoterStatus, Peer)]) -> bool {
        let is_upgraded = |id: &MemberId| {
            *id == self.link.id
                || others.iter().any(|(status, peer)| peer.id == *id && *status == VoterStatus::Upgraded)
        };

        others.iter().all(|(status, _)| *status != VoterStatus::Awaited)
            && self.raft.members().voters.iter().all(|voters| majority_passes(voters, is_upgraded))
    }

    fn log_conversion(&self, others: &[(VoterStatus, Peer)]) {
        let is_new_service = self.replica.header().begun.is_none() && !self.replica.header().is_loaded;
        if is_new_service {
            return;
        }

        let describe = |(status, Peer { name, .. }): &(VoterStatus, Peer)| match status {
            VoterStatus::Stopped => Some(format!("{name} has stopped")),
            VoterStatus::Silent => Some(format!("{name} has been silent for {:?}", self.silence_timeout())),
            VoterStatus::UnableToLead => {
                Some(format!("{name} can't start the service, or reaches too few members"))
            }
            VoterStatus::Upgraded | VoterStatus::Awaited => None,
        };
        let absent: Vec<String> = others.iter().filter_map(describe).collect();
        let cause = if absent.is_empty() { "all members are upgraded" } else { &absent.join("; ") };

        self.node.log(format_args!(
            "converting the data for this program, which ends the rollback if it succeeds: {cause}"
        ));
    }
}
