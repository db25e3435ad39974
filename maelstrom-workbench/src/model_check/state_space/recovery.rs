//! The end of a trace: one fair schedule without faults, then liveness properties and final operations.

use std::time::Duration;

use super::{Choice, State, StateSpace, fair_schedule::Stop};
use crate::{
    checker::Verdict,
    harness::{
        operation::Invocation,
        recovery::{FinalOperation, FinalOperations, has_final_operations},
    },
    history::{History, Kind},
    model_check::{
        NodeIndex, Oracle, Recording, Setup, hashing::Digest, ids::MessageId, violation::Violation,
    },
    random::Streams,
    workload::Op,
};

/// The maximum number of generated final operations. They take no time here, so no time limit ends them.
const MAX_FINAL_OPERATIONS: usize = 100;
/// The steps and timers that whole recoveries may execute for each millisecond of the time limit. Work is
/// counted instead of time, so that the result is the same on any machine.
const WORK_PER_MILLISECOND: u128 = 5;
/// What is tried before a whole recovery once that work is used up. Most clusters need few timers.
const SHORTCUTS: [Recovery; 2] = [Recovery::TimersPerNode(2), Recovery::TimersPerNode(10)];

/// The recoveries of the breadth-first search.
#[derive(Default)]
pub(crate) struct RecoveryCount {
    pub(crate) all: usize,
    pub(crate) cut_short: usize,
    /// The steps and timers that the whole ones have executed.
    work: usize,
}

/// How long the cluster recovers.
#[derive(Clone, Copy)]
enum Recovery {
    Whole,
    TimersPerNode(usize),
}

/// The source of a workload's final operations.
pub(super) enum FinalPhase {
    /// Each node gets the same one. That needs no recorded history, which would cost more than the recovery.
    Fixed(Op),
    Generated,
}

impl FinalPhase {
    pub(super) fn of(setup: &Setup) -> Option<Self> {
        let workload = setup.workload();
        let is_possible = !matches!(setup.oracle, Oracle::Calls { .. }) && workload.session().is_none();
        let is_due = is_possible && has_final_operations(workload, &History::new());

        is_due.then(|| workload.final_op().map_or(Self::Generated, Self::Fixed))
    }
}

impl StateSpace {
    /// Whether a trace that has passed every step can still fail at its end.
    pub(crate) fn has_end_checks(&self) -> bool {
        self.monitor.has_liveness() || self.ends_with_final_operations()
    }

    /// Lets the cluster recover from the last state of a trace, and checks what needs time. It also passes
    /// if the search [is out of time](Self::is_out_of_time).
    pub(crate) fn check_end(&mut self, state: &State) -> Result<(), Violation> {
        if !self.has_end_checks() {
            return Ok(());
        }
        self.check_after(Recovery::Whole, state)
    }

    /// Like [`check_end`](Self::check_end), but content with a shorter recovery that passes once whole ones
    /// have cost too much. It returns to `state` for each attempt, which a live run can't.
    pub(crate) fn check_end_within_budget(&mut self, state: &State) -> Result<(), Violation> {
        self.recoveries.all += 1;

        // Even then a few ends get the whole time, spread over the search.
        let budget = self.setup.bounds.time.as_millis() * WORK_PER_MILLISECOND;
        let may_cut = self.recoveries.work as u128 > budget && !self.recoveries.all.is_power_of_two();
        if may_cut && SHORTCUTS.into_iter().any(|shortcut| self.check_after(shortcut, state).is_ok()) {
            self.recoveries.cut_short += 1;
            return Ok(());
        }

        let before = self.work();
        let result = self.check_end(state);
        self.recoveries.work += self.work() - before;
        result
    }

    fn work(&self) -> usize {
        self.executed_steps() + self.nodes.iter().map(|table| table.observed.timers).sum::<usize>()
    }

    fn check_after(&mut self, recovery: Recovery, state: &State) -> Result<(), Violation> {
        let mut end = state.clone();
        match self.finish(&mut end, recovery) {
            Ok(()) => {}
            Err(Stop::OutOfTime) => return Ok(()),
            Err(Stop::Defect(defect)) => return Err(defect.into()),
        }

        if self.ends_with_final_operations() && self.history_verdict(end.history) == Verdict::Invalid {
            return Err(Violation::History { later_events: self.events_between(state, &end) });
        }
        Ok(())
    }

    /// Returns the requests and replies of a recovery and of the final operations after it. `None` if the
    /// workload has none, or if the cluster does not recover.
    pub(crate) fn final_events(&mut self, state: &State) -> Option<Vec<MessageId>> {
        self.final_phase.as_ref()?;

        let mut end = state.clone();
        self.recover(&mut end, Recovery::Whole).ok()?;
        self.perform_final_phase(&mut end).ok()?;
        Some(self.events_between(state, &end))
    }

    fn ends_with_final_operations(&self) -> bool {
        self.final_phase.is_some() && matches!(self.setup.oracle, Oracle::EveryHistory)
    }

    fn events_between(&self, earlier: &State, later: &State) -> Vec<MessageId> {
        let known = self.histories.events(earlier.history).len();
        self.histories.events(later.history)[known..].to_vec()
    }

    fn finish(&mut self, state: &mut State, recovery: Recovery) -> Result<(), Stop> {
        self.recover(state, recovery)?;
        self.check_liveness(state).map_err(Stop::Defect)?;

        if self.ends_with_final_operations() {
            self.perform_final_phase(state)?;
        }
        Ok(())
    }

    fn recover(&mut self, state: &mut State, recovery: Recovery) -> Result<(), Stop> {
        // The order of deliveries must not depend on ids, which differ in a replay.
        state.in_flight.sort_by_key(|message| self.messages.get(*message).label_text());

        loop {
            let before = state.history;
            match recovery {
                Recovery::Whole => self.pass_recovery_time(state)?,
                Recovery::TimersPerNode(timers) => {
                    self.run_until(state, |space, _, fired| fired >= timers * space.nodes.len())?;
                }
            }

            // An operation that ended meanwhile needs the time to spread, too.
            if state.history == before {
                return Ok(());
            }
        }
    }

    /// Many ends differ only in their histories and budgets, and so share one recovery.
    fn pass_recovery_time(&mut self, state: &mut State) -> Result<(), Stop> {
        if self.services.is_live() || self.histories.has_open_operations(state.history) {
            return self.run_until(state, |_, _, _| false);
        }

        let key = Digest::of((&state.nodes, state.services, &state.in_flight));
        if let Some(known) = self.recovered.get(&key) {
            *state = State { history: state.history, budget: state.budget, ..known.clone() };
            return Ok(());
        }

        self.run_until(state, |_, _, _| false)?;
        self.recovered.insert(key, state.clone());
        Ok(())
    }

    fn perform_final_phase(&mut self, state: &mut State) -> Result<(), Stop> {
        match self.final_phase.clone().as_deref() {
            Some(FinalPhase::Fixed(op)) => {
                self.node_indices().try_for_each(|node| self.perform_final(state, node, op.clone()))
            }
            Some(FinalPhase::Generated) => self.perform_generated(state),
            None => Ok(()),
        }
    }

    /// Performs the operations of the workload's final generator, with one worker at each node.
    fn perform_generated(&mut self, state: &mut State) -> Result<(), Stop> {
        // Not the test's seed, which a trace does not record.
        let streams = Streams::new(0);
        let history = self.recorded_history(state);
        let operations = FinalOperations::begin(
            self.setup.workload(),
            &history,
            self.nodes.len(),
            streams,
            Duration::ZERO,
        );
        let Some(mut operations) = operations else { return Ok(()) };

        for _ in 0..MAX_FINAL_OPERATIONS {
            let Some(now) = operations.deadline() else { break };
            let Some(FinalOperation { worker, op, .. }) = operations.take(now) else { break };
            self.perform_final(state, NodeIndex::new(worker), op)?;

            match self.recorded_history(state).operations().iter().rfind(|entry| entry.is_final) {
                Some(entry) if entry.kind != Kind::Invoke => operations.completed(worker, entry, now),
                _ => break,
            }
        }
        Ok(())
    }

    fn perform_final(&mut self, state: &mut State, node: NodeIndex, op: Op) -> Result<(), Stop> {
        let Invocation { op, request } = Invocation::new(self.setup.workload(), op.as_final());

        // If no client is idle, an earlier final operation has no reply, which fails the check.
        let Some(request) = self.new_request(state, node, request.to_map(), Some(&op)) else { return Ok(()) };

        self.apply(state, Choice::Request(request));
        self.run_until(state, |space, state, _| space.histories.has_reply(state.history, request))
    }

    fn recorded_history(&self, state: &State) -> History {
        Recording::of_events(self, self.histories.events(state.history)).into_run().history
    }
}
