//! The schedule of a recovery: messages arrive in order and at once, and all nodes share one clock.

use std::time::Duration;

use super::{Choice, State, StateSpace};
use crate::{
    harness::recovery::RECOVERY_TIME,
    model_check::{Address, NodeIndex, local_steps::Input, violation::Defect},
};

/// More than a node's clock advances while messages are delivered.
const MAX_CLOCK_CREEP: Duration = Duration::from_micros(1);
/// The maximum number of messages that are delivered between two timers, and that are in flight.
const MAX_DELIVERIES: usize = 1_000;
/// A node whose next timer is this near gets its time from that timer. Waits would only multiply its states.
const MAX_CLOCK_LAG: Duration = Duration::from_secs(1);

/// Why a schedule was not followed to its end.
pub(super) enum Stop {
    Defect(Defect),
    OutOfTime,
}

/// The time since the schedule began, and each node's place in it.
struct Clock {
    now: Duration,
    timers: Vec<NodeTimer>,
}

/// A node's next timer on the clock that all nodes share during the recovery.
#[derive(Clone, Copy)]
struct NodeTimer {
    /// The time until it fires, by the node's own clock.
    wait: Option<Duration>,
    due: Option<Duration>,
    /// The number of the node's timers so far.
    fired: u32,
    /// The time up to which the node's own clock has advanced.
    node_time: Duration,
    /// Its timers are known to do nothing before this time, unless a message arrives.
    idle_until: Duration,
}

impl StateSpace {
    /// Delivers messages in the order of their sending and fires timers in the order of their times, for at
    /// most [`RECOVERY_TIME`]. `is_done` is asked before each timer, with the number of those that have fired.
    pub(super) fn run_until(
        &mut self,
        state: &mut State,
        is_done: impl Fn(&Self, &State, usize) -> bool,
    ) -> Result<(), Stop> {
        let timers = self.node_indices().map(|node| NodeTimer::new(self.timer(state, node))).collect();
        let mut clock = Clock { now: Duration::ZERO, timers };
        let mut is_quiet = true;

        for fired in 0.. {
            // If nodes never stop answering each other, each message gets one hop further between two timers.
            let deliveries = if is_quiet { MAX_DELIVERIES } else { state.in_flight.len() };
            self.deliver_in_order(state, &mut clock, deliveries)?;
            is_quiet = state.in_flight.is_empty();

            if is_done(self, state, fired) {
                return Ok(());
            }

            let Clock { now, timers } = &mut clock;
            for node in self.node_indices() {
                timers[node.index()].update(*now, self.timer(state, node));
            }
            let next =
                self.node_indices().filter_map(|node| Some((timers[node.index()].next(*now)?, node))).min();
            let Some((due, node)) = next.filter(|(due, _)| *due < RECOVERY_TIME) else { break };

            *now = due;
            self.fire_timer(state, &mut clock, node);
        }

        clock.now = RECOVERY_TIME;
        for node in self.node_indices() {
            self.catch_up(state, &mut clock, node);
        }

        // Messages that circulate would have done so all the time, so none is as old as the last timer.
        self.deliver_in_order(state, &mut clock, MAX_DELIVERIES)
    }

    fn fire_timer(&mut self, state: &mut State, clock: &mut Clock, node: NodeIndex) {
        let timer = &mut clock.timers[node.index()];
        let before = state.nodes[node.index()];
        let input = timer.fire(clock.now);

        self.step_server(state, Address::Node(node), input);
        timer.idle_until = clock.now + self.nodes[node.index()].idle_time(before, input);
    }

    fn deliver_in_order(
        &mut self,
        state: &mut State,
        clock: &mut Clock,
        max_deliveries: usize,
    ) -> Result<(), Stop> {
        self.check_progress(state)?;

        for _ in 0..max_deliveries {
            let Some(&oldest) = state.in_flight.first() else { break };
            if let Address::Node(node) = self.messages.get(oldest).dest {
                self.catch_up(state, clock, node);
                clock.timers[node.index()].idle_until = Duration::ZERO;
            }

            self.apply(state, Choice::Deliver(oldest));
            self.check_progress(state)?;
        }
        Ok(())
    }

    /// Advances a node's clock to the shared one, unless a timer is about to.
    fn catch_up(&mut self, state: &mut State, clock: &mut Clock, node: NodeIndex) {
        let timer = &mut clock.timers[node.index()];
        let wait = self.timer(state, node);
        let lag = clock.now.saturating_sub(timer.node_time);

        let lag = match wait {
            Some(wait) if wait <= MAX_CLOCK_LAG => return,
            Some(wait) => lag.min(wait.saturating_sub(MAX_CLOCK_CREEP)),
            None => lag,
        };
        let millis = u32::try_from(lag.as_millis()).expect("a recovery takes seconds");
        if millis == 0 {
            return;
        }

        timer.update(clock.now, wait);
        self.step_server(state, Address::Node(node), Input::Wait { millis });
        timer.node_time += Duration::from_millis(millis.into());
        timer.wait = self.timer(state, node);
    }

    fn check_progress(&self, state: &State) -> Result<(), Stop> {
        self.check_health(state).map_err(|defect| Stop::Defect(Defect::DuringRecovery(defect.into())))?;
        if self.is_out_of_time() { Err(Stop::OutOfTime) } else { Ok(()) }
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
        Self { wait, due: wait, fired: 0, node_time: Duration::ZERO, idle_until: Duration::ZERO }
    }

    fn next(&self, now: Duration) -> Option<Duration> {
        Some(self.due?.max(self.idle_until).max(now))
    }

    /// Reschedules the timer if the node has set another one.
    fn update(&mut self, now: Duration, wait: Option<Duration>) {
        let is_same = self.wait.zip(wait).is_some_and(|(old, new)| new <= old && old < new + MAX_CLOCK_CREEP);

        if !is_same {
            self.due = wait.map(|wait| now + wait);
        }
        self.wait = wait;
    }

    fn fire(&mut self, now: Duration) -> Input {
        let input = Input::timer_after(self.fired);
        self.fired += 1;
        self.wait = None;
        self.node_time = now;
        input
    }
}
