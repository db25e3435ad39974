//! What it would take to give times to a trace, in which messages take none.

use std::time::Duration;

use super::{Action, State, StateSpace, Transition, ids::MessageId};

/// How a trace depends on time. A *hop* is the least time that a message between two servers takes, and each step is as early as its order allows.
#[derive(Clone, Debug, Default)]
pub(crate) struct OrderTiming {
    /// The hops until the last step.
    pub(crate) hops: u32,
    /// The most hops for which one message is in flight.
    pub(crate) longest_flight: u32,
    /// The least time for which a timer is still set, in any state.
    pub(crate) nearest_timer: Option<Duration>,
    /// Whether a message is in flight during any step but its own arrival.
    pub(crate) has_waiting_message: bool,
    pub(crate) has_read_clock: bool,
    /// The least latency with which a timer would overtake a message of the warm-up or of the recovery.
    pub(crate) critical_latency: Option<Duration>,
    /// The messages in flight, each with the hops until it was sent.
    in_flight: Vec<(MessageId, u32)>,
}

impl OrderTiming {
    /// Notes the initial state, or the one after a transition.
    pub(super) fn add(&mut self, space: &StateSpace, transition: Option<&Transition>, state: &State) {
        if let Some(transition) = transition {
            self.add_arrival(transition.choice.action);
            self.has_waiting_message |= !self.in_flight.is_empty();
        }
        self.follow_messages(space, state);

        let timers = space.next_timers(state);
        self.nearest_timer = timers.chain(self.nearest_timer).min();
    }

    fn add_arrival(&mut self, action: Action) {
        let (Action::Deliver(message) | Action::Duplicate(message) | Action::DeliverAndKill(message)) =
            action
        else {
            return;
        };
        let Some(position) = self.in_flight.iter().position(|(other, _)| *other == message) else { return };

        let (_, sent) = self.in_flight[position];
        self.hops = self.hops.max(sent + 1);

        // Any other message has waited for at least as long by now.
        let oldest = self.in_flight.iter().map(|(_, sent)| *sent).min().unwrap_or(sent);
        self.longest_flight = self.longest_flight.max(self.hops - oldest);

        if !matches!(action, Action::Duplicate(_)) {
            self.in_flight.remove(position);
        }
    }

    /// Forgets the messages that were lost, and adds the new ones. The messages of clients have no latency.
    fn follow_messages(&mut self, space: &StateSpace, state: &State) {
        let mut earlier = std::mem::take(&mut self.in_flight);

        for &id in &state.in_flight {
            let message = space.messages.get(id);
            if message.src.is_client() || message.dest.is_client() {
                continue;
            }

            let position = earlier.iter().position(|(other, _)| *other == id);
            self.in_flight.push(position.map_or((id, self.hops), |position| earlier.remove(position)));
        }
    }
}
