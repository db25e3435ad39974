//! The verdicts on histories, and the evidence that a search needs besides them to be valid.
//!
//! The rule for verdicts in `maelstrom-check` is applied to each trace, and to all traces together.

use std::rc::Rc;

use super::unanswered::UnansweredCalls;
use crate::{
    harness::{checker::Verdict, properties::EarlyEnds, record::Diagnostic},
    model_check::{
        Oracle, Setup, TraceRecording, doubt,
        histories::{Evidence, Histories, Judgement},
        ids::{HistoryId, MessageId},
        messages::Messages,
        trace::Trace,
        violation::Defect,
    },
};

/// The findings of a search that belong to no single state. They are kept when the client scripts are replaced.
#[derive(Default)]
pub(in crate::model_check) struct Verdicts {
    pub(crate) evidence: Evidence,
    /// Why the first trace that lacked evidence is not valid.
    pub(crate) missing_evidence: Option<Rc<str>>,
    /// The defect that has ended the last warm-up early.
    pub(super) warm_up_defect: Option<Defect>,
    pub(crate) unanswered: UnansweredCalls,
    /// The states and the recoveries in which an assumption did not hold.
    pub(crate) early_ends: EarlyEnds,
    /// Whether any recovery has got to the checks at its end.
    pub(crate) has_judged_end: bool,
}

impl Verdicts {
    /// Returns a diagnostic about the evidence that a trace has lacked, if any trace has.
    pub(crate) fn doubt_about_evidence(&self, trace: Option<&Trace>) -> Option<Diagnostic> {
        let reason = self.missing_evidence.as_deref()?.to_owned();
        Some(doubt::missing_evidence(reason, trace))
    }

    /// Records whether the scenarios of these histories have drawn random numbers, read the clock, or given up with an error.
    pub(crate) fn add_scripts(&mut self, histories: &Histories) {
        let evidence = &mut self.evidence;
        evidence.has_drawing_scenario |= histories.has_drawing_script();
        evidence.has_timing_scenario |= histories.has_timing_script();
        evidence.scenario_error = evidence.scenario_error.take().or_else(|| histories.any_error());
    }

    /// Notes a liveness property that does not hold after a scenario was cut short.
    pub(super) fn add_unjudged_property(&mut self, name: &str) {
        if self.missing_evidence.is_none() {
            let reason = format!(
                "\"{name}\" was not judged where an error cuts a scenario short: let the scenario retry or ignore the error. \
                 The property does not hold"
            );
            self.missing_evidence = Some(reason.into());
        }
    }

    #[inline]
    pub(super) fn judge_history(
        &mut self,
        history: HistoryId,
        histories: &Histories,
        setup: &Rc<Setup>,
        messages: &Messages,
    ) -> Verdict {
        match setup.oracle {
            Oracle::Calls { .. } if histories.is_linearizable(history) => Verdict::Valid,
            Oracle::Calls { .. } => Verdict::Invalid,
            Oracle::WholeRun => Verdict::Unknown,
            Oracle::EveryHistory => self.workload_verdict(histories.events(history), setup, messages),
        }
    }

    fn workload_verdict(&mut self, events: &[MessageId], setup: &Rc<Setup>, messages: &Messages) -> Verdict {
        let Judgement { verdict, missing_evidence } = if let Some(known) = self.evidence.get(events) {
            known.clone()
        } else {
            let run = TraceRecording::from_events(setup, messages, events).into_checked_run(setup);
            self.evidence.insert(setup, events, &run)
        };

        if verdict != Verdict::Invalid && self.missing_evidence.is_none() {
            self.missing_evidence = missing_evidence;
        }
        verdict
    }
}
