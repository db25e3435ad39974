//! The end of a trace: one fair schedule without faults, then liveness properties and final operations.

use std::time::Duration;

use super::{
    State, StateSpace,
    fair_schedule::{FairRun, Stop},
};
use crate::{
    base::{
        history::{History, Kind},
        random::Streams,
    },
    harness::{
        checker::Verdict,
        recovery::{FINAL_PHASE_LIMIT, FinalOperation, FinalOperations, has_final_operations},
        workload::Op,
    },
    model_check::{NodeIndex, Oracle, Recording, Setup, ids::MessageId, violation::Violation},
};

/// The maximum number of generated final operations at each node. They need not take any time here.
const MAX_FINAL_OPERATIONS: usize = 100;
/// The number of choices of services that are for the most stale answer in each final operation. Nothing makes a
/// service catch up by then. A node that keeps asking still gets the newest value.
const STALE_ANSWERS: usize = 8;

/// The source of a workload's final operations.
pub(super) enum FinalPhase {
    /// Each node gets the same one. That needs no recorded history, which would cost more than the recovery.
    Fixed(Op),
    Generated,
}

impl FinalPhase {
    pub(super) fn of(setup: &Setup) -> Option<Self> {
        let workload = setup.workload();
        let is_possible = match setup.oracle {
            Oracle::Calls { .. } => false,
            Oracle::EveryHistory => true,
            // A person's requests have no sessions.
            Oracle::WholeRun => workload.session().is_none(),
        };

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
    /// if the search [must stop](Self::must_stop).
    pub(crate) fn check_end(&mut self, state: &State) -> Result<(), Violation> {
        if !self.has_end_checks() {
            return Ok(());
        }

        match FairRun::new(self, state.clone()).check_end() {
            Ok(()) | Err(Stop::Interrupted) => Ok(()),
            Err(Stop::Violation(violation)) => Err(violation),
        }
    }

    /// Returns the requests and replies of a recovery and of the final operations after it. `None` if the
    /// workload has none, or if the cluster does not recover.
    pub(crate) fn final_events(&mut self, state: &State) -> Option<Vec<MessageId>> {
        self.final_phase.as_ref()?;

        let mut run = FairRun::new(self, state.clone());
        run.recover().and_then(|()| run.perform_final_phase()).ok()?;
        Some(run.events)
    }

    fn ends_with_final_operations(&self) -> bool {
        self.final_phase.is_some() && matches!(self.setup.oracle, Oracle::EveryHistory)
    }
}

impl FairRun<'_> {
    fn check_end(&mut self) -> Result<(), Stop> {
        self.recover()?;

        // Many ends differ only in their budgets, or in what the recovery has made up for.
        let end = self.digest();
        if !self.space.is_live() && self.space.passed_ends.contains(&end) {
            return Ok(());
        }

        self.space.check_liveness(&self.state).map_err(|defect| Stop::Violation(defect.into()))?;
        if self.space.ends_with_final_operations() {
            self.perform_final_phase()?;

            if self.space.history_verdict(self.state.history) == Verdict::Invalid {
                return Err(self.invalid_history());
            }
        }

        if !self.space.is_live() {
            self.space.passed_ends.insert(end);
        }
        Ok(())
    }

    fn recover(&mut self) -> Result<(), Stop> {
        // What was in flight arrives before any time passes.
        self.run_for(Duration::ZERO)?;

        loop {
            let before = self.state.history;
            self.run_for(self.space.setup.test.config.time_to_recover())?;

            // An operation that ended meanwhile needs the time to spread, too.
            if self.state.history == before {
                return Ok(());
            }
        }
    }

    fn perform_final_phase(&mut self) -> Result<(), Stop> {
        match self.space.final_phase.clone().as_deref() {
            Some(FinalPhase::Fixed(op)) => {
                self.space.node_indices().try_for_each(|node| self.perform_final(node, op.clone()))
            }
            Some(FinalPhase::Generated) => self.perform_generated(),
            None => Ok(()),
        }
    }

    /// Performs the operations of the workload's final generator, with one worker at each node.
    fn perform_generated(&mut self) -> Result<(), Stop> {
        let mut recording = Recording::of_events(self.space, self.space.histories.events(self.state.history));
        let workers = self.space.nodes.len();

        // Not the test's seed, which a trace does not record.
        let streams = Streams::new(0);
        let operations = FinalOperations::begin(
            self.space.setup.workload(),
            recording.history(),
            workers,
            streams,
            self.now(),
        );
        let Some(mut operations) = operations else { return Ok(()) };

        for _ in 0..MAX_FINAL_OPERATIONS * workers {
            // Workers take turns, so the time that one waits for a reply does not count for the others.
            let Some(due) = operations.deadline() else { break };
            let Some(FinalOperation { worker, op, .. }) = operations.take(due) else { break };
            if !self.space.has_clients(&self.state, NodeIndex::new(worker)) {
                continue;
            }
            if due > self.now() {
                self.run_for(due.saturating_sub(self.now()))?;
            }

            let known = self.space.histories.events(self.state.history).len();
            self.perform_final(NodeIndex::new(worker), op)?;
            recording.add_events(self.space, &self.space.histories.events(self.state.history)[known..]);

            let last = recording.history().operations().iter().rfind(|entry| entry.is_final);
            if let Some(completion) = last.filter(|entry| entry.kind != Kind::Invoke) {
                operations.completed(worker, completion, due);
            }
        }
        Ok(())
    }

    fn perform_final(&mut self, node: NodeIndex, op: Op) -> Result<(), Stop> {
        let history = self.state.history;
        let space = &mut *self.space;
        if !space.has_clients(&self.state, node) {
            return Ok(());
        }

        // If a person has kept all clients of the node waiting, the missing operation fails the check.
        let idle = space.clients_of(node).find(|client| space.histories.is_idle(history, *client));
        let Some(client) = idle else { return Ok(()) };
        let request =
            space.first_request(history, space.histories.sender(history, client, node), &op.as_final());

        self.stale_answers = STALE_ANSWERS;
        let result = self.perform(request, FINAL_PHASE_LIMIT);
        self.stale_answers = 0;
        result
    }
}
