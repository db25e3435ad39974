//! The bound on delays: which messages have to arrive before a timer fires.
//!
//! A trace has no times of arrival, and a client may call just before any timer is due. So **a timer waits only for the messages that
//! surely arrive before it in every run within the bound:**
//!
//! - A message is in flight when the timer is set, and the timer is longer than the bound.
//! - A message is sent before such a message arrives, or when it does, and the timer is longer than the bound for each hop.
//! - With one clock, the time at which a message was sent is known, and more than the bound would pass. That time is known in a step
//!   that reads the clock, and in the step of an *exact* timer: one that was set at the start, or by another exact timer.
//!
//! A delivery takes place at the time of the last timer. So the timers that it sets and the clocks that it reads lack the message's delay, and
//! an order that needs this delay is skipped. The result lists that gap.
//!
//! A message for a node that has stopped may be lost, so nothing waits for it. Replays and the step debugger have no bound, since
//! saved traces have to stay possible.

use std::{mem, rc::Rc, time::Duration};

use super::{State, StateSpace};
use crate::model_check::{
    hashing::{Digest, FastMap},
    ids::{Address, DelaysId, MessageId, NodeIndex},
    local_steps::{Cause, LocalStep},
    participant::PendingTimer,
};

/// The time that the messages of a step may wait for the disk.
const MAX_SYNC_TIME: Duration = Duration::from_millis(4);
/// The maximum number of hops for which a timer waits for a chain of messages, so that long timers do not keep states from being
/// merged.
const MAX_HOPS: u32 = 64;

/// The table of [`Waits`].
pub(super) struct Delays {
    /// The longest time that a message takes.
    bound: Duration,
    all: Vec<Rc<Waits>>,
    ids: FastMap<Digest, DelaysId>,
}

/// The messages that have to arrive in a state before timers fire or the clock advances.
#[derive(Clone, Default, Hash)]
struct Waits {
    /// The timers of each node, in the order in which the node lists them.
    timers: Vec<Vec<Timer>>,
    /// With one clock, the messages whose latest arrival is known, each with the time until then.
    arrivals: Vec<(MessageId, Duration)>,
}

#[derive(Clone, Hash)]
struct Timer {
    /// The time until the timer fires, by the clock of its node.
    remaining: Duration,
    is_exact: bool,
    /// The messages that must arrive before the timer fires, each with the minimum time that is left on the timer after its
    /// arrival.
    awaited: Vec<(MessageId, Duration)>,
}

/// A step of a server, whose messages are the last ones in flight.
pub(super) struct DelayedStep {
    pub(super) server: Address,
    pub(super) cause: Cause,
    pub(super) step: LocalStep,
    /// The number of messages that were in flight before the step sent any.
    pub(super) earlier_messages: usize,
}

impl Delays {
    pub(super) fn new(bound: Duration) -> Self {
        // For `DelaysId::NONE` and `DelaysId::EXCEEDED`.
        Self { bound, all: vec![Rc::default(); 2], ids: FastMap::default() }
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    /// Forgets what an uncached run has added.
    pub(super) fn truncate(&mut self, len: usize) {
        for waits in self.all.drain(len..) {
            self.ids.remove(&Digest::of(&waits));
        }
    }

    fn intern(&mut self, mut waits: Waits) -> DelaysId {
        waits.lists().for_each(|list| list.sort_unstable());

        *self.ids.entry(Digest::of(&waits)).or_insert_with(|| {
            self.all.push(Rc::new(waits));
            DelaysId::new(self.all.len() - 1)
        })
    }
}

impl Waits {
    fn lists(&mut self) -> impl Iterator<Item = &mut Vec<(MessageId, Duration)>> {
        self.timers.iter_mut().flatten().map(|timer| &mut timer.awaited).chain([&mut self.arrivals])
    }

    /// Whether a message has to arrive before a timer of this node that is due within this time.
    fn holds_timer(&self, node: usize, time: Duration) -> bool {
        self.timers[node].iter().any(|timer| timer.remaining <= time && !timer.awaited.is_empty())
    }

    fn holds_clock(&self, time: Duration) -> bool {
        self.arrivals.iter().any(|(_, latest)| *latest < time)
    }

    fn pass_time_of_arrivals(&mut self, time: Duration) {
        for (_, latest) in &mut self.arrivals {
            *latest = latest.saturating_sub(time);
        }
    }

    /// Makes the timers wait for the messages that a step has `sent`, too. The step happens no later than the arrival of any
    /// message that a timer still awaits, including the `delivered` one.
    fn await_step(&mut self, delivered: Option<MessageId>, sent: &[MessageId], hop: Duration) {
        for awaited in self.timers.iter_mut().flatten().map(|timer| &mut timer.awaited) {
            let Some(left) = awaited.iter().map(|(_, left)| *left).max() else { continue };

            // Of equal messages, the one that has to arrive first stands for the delivered one.
            if let Some(position) = awaited.iter().rposition(|(message, _)| Some(*message) == delivered) {
                awaited.remove(position);
            }
            awaited.extend(arriving_within(left, sent, hop));
        }
    }

    /// Replaces the latest arrival time of a `delivered` message by those of the messages that it has `caused`, one `hop` later.
    /// Returns whether its latest arrival was known.
    fn pass_on(&mut self, delivered: MessageId, caused: &[MessageId], hop: Duration) -> bool {
        let position = self.arrivals.iter().position(|(message, _)| *message == delivered);
        let Some((_, latest)) = position.map(|position| self.arrivals.remove(position)) else { return false };

        self.arrivals.extend(caused.iter().map(|message| (*message, latest + hop)));
        true
    }
}

impl StateSpace {
    /// Notes the timers and the messages of the initial state.
    pub(super) fn begin_delays(&mut self, state: &mut State) {
        let Some(bound) = self.delays.as_ref().map(|delays| delays.bound) else { return };
        let in_flight = self.bounded_messages(state, 0);

        let mut waits = Waits::default();
        for node in self.servers.node_indices() {
            let times = self.servers.pending_timers(state, node, &self.messages);
            waits
                .timers
                .push(times.into_iter().map(|time| new_timer(time, true, &in_flight, bound)).collect());
        }
        self.set_waits(state, waits);
    }

    /// Whether the next timer of a node can fire. A step may still turn out to [exceed](DelaysId::EXCEEDED) the bound, at a later timer.
    #[inline]
    pub(super) fn may_fire_timer(&self, state: &State, node: NodeIndex) -> bool {
        let Some(time) = self.servers.timer(state, node) else { return false };
        let Some(waits) = self.waits(state) else { return true };

        if self.rules.has_synchronized_clocks {
            !waits.holds_clock(time) && (0..waits.timers.len()).all(|other| !waits.holds_timer(other, time))
        } else {
            !waits.holds_timer(node.index(), time)
        }
    }

    /// Whether a timer or the clock waits for a message, so that its delivery matters even if its receiver ignores it.
    #[inline]
    pub(super) fn is_awaited_by_timer(&self, state: &State, message: MessageId) -> bool {
        self.waits(state).is_some_and(|waits| {
            let awaited = waits.timers.iter().flatten().flat_map(|timer| &timer.awaited);
            awaited.chain(&waits.arrivals).any(|(other, _)| *other == message)
        })
    }

    /// Stops waiting for the messages that were lost, or may be.
    pub(super) fn forget_lost_messages(&mut self, state: &mut State) {
        let Some(mut waits) = self.waits(state).cloned() else { return };
        let in_flight = self.bounded_messages(state, 0);

        waits.lists().for_each(|list| list.retain(|(message, _)| in_flight.contains(message)));
        self.set_waits(state, waits);
    }

    /// Subtracts `time`, a part of a [jump](super::jumps) of the shared clock, from the latest arrival times of messages.
    pub(super) fn pass_time_of_arrivals(&mut self, state: &mut State, time: Duration) {
        let Some(mut waits) = self.waits(state).cloned() else { return };

        waits.pass_time_of_arrivals(time);
        self.set_waits(state, waits);
    }

    /// Updates the messages that timers wait for after a step, or marks the state if the step has exceeded the bound on delays.
    pub(super) fn follow_delays(&mut self, state: &mut State, delayed: &DelayedStep) {
        let (Some(delays), Some(waits)) = (&self.delays, self.waits(state)) else { return };
        let DelayedStep { server, cause, step, earlier_messages } = *delayed;

        let mut waits = waits.clone();
        let hop = if step.waits_for_disk { delays.bound + MAX_SYNC_TIME } else { delays.bound };
        let sent = self.bounded_messages(state, earlier_messages);

        let mut has_arrivals = false;
        if let Cause::Message(delivered) = cause {
            // The copy of a duplicated message may take as long again.
            let copy = self.is_duplicating.then_some(delivered);
            let caused = [&sent[..], copy.as_slice()].concat();

            waits.await_step(Some(delivered), &caused, hop);
            has_arrivals = waits.pass_on(delivered, &caused, hop);
        }

        if let Address::Node(node) = server {
            let Some(is_exact) = self.pass_time(&mut waits, node, delayed, !sent.is_empty(), hop) else {
                state.delays = DelaysId::EXCEEDED;
                return;
            };

            // Only now, since a timer that has just fired can't have waited for its own messages.
            if !matches!(cause, Cause::Message(_)) {
                waits.await_step(None, &sent, hop);
            }
            if self.rules.has_synchronized_clocks && !has_arrivals && (is_exact || step.has_read_clock) {
                waits.arrivals.extend(sent.iter().map(|message| (*message, hop)));
            }
            if let Some(pending) = self.servers.nodes[node.index()].timers_after(step) {
                let in_flight = self.bounded_messages(state, 0);
                let earlier = mem::take(&mut waits.timers[node.index()]);

                let timer =
                    |&PendingTimer { remaining, earlier_position }: &PendingTimer| match earlier_position
                        .and_then(|position| earlier.get(position))
                    {
                        Some(timer) => Timer { remaining, ..timer.clone() },
                        None => new_timer(remaining, is_exact, &in_flight, hop),
                    };
                waits.timers[node.index()] = pending.iter().map(timer).collect();
            }
        }
        self.set_waits(state, waits);
    }

    /// Lets the time of a node's step pass. Returns whether the step fires only exact timers, whose absolute time is known, or
    /// `None` if it exceeds the bound on delays.
    fn pass_time(
        &self,
        waits: &mut Waits,
        node: NodeIndex,
        &DelayedStep { cause, step, .. }: &DelayedStep,
        has_sent: bool,
        hop: Duration,
    ) -> Option<bool> {
        let elapsed = step.elapsed();
        let jump = elapsed + self.rest_of_jump;
        let fired = || waits.timers[node.index()].iter().filter(|timer| timer.remaining <= elapsed);
        let has_one_clock = self.rules.has_synchronized_clocks;
        let is_exact = has_one_clock && fired().next().is_some() && fired().all(|timer| timer.is_exact);

        match cause {
            Cause::Timers | Cause::NextTimer | Cause::Wait { .. }
                if waits.holds_timer(node.index(), elapsed) =>
            {
                None
            }
            // The timer of another node has moved this clock, past a timer whose messages would have come first.
            Cause::Wait { .. } if has_sent && fired().any(|timer| timer.remaining + hop < jump) => None,
            Cause::Wait { .. } => Some(is_exact),
            Cause::Timers | Cause::NextTimer if has_one_clock && waits.holds_clock(elapsed) => None,
            Cause::Timers | Cause::NextTimer => {
                waits.pass_time_of_arrivals(elapsed);
                Some(is_exact)
            }
            Cause::Start | Cause::Message(_) | Cause::Join(_) | Cause::Change(_) => Some(false),
        }
    }

    /// Returns the messages in flight, from the position `from` on, that have to arrive within the bound on delays. Messages of
    /// clients are exempt, since a client may send at any time.
    fn bounded_messages(&self, state: &State, from: usize) -> Vec<MessageId> {
        let is_bounded = |id: &&MessageId| {
            let message = self.messages.get(**id);
            !message.src.is_client() && !message.dest.is_client() && !self.network.is_stranded(state, **id)
        };
        state.in_flight[from..].iter().filter(is_bounded).copied().collect()
    }

    #[inline]
    fn waits(&self, state: &State) -> Option<&Waits> {
        let delays = self.delays.as_ref().filter(|_| state.delays > DelaysId::EXCEEDED)?;
        Some(&delays.all[state.delays.index()])
    }

    fn set_waits(&mut self, state: &mut State, waits: Waits) {
        if let Some(delays) = &mut self.delays {
            state.delays = delays.intern(waits);
        }
    }
}

fn new_timer(remaining: Duration, is_exact: bool, in_flight: &[MessageId], hop: Duration) -> Timer {
    let followed = remaining.min(hop.saturating_mul(MAX_HOPS));
    Timer { remaining, is_exact, awaited: arriving_within(followed, in_flight, hop).collect() }
}

/// Returns `messages`, each with the time that is left after one `hop`, if they are certain to arrive within `time`. Otherwise
/// returns none.
fn arriving_within(
    time: Duration,
    messages: &[MessageId],
    hop: Duration,
) -> impl Iterator<Item = (MessageId, Duration)> {
    let left = time.checked_sub(hop).filter(|left| !left.is_zero());
    messages.iter().filter_map(move |message| Some((*message, left?)))
}
