//! When a leader may convert the service's data to its program's `version`.
//!
//! Older programs can't serve converted data. So a leader with a newer program hands over for as long as an older member can lead, and
//! converts only once a majority has its version. Until then the upgrade can be rolled back, and any one member can fail.

use std::{cell::RefCell, collections::BTreeMap, rc::Rc, time::Duration};

use maelstrom::{__private::wrapper::Versions, Result};

use super::Member;
use crate::{
    format::{MemberId, Members},
    link::Peer,
    peers::majority_passes,
    timing::{POLL_INTERVAL, RETRY_DELAY},
    wire::{Program, VoteResponse},
};

/// A voter that has not answered for this long counts as stopped. The service waits meanwhile.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(2);

/// The latest answer of each voter, and when it has arrived.
type Programs = RefCell<BTreeMap<MemberId, (Program, Duration)>>;

enum Decision {
    Convert,
    HandOver(MemberId),
    Wait,
}

impl Member {
    /// Returns once this leader's instance would convert nothing, or may do so.
    pub(super) async fn await_conversion(self: &Rc<Self>) {
        let programs = Rc::<Programs>::default();
        let mut first_question = None;

        // The versions of the data never fall, so a replica that lags can't hide a conversion.
        while self.would_convert() {
            if self.catch_up().await.is_err() {
                first_question = None;
                self.node.sleep(RETRY_DELAY).await;
                continue;
            }

            let members = self.raft.members();
            first_question.get_or_insert(self.node.now());
            self.ask_for_programs(&members, &programs);
            self.node.sleep(self.clock.stretch(POLL_INTERVAL)).await;

            match self.decide(&members, &programs, first_question) {
                Decision::Convert => return,
                Decision::HandOver(older) => {
                    let name = &members.names[&older];

                    self.node.log(format_args!(
                        "{name} still runs an older version, so it leads, and the data is not converted yet"
                    ));
                    self.raft.hand_over(older).await.ok();
                }
                Decision::Wait => {}
            }
        }
    }

    pub(super) fn program(&self) -> Program {
        Program { versions: self.service.versions.clone(), is_unfit: self.is_unfit() }
    }

    /// Whether the data has been converted for a newer program than this member's.
    pub(super) fn is_outdated(&self) -> bool {
        self.service.versions.iter().any(|(part, version)| *version < self.replica.data_version(part))
    }

    pub(super) fn would_convert(&self) -> bool {
        self.service.is_newer_than(|part| self.replica.data_version(part))
    }

    async fn catch_up(&self) -> Result<()> {
        self.raft.confirm_leadership().await?;
        self.replica.store()
    }

    fn ask_for_programs(self: &Rc<Self>, members: &Members, programs: &Rc<Programs>) {
        for (id, name) in members.names.iter().filter(|(id, _)| **id != self.link.id) {
            let peer = Peer { id: *id, name: name.into() };
            let programs = Rc::clone(programs);

            self.spawn(async move |member| {
                // A release that sends no report knows no versions either.
                if let Ok(VoteResponse { report, .. }) =
                    member.link.exchange_reports(&peer, member.disk.report()).await
                {
                    let program = report.and_then(|report| report.program).unwrap_or_default();
                    programs.borrow_mut().insert(peer.id, (program, member.node.now()));
                }
            });
        }
    }

    fn decide(&self, members: &Members, programs: &Programs, first_question: Option<Duration>) -> Decision {
        let mut programs = programs.borrow_mut();
        programs.retain(|_, (_, time)| self.clock.is_recent(Some(*time), SILENCE_TIMEOUT));
        programs.insert(self.link.id, (self.program(), self.node.now()));

        let own = &self.service.versions;
        let data: Versions = own.keys().map(|part| (part.clone(), self.replica.data_version(part))).collect();
        let passes = |id: &MemberId, test: &dyn Fn(&Program) -> bool| {
            programs.get(id).is_some_and(|(program, _)| test(program))
        };
        let is_new = |program: &Program| !is_older(&program.versions, own);
        let can_lead = |program: &Program| !program.is_unfit && !is_older(&program.versions, &data);

        let mut voters = members.voters.iter().flatten();
        let older: Vec<_> = voters
            .clone()
            .filter(|id| passes(id, &|program| !is_new(program) && can_lead(program)))
            .collect();
        if !older.is_empty() {
            let is_ready = |id: &&MemberId| {
                self.link.is_answering(**id) && self.raft.matched(**id) >= Some(self.applied_index())
            };
            return older.into_iter().find(is_ready).map_or(Decision::Wait, |id| Decision::HandOver(*id));
        }

        let knows_all = voters.all(|id| programs.contains_key(id))
            || !self.clock.is_recent(first_question, SILENCE_TIMEOUT);
        let has_majority =
            members.voters.iter().all(|voters| majority_passes(voters, |id| passes(id, &is_new)));

        if knows_all && has_majority { Decision::Convert } else { Decision::Wait }
    }
}

/// The first part that differs decides. So no two programs are each older than the other, and hand over in a circle.
fn is_older(one: &Versions, other: &Versions) -> bool {
    let version = |versions: &Versions, part: &str| versions.get(part).copied().unwrap_or(0);
    let first =
        one.keys().chain(other.keys()).filter(|part| version(one, part) != version(other, part)).min();

    first.is_some_and(|part| version(one, part) < version(other, part))
}
