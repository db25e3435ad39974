//! The test oracle: computes the states that a cascade can reach, by a naive enumeration and by timed runs.
//! It shares no code with the workbench.

use std::{collections::BTreeSet, time::Duration};

use maelstrom_workbench::random::Stream;

use super::protocol::{Cascade, Cause, Entry, Event, Logs, MAX_DELAY};

/// A client calls within this time, which most timers are due in.
const LATEST_CALL: Duration = Duration::from_secs(12);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clocks {
    Free,
    One,
    /// One clock, and any node's next timer can fire. Earlier timers of other nodes fire in the same step, unobserved.
    OneWithJumps,
}

#[derive(Clone)]
struct World<'c> {
    cascade: &'c Cascade,
    logs: Logs,
    clocks: Vec<Duration>,
    /// Each event that can happen, with the time at which its message was sent, or its timer is due.
    pending: Vec<(usize, Duration)>,
}

/// Returns the states of all traces that keep to the assumption, with any delays.
pub(super) fn enumerate(cascade: &Cascade, clocks: Clocks) -> BTreeSet<Logs> {
    let mut reached = BTreeSet::new();
    let mut open = vec![World::new(cascade)];

    while let Some(world) = open.pop() {
        if cascade.keeps_assumption(&world.logs) {
            open.extend(world.successors(clocks));
            reached.insert(world.logs);
        }
    }
    reached
}

/// Returns the messages and calls whose delay would show in a reading of a clock, or with one clock in the deadline of a timer.
///
/// A trace delivers them only at the time of a timer, and the bound takes that for their true time.
pub(super) fn events_whose_time_shows(cascade: &Cascade, clocks: Clocks) -> Vec<usize> {
    let shows_time = |number: &usize| {
        cascade.leads_to(*number, |event| event.expiry.is_some())
            || clocks != Clocks::Free && cascade.leads_to(*number, Event::is_timer)
    };
    (0..cascade.events.len())
        .filter(|number| !cascade.events[*number].is_timer())
        .filter(shows_time)
        .collect()
}

/// Returns the states of one run within the bound. Unlike a simulated network, it often has the extreme delays.
///
/// The `prompt` events have no delay.
pub(super) fn run(cascade: &Cascade, prompt: &[usize], random: &mut Stream) -> Vec<Logs> {
    let mut draw_delay = |cause| match cause {
        Cause::Client => random.uniform(LATEST_CALL),
        Cause::Message => [Duration::ZERO, MAX_DELAY, random.uniform(MAX_DELAY)][random.index(3)],
        Cause::Timer(_) => Duration::ZERO,
    };
    let mut delays: Vec<Duration> = cascade.events.iter().map(|event| draw_delay(event.cause)).collect();

    for event in prompt {
        delays[*event] = Duration::ZERO;
    }

    let mut world = World::new(cascade);
    let mut states = Vec::new();

    while cascade.keeps_assumption(&world.logs) {
        states.push(world.logs.clone());

        let arrivals = world.pending.iter().map(|&(event, time)| (time + delays[event], event));
        let Some((time, event)) = arrivals.min() else { break };

        world.clocks.fill(time);
        world.handle(event);
    }
    states
}

impl<'c> World<'c> {
    fn new(cascade: &'c Cascade) -> Self {
        let logs = vec![Vec::new(); cascade.nodes];
        let clocks = vec![Duration::ZERO; cascade.nodes];

        let mut world = Self { cascade, logs, clocks, pending: Vec::new() };
        world.add_children(None, Duration::ZERO);
        world
    }

    fn successors(&self, clocks: Clocks) -> Vec<Self> {
        let mut successors = Vec::new();

        for &(number, due) in &self.pending {
            let event = self.cascade.events[number];
            let mut next = self.clone();

            if event.is_timer() {
                let rivals = (clocks != Clocks::One).then_some(event.node);
                if self.next_timer(rivals) != Some((number, due)) {
                    continue;
                }

                if clocks == Clocks::Free {
                    next.clocks[event.node] = due;
                } else {
                    next.advance_all_clocks(due);
                }
            }

            next.handle(number);
            successors.push(next);
        }
        successors
    }

    fn advance_all_clocks(&mut self, time: Duration) {
        while let Some((timer, due)) = self.next_timer(None).filter(|(_, due)| *due < time) {
            self.clocks.fill(due);
            self.handle(timer);
        }
        self.clocks.fill(time);
    }

    /// Returns the first timer of one node, or of all.
    fn next_timer(&self, node: Option<usize>) -> Option<(usize, Duration)> {
        let timers = self.pending.iter().copied().filter(|(number, _)| {
            let event = self.cascade.events[*number];
            event.is_timer() && node.is_none_or(|node| node == event.node)
        });
        timers.min_by_key(|(_, due)| *due)
    }

    fn handle(&mut self, number: usize) {
        let event = self.cascade.events[number];
        let now = self.clocks[event.node];
        let has_expired = event.expiry.is_some_and(|expiry| now >= expiry);

        self.pending.retain(|(other, _)| *other != number);
        self.logs[event.node].push(Entry { event: number, has_expired });
        self.add_children(Some(number), now);
    }

    fn add_children(&mut self, parent: Option<usize>, now: Duration) {
        for (number, child) in self.cascade.children(parent) {
            let delay = if let Cause::Timer(delay) = child.cause { delay } else { Duration::ZERO };
            self.pending.push((number, now + delay));
        }
    }
}
