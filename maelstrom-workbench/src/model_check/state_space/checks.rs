//! The checks of a trace: those that every state has to pass, and those at its end.

use std::rc::Rc;

use super::{
    State, StateSpace,
    fair_run::{FairRun, RecoveryLog, ReportedBy, Stop},
    properties::Liveness,
};
use crate::{
    harness::{
        checker::Verdict,
        record::{Diagnostic, Run},
    },
    model_check::{
        Oracle, TraceRecording, doubt,
        histories::OpenCall,
        ids::{DelaysId, HistoryId},
        reductions::Refutation,
        violation::{Defect, Violation},
    },
};

impl StateSpace {
    /// Checks the history, that no participant has failed, and the invariants.
    pub(crate) fn check(&mut self, state: &State) -> Result<(), Violation> {
        if let Some(defect) = &self.verdicts.warm_up_defect {
            return Err(defect.clone().into());
        }
        if self.note_if_ruled_out(state) {
            return Ok(());
        }
        if self.history_verdict(state.history) == Verdict::Invalid {
            return Err(Violation::History { has_stale_answers: false });
        }
        self.check_participants(state)
    }

    /// Whether a state violates an assumption of the test or its bound on delays, so that no run reaches it. Nothing is checked
    /// in such a state, and it has no successors.
    #[inline]
    pub(crate) fn is_ruled_out(&self, state: &State) -> bool {
        state.delays == DelaysId::EXCEEDED || self.properties.broken_assumption(state).is_some()
    }

    /// Like [`is_ruled_out`](Self::is_ruled_out), and counts the trace that an assumption ends there.
    #[inline]
    pub(super) fn note_if_ruled_out(&mut self, state: &State) -> bool {
        if let Some(assumption) =
            self.properties.broken_assumption(state).filter(|_| !self.servers.is_uncached())
        {
            self.verdicts.early_ends.add(assumption);
        }
        self.is_ruled_out(state)
    }

    /// Whether a trace that ends in this state can fail there.
    pub(crate) fn must_check_end(&self, state: &State) -> bool {
        (self.has_end_checks_at_nodes(state) || !self.waiting_calls(state).is_empty())
            && !self.is_ruled_out(state)
    }

    /// Whether a trace through this state can fail at its end.
    #[inline]
    pub(crate) fn may_check_later_end(&self, state: &State) -> bool {
        self.has_end_checks_at_nodes(state)
            || self.setup.bounds.seeks_deadlocks && self.clients.may_still_call(state.history, &self.messages)
    }

    /// Returns the calls whose nodes still owe a reply. A node that has stopped since the call owes none.
    pub(super) fn waiting_calls(&self, state: &State) -> Vec<OpenCall> {
        let mut calls = self.clients.histories.open_calls(state.history, &self.messages);
        calls.retain(|call| !self.network.is_stranded(state, call.request));
        calls
    }

    /// Whether any trace had a recovery, or could have had one.
    pub(crate) fn has_recoveries(&self) -> bool {
        self.recovery.has_end_checks
            || self.recovery.has_run_for_client
            || self.servers.has_observed(|node| node.has_started_slowly)
    }

    /// Lets the cluster recover from the last state of a trace, and checks what needs time. It also passes
    /// if the search [must stop](Self::must_stop).
    pub(crate) fn check_end(
        &mut self,
        state: &State,
        log: Option<&mut RecoveryLog>,
    ) -> Result<(), Violation> {
        if !self.must_check_end(state) {
            return Ok(());
        }
        self.recover_and_check(state, ReportedBy::LongerTrace, log)
    }

    /// Like [`check_end`](Self::check_end), but the messages in flight always arrive, and what they cause counts.
    pub(crate) fn check_end_of_replay(
        &mut self,
        state: &State,
        log: &mut RecoveryLog,
    ) -> Result<(), Violation> {
        if state.in_flight.is_empty() && !self.must_check_end(state) {
            return Ok(());
        }
        self.recover_and_check(state, ReportedBy::ThisTrace, Some(log))
    }

    /// Returns a diagnostic if the search has reached a limit, or if the histories or the properties need something that a search
    /// can't provide, such as time.
    pub(crate) fn doubt_about_test(&self) -> Option<Diagnostic> {
        let limit = self.pruning.reached_limit.as_ref().map(doubt::limit);
        let untimed = self.properties.monitor.lacking_time();
        let untimed = untimed.map(doubt::timed_property);

        limit.or(self.clients.histories.doubt()).or(untimed)
    }

    /// Checks a recorded trace that ends in this state, and whose operations a person may have chosen.
    ///
    /// Such a trace has no final reads, so a checker takes a value that its last read lacks for lost. The loss
    /// stands only if final reads after a recovery confirm it. Otherwise the read was merely stale.
    pub(crate) fn checked_run(&mut self, recording: TraceRecording, state: &State) -> Run {
        if !matches!(self.setup.oracle, Oracle::WholeRun) {
            return recording.into_checked_run(&self.setup);
        }

        let whole = recording.clone().into_checked_run(&self.setup);
        if whole.verdict() != Verdict::Invalid {
            return whole;
        }

        let interrupted = recording.clone().into_interrupted_run(&self.setup);
        let is_excused = interrupted.verdict() != Verdict::Invalid
            && self.recovered_run(recording, state).is_some_and(|run| run.verdict() != Verdict::Invalid);
        if is_excused { interrupted } else { whole }
    }

    /// Checks a recorded trace that has ended. If the user's operations leave the verdict unknown, adds a recovery and final
    /// reads to decide it.
    pub(crate) fn ended_run(&mut self, recording: TraceRecording, state: &State) -> Run {
        let run = self.checked_run(recording.clone(), state);

        if matches!(self.setup.oracle, Oracle::WholeRun) && run.verdict() == Verdict::Unknown {
            return self.recovered_run(recording, state).unwrap_or(run);
        }
        run
    }

    /// Adds a whole recovery and the final operations to a recorded trace, and checks it. Unlike a replay, it does so even if
    /// the trace is decided without them. Also returns why the recovery was given up, if it was.
    pub(crate) fn run_with_recovery(
        &mut self,
        mut recording: TraceRecording,
        state: &State,
    ) -> (Run, Option<String>) {
        // What a replay finds comes first. Its recovery may be shorter.
        let mut log = RecoveryLog::default();
        let mut result =
            FairRun::new(self, state.clone()).with_log(Some(&mut log)).check_end(ReportedBy::ThisTrace);
        if result.is_ok() {
            log = RecoveryLog::default();
            result = FairRun::new(self, state.clone()).with_log(Some(&mut log)).finish_operations();
        }
        recording.add_recovery(&self.setup, &self.messages, &log.steps());

        match result {
            Ok(()) => {}
            Err(Stop::Violation(violation)) => recording.add_violation(&violation),
            Err(Stop::Interrupted) => {
                let limit = self.pruning.reached_limit.take().map(|limit| limit.to_string());
                let reason = limit.unwrap_or_else(|| "an assumption of the test does not hold".to_owned());
                return (recording.into_interrupted_run(&self.setup), Some(reason));
            }
        }

        if matches!(self.setup.oracle, Oracle::WholeRun) && self.has_final_phase() {
            (recording.into_interrupted_run(&self.setup), None)
        } else {
            (recording.into_checked_run(&self.setup), None)
        }
    }

    /// Whether final operations can follow a recovery.
    pub(crate) fn has_final_phase(&self) -> bool {
        self.recovery.final_phase.is_some()
    }

    /// Like [`check`](Self::check), except that a workload's checker waits for the end of the final phase.
    pub(super) fn check_in_recovery(&mut self, state: &State) -> Result<(), Violation> {
        if self.recovery.final_phase.is_some() { self.check_participants(state) } else { self.check(state) }
    }

    pub(super) fn check_liveness(&mut self, state: &State) -> Result<(), Defect> {
        match self.properties.check_liveness(state, &mut self.servers, &self.clients, &self.messages)? {
            Liveness::Holds => {}
            Liveness::Unjudged(name) => self.verdicts.add_unjudged_property(&name),
            Liveness::NeedsEveryState => self.pruning.refute(Refutation::LivenessRemembers),
        }
        Ok(())
    }

    pub(super) fn history_verdict(&mut self, history: HistoryId) -> Verdict {
        self.verdicts.judge_history(history, &self.clients.histories, &self.setup, &self.messages)
    }

    /// Adds a recovery and the final operations to a recorded trace, and checks it. `None` if the workload has no final
    /// operations, or if the cluster does not recover.
    fn recovered_run(&mut self, mut recording: TraceRecording, state: &State) -> Option<Run> {
        self.recovery.final_phase.as_ref()?;

        let mut log = RecoveryLog::default();
        FairRun::new(self, state.clone()).with_log(Some(&mut log)).finish_operations().ok()?;

        recording.add_recovery(&self.setup, &self.messages, &log.steps());
        Some(recording.into_interrupted_run(&self.setup))
    }

    fn recover_and_check(
        &mut self,
        state: &State,
        in_flight: ReportedBy,
        log: Option<&mut RecoveryLog>,
    ) -> Result<(), Violation> {
        match FairRun::new(self, state.clone()).with_log(log).check_end(in_flight) {
            Ok(()) | Err(Stop::Interrupted) => Ok(()),
            Err(Stop::Violation(violation)) => Err(violation),
        }
    }

    #[inline]
    fn has_end_checks_at_nodes(&self, state: &State) -> bool {
        self.recovery.has_end_checks || self.servers.starting_node(state).is_some()
    }

    fn check_participants(&mut self, state: &State) -> Result<(), Violation> {
        self.servers.check_nodes(state)?;
        if let Some(failure) = self.clients.histories.failure(state.history)
            && failure.is_witness(state.budget.is_disturbed)
        {
            return Err(Defect::Participant(Rc::clone(failure), None).into());
        }

        Ok(self.properties.check_safety(state, &mut self.servers, &self.messages)?)
    }
}
