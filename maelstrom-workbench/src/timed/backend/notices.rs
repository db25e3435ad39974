//! Collects the notices that the nodes of a run report about their durable timers and their stored data.

use maelstrom::driver_api::{Ending, notice::Notice};

use super::SimulatedBackend;
use crate::{
    base::layout::role_of,
    harness::{
        nemesis::TimeJump,
        record::{Diagnostic, DiagnosticKind},
    },
};

const PACED_TIMERS: &str = "timers that make up for each period of a jump of time were slowed down, and may still be behind at the end; \
                            a longer `.recovery_time(…)` lets more of them run. If a timer is due again at once, check that \
                            it passes a Unix time to `at`, and a delay to `after`";

impl SimulatedBackend<'_> {
    /// Handles the notices about timers and stored data in a node's output. This may add failures to the output.
    #[cold]
    pub(super) fn take_notices(&mut self, node: usize) {
        // The members of a replicated service share their data.
        let owners = self.data_owners.entry(role_of(&self.names[node])).or_default();
        for warning in owners.check(self.nodes[node].version, &mut self.output) {
            self.cluster.recording.warn(DiagnosticKind::Gap, warning);
        }

        for notice in Notice::in_output(&mut self.output).drain(..) {
            match notice {
                Notice::Timer(event, change) => self.timers.observe(node, event, change),
                Notice::TimersEnded => self.timers.forget(node),
                Notice::PacedTimers => {
                    self.cluster.recording.warn(DiagnosticKind::Gap, PACED_TIMERS.to_owned());
                }
                Notice::BrokenByLoaded(invariant) => {
                    self.cluster
                        .recording
                        .warn(DiagnosticKind::Gap, Diagnostic::broken_by_loaded(&invariant));
                }
                Notice::NewerData => self.cluster.recording.report([Diagnostic::one_way_change()]),
                Notice::Data(..) | Notice::UndelayedTest | Notice::TimedOut(_) => {}
            }
        }
    }

    /// Tells the engines of a derived test that the run has ended without a problem, so that they report their open requests when
    /// dropped.
    pub(super) fn announce_ending(&self) {
        if let Some(evidence) = self.evidence.as_ref().filter(|_| !self.cluster.recording.has_problems()) {
            let has_year = self.cluster.config.final_jumps() == TimeJump::FINAL_YEAR;
            evidence.ending.set(Some(if has_year { Ending::AfterYear } else { Ending::AfterRecovery }));
        }
    }

    /// Reports a failing timer at the end of a whole run, unless the run has an earlier problem that may be the cause.
    pub(super) fn report_failing_timer(&mut self) {
        if !self.cluster.recording.has_problems() {
            self.cluster.recording.report(self.timers.problem(&self.names));
        }
    }
}
