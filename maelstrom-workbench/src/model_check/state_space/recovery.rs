//! The end of a trace: one fair schedule without faults, then liveness properties and final operations.

use std::time::Duration;

use super::{Choice, State, StateSpace};
use crate::{
    checker::Verdict,
    harness::{
        operation::Invocation,
        recovery::{FinalOperation, FinalOperations, RECOVERY_TIME, has_final_operations},
    },
    history::{History, Kind},
    model_check::{
        Address, NodeIndex, Oracle, Recording, Setup,
        local_steps::Input,
        violation::{Defect, Violation},
    },
    random::Streams,
    workload::Op,
};

/// More than a node's clock advances while messages are delivered.
const MAX_CLOCK_CREEP: Duration = Duration::from_micros(1);
/// The maximum number of messages that are delivered between two timers, and that are in flight.
const MAX_DELIVERIES: usize = 1_000;
/// The maximum number of generated final operations. They take no time here, so no time limit ends them.
const MAX_FINAL_OPERATIONS: usize = 100;
/// The recoveries that the breadth-first search tries before the full one. Most clusters need few timers.
const SHORTCUTS: [Recovery; 2] = [Recovery::TimersPerNode(2), Recovery::TimersPerNode(10)];

/// The source of a workload's final operations.
pub(super) enum FinalPhase {
    /// Each node gets the same one. That needs no recorded history, which would cost more than the recovery.
    Fixed(Op),
    Generated,
}

/// How long the cluster recovers before final operations.
#[derive(Clone, Copy)]
enum Recovery {
    Full,
    TimersPerNode(usize),
}

/// A node's next timer on the clock that all nodes share during the recovery.
#[derive(Clone, Copy)]
struct NodeTimer {
    /// The time until it fires, by the node's own clock.
    wait: Option<Duration>,
    due: Option<Duration>,
    /// The number of the node's timers so far.
    fired: u32,
}

impl FinalPhase {
    pub(super) fn of(setup: &Setup) -> Option<Self> {
        let workload = setup.workload();
        let is_due =
            matches!(setup.oracle, Oracle::EveryHistory) && has_final_operations(workload, &History::new());

        is_due.then(|| workload.final_op().map_or(Self::Generated, Self::Fixed))
    }
}

impl StateSpace {
    /// Lets the cluster recover from the last state of a trace, and checks what needs time.
    pub(crate) fn check_end(&mut self, state: &State) -> Result<(), Violation> {
        if !self.monitor.has_liveness() && self.final_phase.is_none() {
            return Ok(());
        }
        self.check_after(Recovery::Full, state.clone())
    }

    /// Like [`check_end`](Self::check_end), but mostly content with a shorter recovery that passes. It
    /// returns to `state` for each attempt, which a live run can't.
    pub(crate) fn check_end_quickly(&mut self, state: &State) -> Result<(), Violation> {
        self.ends_checked += 1;

        // Some ends get the whole time, for nodes that are right at first and wrong later.
        if self.final_phase.is_some() && !self.ends_checked.is_power_of_two() {
            for shortcut in SHORTCUTS {
                if self.check_after(shortcut, state.clone()).is_ok() {
                    return Ok(());
                }
            }
        }
        self.check_end(state)
    }

    fn check_after(&mut self, recovery: Recovery, mut state: State) -> Result<(), Violation> {
        let events_of_trace = self.histories.events(state.history).len();

        // The order of deliveries must not depend on ids, which differ in a replay.
        state.in_flight.sort_by_key(|message| self.messages.get(*message).label_text());

        let mut liveness = Ok(());
        self.run_until(&mut state, |space, state, _| {
            liveness = space.check_liveness(state);
            liveness.is_ok()
        })?;
        liveness?;

        let Some(final_phase) = self.final_phase.clone() else { return Ok(()) };
        self.recover(&mut state, recovery)?;
        match &*final_phase {
            FinalPhase::Fixed(op) => {
                for node in self.node_indices() {
                    self.perform_final(&mut state, node, op.clone())?;
                }
            }
            FinalPhase::Generated => self.perform_generated(&mut state)?,
        }

        if self.history_verdict(state.history) == Verdict::Invalid {
            let later_events = self.histories.events(state.history)[events_of_trace..].to_vec();
            return Err(Violation::History { later_events });
        }
        Ok(())
    }

    fn recover(&mut self, state: &mut State, recovery: Recovery) -> Result<(), Defect> {
        loop {
            let before = state.history;
            self.run_until(state, |space, _, fired| match recovery {
                Recovery::Full => false,
                Recovery::TimersPerNode(timers) => fired >= timers * space.nodes.len(),
            })?;

            // An operation that ended meanwhile needs the time to spread, too.
            if state.history == before {
                return Ok(());
            }
        }
    }

    /// Performs the operations of the workload's final generator, with one worker at each node.
    fn perform_generated(&mut self, state: &mut State) -> Result<(), Defect> {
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

    fn perform_final(&mut self, state: &mut State, node: NodeIndex, op: Op) -> Result<(), Defect> {
        let Invocation { op, request } = Invocation::new(self.setup.workload(), op.as_final());

        // If no client is idle, an earlier final operation has no reply, which fails the check.
        let Some(request) = self.new_request(state, node, request.to_map(), Some(&op)) else { return Ok(()) };

        self.apply(state, Choice::Request(request));
        self.run_until(state, |space, state, _| space.histories.has_reply(state.history, request))
    }

    fn recorded_history(&self, state: &State) -> History {
        Recording::of_events(self, self.histories.events(state.history)).into_run().history
    }

    /// Delivers messages in the order of their sending and fires timers in the order of their times, for at
    /// most [`RECOVERY_TIME`]. `is_done` is asked before each timer, with the number of those that have
    /// fired.
    fn run_until(
        &mut self,
        state: &mut State,
        mut is_done: impl FnMut(&mut Self, &State, usize) -> bool,
    ) -> Result<(), Defect> {
        let mut now = Duration::ZERO;
        let mut timers: Vec<_> =
            self.node_indices().map(|node| NodeTimer::new(self.timer(state, node))).collect();
        let mut is_quiet = true;

        for fired in 0.. {
            // If nodes never stop answering each other, each message gets one hop further between two timers.
            let deliveries = if is_quiet { MAX_DELIVERIES } else { state.in_flight.len() };
            self.deliver_in_order(state, deliveries)
                .map_err(|defect| Defect::DuringRecovery(defect.into()))?;
            is_quiet = state.in_flight.is_empty();

            if is_done(self, state, fired) {
                break;
            }

            for node in self.node_indices() {
                timers[node.index()].update(now, self.timer(state, node));
            }
            let next = self.node_indices().filter_map(|node| Some((timers[node.index()].due?, node))).min();
            let Some((due, node)) = next.filter(|(due, _)| *due < RECOVERY_TIME) else { break };

            now = due;
            self.step_server(state, Address::Node(node), timers[node.index()].fire());
        }
        Ok(())
    }

    fn deliver_in_order(&mut self, state: &mut State, max_deliveries: usize) -> Result<(), Defect> {
        self.check_health(state)?;

        for _ in 0..max_deliveries {
            let Some(&oldest) = state.in_flight.first() else { break };
            self.apply(state, Choice::Deliver(oldest));
            self.check_health(state)?;
        }
        Ok(())
    }

    /// Fails if a node failed in its last step, or if messages multiply.
    fn check_health(&self, state: &State) -> Result<(), Defect> {
        self.check_nodes(state)?;

        let Some(&excess) = state.in_flight.get(MAX_DELIVERIES) else { return Ok(()) };
        let example = Box::new(self.messages.get(excess).label().clone());
        Err(Defect::Flood { limit: MAX_DELIVERIES, example })
    }
}

impl NodeTimer {
    fn new(wait: Option<Duration>) -> Self {
        Self { wait, due: wait, fired: 0 }
    }

    /// Reschedules the timer if the node has set another one.
    fn update(&mut self, now: Duration, wait: Option<Duration>) {
        let is_same = self.wait.zip(wait).is_some_and(|(old, new)| new <= old && old < new + MAX_CLOCK_CREEP);

        if !is_same {
            self.due = wait.map(|wait| now + wait);
        }
        self.wait = wait;
    }

    fn fire(&mut self) -> Input {
        let input = Input::timer_after(self.fired);
        self.fired += 1;
        self.wait = None;
        input
    }
}
