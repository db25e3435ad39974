//! What members tell each other about their programs. A leader needs that to choose its successor, and to convert the data.

use std::{rc::Rc, time::Duration};

use super::Member;
use crate::{
    format::MemberId,
    link::Peer,
    succession::Succession,
    wire::{Measurement, Program, Report},
};

/// What another member has said last.
#[derive(Clone, Default)]
pub(super) struct Known {
    pub(super) program: Program,
    pub(super) revision: u32,
    pub(super) heard_at: Duration,
    /// With the time at which this member has asked for it.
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

    /// A release that sends no report knows no versions either.
    pub(super) fn note_program(&self, member: MemberId, report: Option<&Report>) {
        let mut programs = self.programs.borrow_mut();
        let known = programs.entry(member).or_default();

        known.program = report.and_then(|report| report.program.clone()).unwrap_or_default();
        known.revision = report.map_or(0, |report| report.revision);
        known.heard_at = self.node.now();

        if known.program.is_unfit && self.raft.leader().is_some_and(|(leader, _)| leader == member) {
            self.repeat_failed_trial();
        }
    }

    /// Does not wait for the answer, which shows in [`known`](Self::known).
    pub(super) fn ask_for_program(self: &Rc<Self>, peer: Peer) {
        self.spawn(async move |member| {
            if let Ok(response) = member.link.exchange_reports(&peer, member.own_report()).await {
                member.note_program(peer.id, response.report.as_ref());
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
