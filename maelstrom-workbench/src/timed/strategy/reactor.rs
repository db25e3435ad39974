//! Connects a strategy to a run: passes the run's events to the strategy, and the strategy's faults to the
//! run.

use std::{ops::Range, time::Duration};

use smol_str::SmolStr;

use super::{
    Branch, Offer, Steering, Stimulus, Strategy,
    aims::Aims,
    continuation::Continuation,
    controls::{Controls, Order, State},
};
use crate::{
    base::{journal::message_kind, layout::Roster, random::Streams},
    harness::{
        nemesis::{Fault, MessageFault},
        network::{Inboxes, Latency},
        tolerance::Tolerance,
    },
};

/// The adapter that passes a run's events to a strategy, and the strategy's faults to the run.
pub(crate) struct Reactor {
    strategy: Box<dyn Strategy>,
    state: State,
    has_started: bool,
    has_reads: bool,
    aims: Aims,
}

/// The state of the run that a strategy's faults depend on.
#[derive(Clone, Copy)]
pub(crate) struct Surroundings<'r> {
    /// The time since the main phase began.
    pub(crate) now: Duration,
    /// The time in the run at which it began.
    pub(crate) start: Duration,
    /// The time of the main phase since which all nodes are up; `None` while one is not.
    pub(crate) all_up_since: Option<Duration>,
    pub(crate) latency: Latency,
    pub(crate) time_scale: u32,
    pub(crate) names: &'r [String],
    pub(crate) roster: &'r Roster,
    /// The messages that nodes have received. They are kept only if copies of them may arrive late.
    pub(crate) inboxes: Option<&'r Inboxes>,
}

/// When a client makes an operation that is due.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Admission {
    Now,
    /// The operation is offered again at the client's next turn.
    Later,
    Never,
}

impl Reactor {
    pub(crate) fn new(
        steering: &Steering,
        tolerance: Tolerance,
        time: Range<Duration>,
        streams: Streams,
    ) -> Self {
        let mut random = streams.stream(&format!("strategy.{}", steering.strategy.name));
        let strategy = (steering.strategy.draw)(&mut random);

        let mut state = State::new(tolerance, time.end, random);
        state.awaited_lateness = steering.awaited_lateness;

        Self { strategy, state, has_started: false, has_reads: false, aims: Aims::new(time.start) }
    }

    /// Creates the reactor of a branch. `seed` is that of the run.
    pub(crate) fn of_branch(branch: &Branch, tolerance: Tolerance, seed: u64) -> Self {
        let mut random = Streams::new(seed).stream(&format!("branch.{}", branch.point.seed));
        let strategy = Box::new(Continuation::draw(branch, &mut random));
        let state = State::new(tolerance, branch.end, random);

        Self { strategy, state, has_started: false, has_reads: false, aims: Aims::new(branch.point.time) }
    }

    /// Takes over the faults that another strategy or a nemesis has begun, each with the time at which it began.
    pub(crate) fn adopt(&mut self, active: Vec<(Fault, Duration)>, run: Surroundings<'_>) {
        Controls::new(&mut self.state, run).adopt(active);
    }

    /// Draws all further choices from another seed.
    pub(crate) fn redraw(&mut self, seed: u64) {
        self.state.random.redraw(seed);
    }

    /// The time at which [`take_fault`](Self::take_fault) has to be called next.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.state.deadline()
    }

    pub(crate) fn react(&mut self, event: Stimulus<'_>, run: Surroundings<'_>) {
        let mut controls = Controls::new(&mut self.state, run);
        if let Stimulus::Message { node, .. } = event {
            controls.count_message(node);
        }
        self.strategy.react(event, &mut controls);
    }

    /// Returns the fault of a message that one node sends to another now, if it has one, and the time of that fault in the schedule.
    pub(crate) fn fault_of(
        &mut self,
        link @ [node, peer]: [usize; 2],
        message: &str,
        run: Surroundings<'_>,
    ) -> Option<(Duration, MessageFault)> {
        let kind = self.strategy.chooses_fates().then(|| SmolStr::new(message_kind(message)))?;
        let (time, skip) = self.aims.add(link, kind.clone(), run.now)?;

        let fate = self.strategy.fate(link, &mut Controls::new(&mut self.state, run))?;
        let fault = MessageFault::new(&run.names[node], &run.names[peer], &kind, fate);
        Some((time, MessageFault { skip, ..fault }))
    }

    /// Removes the next fault, if it is due.
    pub(crate) fn take_fault(&mut self, run: Surroundings<'_>) -> Option<Fault> {
        if !std::mem::replace(&mut self.has_started, true) {
            self.react(Stimulus::Start, run);
        }

        loop {
            match self.state.take_order(run.now)? {
                Order::Alarm => self.react(Stimulus::Alarm, run),
                order => {
                    if let Some(fault) = Controls::new(&mut self.state, run).carry_out(order) {
                        return Some(fault);
                    }
                }
            }
        }
    }

    /// Draws when a client makes an operation.
    pub(crate) fn admission(
        &mut self,
        node: usize,
        is_write: bool,
        is_optional: bool,
        run: Surroundings<'_>,
    ) -> Admission {
        self.has_reads |= !is_write;
        let offer = Offer { node, is_write, has_reads: self.has_reads, is_optional };

        let is_rationed = is_optional && is_write && self.state.victim() != Some(node);
        if is_rationed && self.state.random.fraction() >= self.strategy.share_of_writes() {
            return Admission::Never;
        }

        match self.strategy.admits(offer, &mut Controls::new(&mut self.state, run)) {
            true => Admission::Now,
            false if is_optional => Admission::Never,
            false => Admission::Later,
        }
    }
}
