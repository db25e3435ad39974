//! The order of messages in flight.
//!
//! On ordered links, the messages of each link are a queue, and something happens only to its first one. To lose a
//! later one would lead to no other state than to lose it when it is the first.

use super::Network;
use crate::model_check::{State, ids::MessageId, messages::Messages};

impl Network {
    /// Forgets all that does not matter about the order in which messages were sent, so that equal states are
    /// recognised.
    #[inline]
    pub(crate) fn normalize(&self, state: &mut State, messages: &Messages) {
        if self.has_ordered_links {
            sort_by_link(state, messages);
        } else {
            state.in_flight.sort_unstable();
        }
    }

    /// Puts messages into an order that does not depend on their ids, which differ in a replay.
    pub(crate) fn sort_for_delivery(&self, state: &mut State, messages: &Messages) {
        if self.has_ordered_links {
            return sort_by_link(state, messages);
        }

        state.in_flight.sort_by_key(|id| {
            let message = messages.get(*id);
            (message.sort_key(), &message.line)
        });
    }

    /// Whether a message can be delivered, lost or duplicated next, given the `earlier` messages in flight.
    #[inline]
    pub(crate) fn is_next(&self, message: MessageId, earlier: &[MessageId], messages: &Messages) -> bool {
        if self.has_ordered_links {
            let link = messages.get(message).link;
            return earlier.iter().rev().all(|other| messages.get(*other).link != link);
        }

        // Two copies of a message are interchangeable, so only the first can be chosen.
        earlier.last() != Some(&message)
    }
}

/// Sorts the messages in flight by their link. The sort is stable, so each link keeps its order.
fn sort_by_link(state: &mut State, messages: &Messages) {
    state.in_flight.sort_by_key(|id| messages.get(*id).link);
}
