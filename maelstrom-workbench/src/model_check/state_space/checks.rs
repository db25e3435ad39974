//! The safety checks that every state has to pass.

use std::{collections::BTreeMap, mem, rc::Rc};

use maelstrom_check::__private::CompactCollect;

use super::{State, StateSpace};
use crate::{
    harness::{checker::Verdict, unreadable::Weight, unseen_errors::UnseenErrors},
    model_check::{
        Oracle, Recording,
        histories::Judgement,
        ids::HistoryId,
        violation::{Defect, Violation},
    },
};

impl StateSpace {
    /// Checks the history, that no participant has failed, and the invariants.
    pub(crate) fn check(&mut self, state: &State) -> Result<(), Violation> {
        if let Some(defect) = &self.defect_of_warm_up {
            return Err(defect.clone().into());
        }
        if self.history_verdict(state.history) == Verdict::Invalid {
            return Err(Violation::History { later_events: Vec::new(), has_stale_answers: false });
        }
        self.check_participants(state)
    }

    /// Returns warnings of what nodes could not read since the last call, and of their other errors. Some only explain a failure.
    pub(crate) fn take_warnings(&mut self, has_failed: bool) -> Vec<String> {
        let findings: BTreeMap<_, _> =
            self.nodes.iter_mut().flat_map(|table| mem::take(&mut table.findings)).compact_collect();

        let shown = findings.into_values().filter(|finding| has_failed || finding.weight == Weight::Warning);
        let mut warnings: Vec<String> =
            shown.map(|finding| finding.to_string().replace('\n', "; ")).collect();

        let mut unseen = UnseenErrors::default();
        self.nodes.iter_mut().for_each(|table| unseen.merge(mem::take(&mut table.unseen)));
        if has_failed {
            warnings.extend(unseen.warnings().map(|warning| warning.text));
        }
        warnings
    }

    /// Like [`check`](Self::check), except that a workload's checker waits for the end of the final phase.
    pub(super) fn check_in_recovery(&mut self, state: &State) -> Result<(), Violation> {
        if self.final_phase.is_some() { self.check_participants(state) } else { self.check(state) }
    }

    fn check_participants(&mut self, state: &State) -> Result<(), Violation> {
        self.check_nodes(state)?;
        if let Some(failure) = self.histories.failure(state.history)
            && failure.is_witness(state.budget.is_disturbed)
        {
            return Err(Defect::Participant(Rc::clone(failure), None).into());
        }

        if let Some(defect) = self.pasts.violation(state.past) {
            return Err(defect.clone().into());
        }
        if !self.pasts.sees_cluster && self.monitor.needs_every_state() {
            self.check_invariants(state)?;
        }
        Ok(())
    }

    pub(super) fn check_nodes(&self, state: &State) -> Result<(), Defect> {
        for ((table, local), name) in self.nodes.iter().zip(&state.nodes).zip(self.setup.nodes()) {
            if let Some(failure) = &table.state(*local).failure {
                return Err(Defect::Participant(Rc::clone(failure), Some(name.clone())));
            }
        }
        Ok(())
    }

    pub(super) fn history_verdict(&mut self, history: HistoryId) -> Verdict {
        match self.setup.oracle {
            Oracle::Calls { .. } if self.histories.is_linearizable(history) => Verdict::Valid,
            Oracle::Calls { .. } => Verdict::Invalid,
            Oracle::WholeRun => Verdict::Unknown,
            Oracle::EveryHistory => self.workload_verdict(history),
        }
    }

    fn workload_verdict(&mut self, history: HistoryId) -> Verdict {
        let events = self.histories.events(history);

        let Judgement { verdict, missing_evidence } = if let Some(known) = self.evidence.get(events) {
            known.clone()
        } else {
            let run = Recording::of_events(self, events).into_checked_run(&self.setup);
            self.evidence.insert(&self.setup, events, &run)
        };

        if verdict != Verdict::Invalid && self.missing_evidence.is_none() {
            self.missing_evidence = missing_evidence;
        }
        verdict
    }
}
