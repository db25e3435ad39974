//! When a leader may convert the service's data to its program's `version`.
//!
//! Older programs can't serve converted data, so the conversion ends the rollback. The leader waits until a majority has its version,
//! and each other voter has that version too, has said that it stops, or has been silent for the startup wait. An older voter that
//! can't lead counts as silent. Any other older voter [gets the leadership](crate::succession) meanwhile.

use std::{collections::BTreeMap, rc::Rc, time::Duration};

use maelstrom::Result;

use super::{Member, programs::Known};
use crate::{
    format::MemberId,
    link::Peer,
    peers::majority_passes,
    succession::Reason,
    timing::{POLL_INTERVAL, RETRY_DELAY},
};

/// The least silence that counts, however short the startup wait is. An upgraded voter has to have answered within this time too.
const MIN_SILENCE: Duration = Duration::from_secs(2);

/// The questions of a leader that has kept its majority since the first one.
struct Inquiry {
    began: Duration,
    /// When it has last asked. Silence counts up to here, so that a stall of the leader is not taken for the silence of another member.
    asked: Duration,
    /// When each voter has last shown that it could lead with an older program.
    last_objections: BTreeMap<MemberId, Duration>,
}

#[derive(Clone, Copy, PartialEq)]
enum Standing {
    Upgraded,
    Stopped,
    Silent,
    UnableToLead,
    /// It may still lead with an older program.
    Awaited,
}

impl Member {
    /// Returns once this leader's instance would convert nothing, or may do so.
    pub(super) async fn await_conversion(self: &Rc<Self>) {
        let mut inquiry = None;

        // The versions of the data never fall, so a replica that lags can't hide a conversion.
        while self.would_convert() {
            let asked = self.node.now();
            if self.ask_voters().await.is_err() {
                inquiry = None;
                self.node.sleep(RETRY_DELAY).await;
                continue;
            }

            let inquiry =
                inquiry.get_or_insert(Inquiry { began: asked, asked, last_objections: BTreeMap::new() });
            inquiry.asked = asked;

            let standing = |peer: Peer| (self.standing_of(peer.id, inquiry), peer);
            let voters: Vec<_> = self.other_voters().into_iter().map(standing).collect();
            if self.would_convert() && self.may_convert(&voters) {
                return self.log_conversion(&voters);
            }
        }
    }

    /// Whether the data has been converted for a newer program than this member's.
    pub(super) fn is_outdated(&self) -> bool {
        self.service.versions.iter().any(|(part, version)| *version < self.replica.data_version(part))
    }

    pub(super) fn would_convert(&self) -> bool {
        self.service.is_newer_than(|part| self.replica.data_version(part))
    }

    pub(super) fn silence_timeout(&self) -> Duration {
        self.startup_wait().max(self.clock.stretch(MIN_SILENCE))
    }

    /// Fails unless a majority confirms this leader afterwards. The replica is then up to date.
    async fn ask_voters(self: &Rc<Self>) -> Result<()> {
        self.other_voters().into_iter().for_each(|peer| self.ask_for_program(peer));
        self.node.sleep(self.clock.stretch(POLL_INTERVAL)).await;

        self.raft.confirm_leadership().await?;
        self.replica.store()
    }

    fn standing_of(&self, voter: MemberId, inquiry: &mut Inquiry) -> Standing {
        let known = self.known(voter);
        if known.as_ref().is_some_and(|known| known.program.is_stopping) {
            return Standing::Stopped;
        }

        let is_fresh = |known: &Known| {
            known.heard_at >= inquiry.began && self.clock.is_recent(Some(known.heard_at), MIN_SILENCE)
        };
        let answer = known.filter(is_fresh);

        if let Some(answer) = &answer {
            if !self.succession().is_older(&answer.program) {
                return Standing::Upgraded;
            }
            // That voter has itself waited for as long as a silence has to last.
            if answer.measured_since(inquiry.began).is_some_and(|measured| measured.commit_time.is_none()) {
                return Standing::UnableToLead;
            }
            if self.succession().allows(Reason::NewerProgram, &answer.program) && !answer.program.is_blocked {
                inquiry.last_objections.insert(voter, answer.heard_at);
            }
        }

        let since = inquiry.last_objections.get(&voter).copied().unwrap_or(inquiry.began);
        match answer {
            _ if inquiry.asked < since + self.silence_timeout() => Standing::Awaited,
            Some(_) => Standing::UnableToLead,
            None => Standing::Silent,
        }
    }

    fn may_convert(&self, others: &[(Standing, Peer)]) -> bool {
        let is_upgraded = |id: &MemberId| {
            *id == self.link.id
                || others.iter().any(|(standing, peer)| peer.id == *id && *standing == Standing::Upgraded)
        };

        others.iter().all(|(standing, _)| *standing != Standing::Awaited)
            && self.raft.members().voters.iter().all(|voters| majority_passes(voters, is_upgraded))
    }

    fn log_conversion(&self, others: &[(Standing, Peer)]) {
        let is_new_service = self.replica.header().begun.is_none() && !self.replica.header().is_loaded;
        if is_new_service {
            return;
        }

        let describe = |(standing, Peer { name, .. }): &(Standing, Peer)| match standing {
            Standing::Stopped => Some(format!("{name} has stopped")),
            Standing::Silent => Some(format!("{name} has been silent for {:?}", self.silence_timeout())),
            Standing::UnableToLead => {
                Some(format!("{name} can't start the service, or reaches too few members"))
            }
            Standing::Upgraded | Standing::Awaited => None,
        };
        let absent: Vec<String> = others.iter().filter_map(describe).collect();
        let cause = if absent.is_empty() { "all members are upgraded" } else { &absent.join("; ") };

        self.node.log(format_args!(
            "converting the data for this program, which ends the rollback if it succeeds: {cause}"
        ));
    }
}
