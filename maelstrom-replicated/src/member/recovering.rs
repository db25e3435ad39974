//! Asks other members for their vote and the end of their log: all of them during a
//! [recovery](crate::disk_check), and afterwards the leader, whose [history](crate::history) has to be this
//! member's. These are rules 8 and 9 of [`safety`](crate::safety).
//!
//! # The phases of a recovery
//! The *witnesses* are the other voters. Each promise that this disk may have forgotten is known to one of them.
//!
//! 1. The member asks its witnesses, until each has answered or is skipped. Meanwhile it neither votes nor
//!    follows.
//! 2. It follows a leader, or votes for a candidate, that is as far as the answers demand. Without either, it
//!    [catches up](super::catching_up) from the witnesses.
//! 3. Once it is that far itself, it trusts its disk. A proof that the disk is old begins another recovery.
//!
//! [`Recovery`] has the state, and decides. `Member::recover` only repeats the same steps in all phases: it reads how far the member is,
//! ends the recovery if it can, and otherwise catches up and asks again. Each question has its own task, so a silent witness holds up no other.
//!
//! # What an answer means
//! `Member::hear_witness` takes the first of these that applies:
//!
//! 1. **A leader that it would follow has another history.** This member has diverged, and stops before that leader changes its copy.
//! 2. **It was not recovering when it asked.** It only learns the sender's marks and program. A mark can begin a recovery.
//! 3. **Another witness has another history.** Its vote counts, but not its log, which no leader of this history could ever have.
//! 4. **Otherwise** its vote and its log count. If they show a vote or an entry of this member that the disk lacks, the disk is old.

use std::{rc::Rc, time::Duration};

use maelstrom::{NodeId, Result, driver_api::wrapper, future::select};

use super::Member;
use crate::{
    disk_check::{Progress, Recovery, Review},
    format::{LogId, Members},
    link::{Peer, is_timeout},
    timing::{POLL_INTERVAL, REVIEW_INTERVAL, ROUTINE_INTERVAL, RPC_TIMEOUT, STARTUP_WAIT},
    wire::{Append, Report, VoteResponse},
};

impl Member {
    /// Runs the disk check: recovers whenever this member can't trust its disk, and in between compares its history with the
    /// leader's. Returns only if Raft has stopped.
    pub(super) async fn check_disk(self: &Rc<Self>) {
        self.disk.check_own_mark();

        while self.recover().await.is_ok() {
            self.node.sleep(self.clock.stretch(ROUTINE_INTERVAL)).await;

            if let Some((leader, _)) = self.raft.leader().filter(|(leader, _)| *leader != self.link.id)
                && let Some(name) = self.raft.members().names.get(&leader)
            {
                self.question(name.into());
            }
        }
    }

    /// Returns the latest membership in this member's log, or the founders while the log is empty.
    pub(super) fn members_or_founders(&self) -> Members {
        let members = self.raft.members();
        self.link.cluster().filter(|_| members.names.is_empty()).map_or(members, Members::founders_of)
    }

    /// Fails if an append, from a leader that this member would follow, contradicts an entry that this member has applied.
    /// openraft does not check applied entries.
    ///
    /// For example, this member has applied entry 7 of term 2, and the leader sends an entry 7 of term 3. If entry 7 has left the log,
    /// the leader's entry is still wrong if its term is later than the term of the last applied entry.
    pub(super) fn compare_log(&self, append: &Append) -> Result<()> {
        let Some(applied) = self.replica.header().applied else { return Ok(()) };
        let differs = |at: &LogId| {
            // A later entry may still be replaced, and one leader never contradicts itself.
            if at.index > applied.index || at.leader_id() == applied.leader_id() {
                return false;
            }

            match self.replica.entry(at.index) {
                Ok(Some(own)) => own.at != *at,
                _ => *at > applied,
            }
        };

        let mut log_ids = append.previous.iter().chain(append.entries.iter().map(|entry| &entry.at));
        if !self.is_outvoted(append.vote) && log_ids.any(differs) {
            self.replica.mark_diverged()?;
        }
        self.replica.refuse_if_diverged()
    }

    /// Returns how long a member has to be silent before the others decide without it.
    pub(super) fn startup_wait(&self) -> Duration {
        // No disk of a test goes back in time, and a long wait would leave a test with kills little to check.
        match wrapper::deployment(&self.node) {
            Some(deployment) => deployment.startup_wait.unwrap_or(STARTUP_WAIT),
            None => self.clock.stretch(RPC_TIMEOUT),
        }
    }

    /// Returns once this member trusts its disk. Fails if Raft has stopped.
    async fn recover(self: &Rc<Self>) -> Result<()> {
        let mut last_question = None;

        while self.link.cluster().is_none() {
            self.node.sleep(POLL_INTERVAL).await;
        }

        loop {
            let own = self.raft.progress().await?;
            if !self.disk.is_recovering() {
                return Ok(());
            }

            self.review(|recovery| recovery.note_members(&self.members_or_founders(), own.last));
            let finished = self.disk.finish(own);
            self.raft.allow_elections(self.disk.may_campaign(own.last));

            if let Some(recovery) = finished {
                self.log_end_of(&recovery);

                // Nobody has succeeded this former leader, so its followers need not wait for a timeout.
                let (_, candidate) = own.vote;
                return if candidate == self.link.id { self.raft.campaign().await } else { Ok(()) };
            }

            self.catch_up_with_votes(own).await;

            if !self.clock.is_recent(last_question, REVIEW_INTERVAL) {
                last_question = Some(self.node.now());
                self.known_names().into_iter().for_each(|name| self.question(name));
            }
            select(self.witness_answered.wait(), self.node.sleep(POLL_INTERVAL)).await;
        }
    }

    /// Updates the recovery, if there is one, and lets it decide again which witnesses it needs.
    fn review(&self, note: impl FnOnce(&mut Recovery)) {
        if let Some(recovery) = &mut *self.disk.recovery.borrow_mut() {
            note(recovery);
            recovery.review(Review {
                own_name: self.node.id(),
                own_last: self.replica.highest_log_id(),
                contacts: self.known_names(),
                now: self.node.now(),
                answer_time: self.clock.stretch(2 * RPC_TIMEOUT),
                wait: self.startup_wait(),
            });
        }
    }

    fn question(self: &Rc<Self>, name: NodeId) {
        // A failed question is repeated anyway.
        self.spawn(async move |member| _ = member.hear_witness(name).await);
    }

    async fn hear_witness(&self, name: NodeId) -> Result<()> {
        let was_recovering = self.disk.is_recovering();
        let (witness, VoteResponse { vote, last, report, .. }) = self.ask_by_name(name).await?;
        let report = self.require_report(&witness.name, report.as_ref())?;

        let is_leader = vote.is_won && vote.leader == witness.id && !self.is_outvoted(vote);
        let has_other_history = self.disk.contradicts(&report.history);
        if is_leader && has_other_history {
            return self.replica.mark_diverged();
        }

        self.disk.learn(Some(report));
        self.note_program(witness.id, report);
        if !was_recovering {
            return Ok(());
        }

        // A majority decides between the two histories.
        if has_other_history {
            self.note_answer(&witness, Progress::new(vote, None), None);
            return Ok(());
        }

        let progress = Progress::new(vote, last);
        if progress.proves_old(self.link.id, self.raft.progress().await?) {
            self.disk.note_old_disk(format_args!(
                "a vote or an entry that {} has got from this member",
                witness.name
            ));
        }
        self.note_answer(&witness, progress, Some(report));

        match last {
            Some(last) => self.catch_up_with_log(&witness, last).await,
            None => Ok(()),
        }
    }

    fn note_answer(&self, witness: &Peer, progress: Progress, report: Option<&Report>) {
        let members = report.and_then(|report| report.members.as_ref());
        for name in members.iter().flat_map(|members| members.names.values()) {
            self.contacts.borrow_mut().add(&name.into());
        }

        self.review(|recovery| {
            if let Some(members) = members {
                recovery.note_members(members, progress.last);
            }
            if let Some(last) = report.and_then(|report| report.counted_until) {
                recovery.note_counted_until(witness.id, progress.vote, last);
            }
            recovery.note_answer(&witness.name, progress, self.node.now());
        });
        self.witness_answered.raise();
    }

    /// Exchanges reports with the node of this name, even if its disk was replaced and it has a new member id.
    async fn ask_by_name(&self, name: NodeId) -> Result<(Peer, VoteResponse)> {
        let ask = async |id| {
            let peer = Peer { id, name: name.clone() };
            let answer = self.link.exchange_reports(&peer, self.own_report()).await?;
            Ok((peer, answer))
        };

        if let Some(id) = self.members_or_founders().id_of(&name) {
            let answer = ask(id).await;
            if answer.is_ok() || is_timeout(&answer) {
                return answer;
            }
        }
        // The name is new, or its node has refused the id, as it does with another disk.
        ask(self.greet(&name).await?.id).await
    }

    fn log_end_of(&self, recovery: &Recovery) {
        for name in &recovery.skipped_witnesses {
            self.node.log(format_args!(
                "{name} does not answer, so this member goes on without its confirmation that this disk is \
                 up to date"
            ));
        }
        if recovery.is_disk_old {
            self.node.log("the old disk has caught up");
        }
    }
}
