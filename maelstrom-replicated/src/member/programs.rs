//! Exchanges information about the members' programs. A leader needs it to choose its successor, and to
//! decide when to migrate the data.

use std::{rc::Rc, time::Duration};

use maelstrom::{NodeId, Result};
use maelstrom_admin::TooOld;

use super::Member;
use crate::{
    format::MemberId,
    link::Peer,
    succession::Succession,
    wire::{MIN_REVISION, Measurement, Program, Report},
};

/// The latest report of another member about its program.
#[derive(Clone, Default)]
pub(super) struct Known {
    pub(super) program: Program,
    pub(super) heard_at: Duration,
    /// The member's measurement, with the time at which this member asked for it.
    pub(super) measurement: Option<(Duration, Measurement)>,
}

impl Known {
    pub(super) fn measured_since(&self, time: Duration) -> Option<Measurement> {
        self.measurement.filter(|(asked, _)| *asked >= time).map(|(_, measurement)| measurement)
    }
}

impl Member {
    pub(super) fn program(&self) -> Program {
        Program {
            versions: self.service.versions.clone(),
            is_unfit: self.is_unfit(),
            is_stopping: self.is_stopping.get(),
            is_blocked: self.disk.is_blocked(),
        }
    }

    pub(super) fn own_report(&self) -> Report {
        Report { program: Some(self.program()), ..self.disk.report() }
    }

    pub(super) fn succession(&self) -> Succession<'_> {
        let own = &self.service.versions;
        let data = own.keys().map(|part| (part.clone(), self.replica.data_version(part))).collect();

        Succession { own, data }
    }

    pub(super) fn known(&self, member: MemberId) -> Option<Known> {
        self.programs.borrow().get(&member).cloned()
    }

    /// Returns the report that a member must send, or an error if that member's protocol revision is too old.
    pub(super) fn require_report<'r>(
        &self,
        sender: &NodeId,
        report: Option<&'r Report>,
    ) -> Result<&'r Report> {
        report.filter(|report| report.revision >= MIN_REVISION).ok_or_else(|| {
            let too_old = TooOld::new(format_args!("its protocol has a revision below {MIN_REVISION}"));

            self.warn_about(sender, &format!("it {too_old}"));
            too_old.of(sender)
        })
    }

    pub(super) fn note_program(&self, member: MemberId, report: &Report) {
        let mut programs = self.programs.borrow_mut();
        let known = programs.entry(member).or_default();

        known.program = report.program.clone().unwrap_or_default();
        known.heard_at = self.node.now();

        if known.program.is_unfit && self.raft.leader().is_some_and(|(leader, _)| leader == member) {
            self.repeat_failed_trial();
        }
    }

    /// Asks a member about its program. Does not wait for the answer, which appears in
    /// [`known`](Self::known).
    pub(super) fn ask_for_program(self: &Rc<Self>, peer: Peer) {
        self.spawn(async move |member| {
            if let Ok(response) = member.link.exchange_reports(&peer, member.own_report()).await
                && let Ok(report) = member.require_report(&peer.name, response.report.as_ref())
            {
                member.note_program(peer.id, report);
                member.note_ability(peer.id, &response);
            }
        });
    }

    /// Tells the other voters not to wait for this member.
    pub(super) fn announce_stop(&self) {
        self.is_stopping.set(true);

        for peer in self.other_voters() {
            self.link.send_report(&peer, self.own_report());
        }
    }
}
