//! The network: how messages enter and leave a state, their order on [`links`], and which are [`stranded`].

mod links;
mod stranded;

use self::stranded::StrandedSets;
use super::State;
use crate::{
    base::layout::Roster,
    model_check::{
        Setup,
        ids::{Address, MessageId, NodeIndex},
        messages::{Message, Messages},
        prefix::Unfinished,
    },
};

/// The rules for messages in flight, and the traffic of the last transition.
pub(in crate::model_check) struct Network {
    pub(crate) has_ordered_links: bool,
    stranded: StrandedSets,
    /// The messages and the open requests that a timed prefix has left.
    pub(crate) unfinished: Unfinished,
    /// The messages that were sent in the last transition, or at the start.
    pub(crate) last_sent: Vec<MessageId>,
    /// The messages that were lost in the last transition because their receiver had stopped.
    pub(super) last_dropped: Vec<MessageId>,
}

impl Network {
    pub(super) fn new(setup: &Setup, messages: &mut Messages) -> Self {
        let has_ordered_links = setup.test.config.layout.ordered_links;
        let unfinished = setup.prefix.as_ref().map(|prefix| prefix.unfinished(messages, has_ordered_links));

        Self {
            has_ordered_links,
            stranded: StrandedSets::new(),
            unfinished: unfinished.unwrap_or_default(),
            last_sent: Vec::new(),
            last_dropped: Vec::new(),
        }
    }

    /// Adds the first requests of clients to the initial state, and the messages that a timed prefix has left.
    pub(super) fn start(&mut self, state: &mut State, requests: &[MessageId]) {
        state.in_flight.splice(..0, requests.iter().copied());
        self.last_sent.clone_from(&state.in_flight);

        state.in_flight.extend(self.unfinished.in_flight.iter().map(|sent| sent.message));
        state.in_flight.extend(&self.unfinished.unsent);
    }

    /// Forgets the traffic of the last transition.
    #[inline]
    pub(super) fn begin_transition(&mut self) {
        self.last_sent.clear();
        self.last_dropped.clear();
    }

    #[inline]
    pub(super) fn send(&mut self, state: &mut State, message: MessageId) {
        self.last_sent.push(message);
        state.in_flight.push(message);
    }

    #[inline]
    pub(super) fn send_all(&mut self, state: &mut State, sent: &[MessageId]) {
        self.last_sent.extend_from_slice(sent);
        state.in_flight.extend_from_slice(sent);
    }

    /// Notes a reply to a local client, which is never in flight.
    #[inline]
    pub(super) fn send_locally(&mut self, reply: MessageId) {
        self.last_sent.push(reply);
    }

    /// Notes a message that is lost at once, since its receiver is not a member.
    pub(super) fn send_to_absent_node(&mut self, message: MessageId) {
        self.last_sent.push(message);
        self.last_dropped.push(message);
    }

    /// Loses a request in flight whose receiver has stopped.
    pub(super) fn drop_request(&mut self, state: &mut State, request: MessageId) {
        state.remove(request);
        self.last_dropped.push(request);
    }

    /// Loses the messages that servers have sent to a node.
    pub(super) fn disconnect(&mut self, state: &mut State, node: NodeIndex, messages: &Messages) {
        let lost = state.in_flight.extract_if(.., |id| {
            let message = messages.get(*id);
            message.dest == Address::Node(node) && !message.src.is_client()
        });
        self.last_dropped.extend(lost);
    }
}

/// Removes the messages for nodes that are not members. A client's request stays: its operation begins only when it
/// arrives.
pub(super) fn remove_undeliverable(state: &mut State, roster: &Roster, messages: &Messages) {
    state.in_flight.retain(|id| match messages.get(*id) {
        Message { src, dest: Address::Node(node), .. } => src.is_client() || roster.is_member(node.index()),
        _ => true,
    });
}
