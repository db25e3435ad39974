//! Tracks *stranded* messages and calls: those for a node that has stopped since they were sent.
//!
//! A stranded message can be lost, whatever the bound on losses, or still arrive. A stranded call can
//! time out. Only what can make a difference is marked, since each mark keeps states apart.

use std::rc::Rc;

use super::Network;
use crate::model_check::{
    Action, State,
    hashing::FastMap,
    histories::{Histories, OpenCall},
    ids::{Address, MessageId, NodeIndex, StrandedId},
    messages::Messages,
};

/// The interned lists of stranded messages. Each list is sorted, and can contain a message as often as it is in flight.
pub(super) struct StrandedSets {
    all: Vec<Rc<[MessageId]>>,
    ids: FastMap<Rc<[MessageId]>, StrandedId>,
}

impl StrandedSets {
    pub(super) fn new() -> Self {
        let mut sets = Self { all: Vec::new(), ids: FastMap::default() };
        sets.intern(Vec::new());
        sets
    }

    fn get(&self, id: StrandedId) -> &[MessageId] {
        &self.all[id.index()]
    }

    fn intern(&mut self, mut messages: Vec<MessageId>) -> StrandedId {
        messages.sort_unstable();

        *self.ids.entry(messages.into()).or_insert_with_key(|messages| {
            self.all.push(Rc::clone(messages));
            StrandedId::new(self.all.len() - 1)
        })
    }
}

impl Network {
    #[inline]
    pub(crate) fn is_stranded(&self, state: &State, message: MessageId) -> bool {
        state.stranded != StrandedId::NONE && self.stranded.get(state.stranded).contains(&message)
    }

    /// Whether a message in flight can be lost without counting against the bound on losses. The request of a call is lost only
    /// with its timeout.
    #[inline]
    pub(crate) fn may_be_lost(&self, state: &State, message: MessageId, messages: &Messages) -> bool {
        self.is_stranded(state, message) && !messages.get(message).is_call()
    }

    /// Whether all copies of a message that are in flight are stranded.
    pub(crate) fn may_all_be_lost(&self, state: &State, message: MessageId) -> bool {
        state.stranded != StrandedId::NONE
            && copies(self.stranded.get(state.stranded), message) == copies(&state.in_flight, message)
    }

    /// Returns the next loss of a stranded message that is possible.
    pub(crate) fn next_free_loss(&self, state: &State, messages: &Messages) -> Option<Action> {
        let mut in_flight = state.in_flight.iter().copied().enumerate();
        let (_, message) = in_flight.find(|(position, message)| {
            self.may_be_lost(state, *message, messages)
                && self.is_next(*message, &state.in_flight[..*position], messages)
        })?;
        Some(Action::Lose(message))
    }

    /// Marks `calls` as stranded at a node, and also the other messages in flight to it if `do_losses_matter`. This replaces the
    /// node's earlier marks.
    pub(crate) fn strand(
        &mut self,
        state: &mut State,
        node: NodeIndex,
        calls: &[OpenCall],
        do_losses_matter: bool,
        messages: &Messages,
    ) {
        let mut stranded = self.stranded.get(state.stranded).to_vec();
        stranded.retain(|id| messages.get(*id).dest != Address::Node(node));

        if do_losses_matter {
            stranded.extend(state.in_flight.iter().filter(|id| {
                let message = messages.get(**id);
                message.dest == Address::Node(node) && !message.is_call()
            }));
        }

        stranded.extend(calls.iter().map(|call| call.request));
        state.stranded = self.stranded.intern(stranded);
    }

    /// Unmarks one stranded copy of a message. Returns whether there was one.
    #[inline]
    pub(crate) fn unstrand(&mut self, state: &mut State, message: MessageId) -> bool {
        if !self.is_stranded(state, message) {
            return false;
        }

        let mut stranded = self.stranded.get(state.stranded).to_vec();
        stranded.remove(stranded.binary_search(&message).expect("it is stranded"));
        state.stranded = self.stranded.intern(stranded);
        true
    }

    /// Removes the marks of messages that have arrived in the last step, and of calls that have ended.
    pub(crate) fn forget_settled(&mut self, state: &mut State, histories: &Histories, messages: &Messages) {
        let stranded = self.stranded.get(state.stranded);

        let is_left = |&(position, &id): &(usize, &MessageId)| {
            if messages.get(id).is_call() {
                return histories.is_open(state.history, id);
            }
            copies(&stranded[..position], id) < copies(&state.in_flight, id)
        };

        if !stranded.iter().enumerate().all(|entry| is_left(&entry)) {
            let left = stranded.iter().enumerate().filter(is_left).map(|(_, id)| *id).collect();
            state.stranded = self.stranded.intern(left);
        }
    }
}

fn copies(messages: &[MessageId], id: MessageId) -> usize {
    messages.iter().filter(|other| **other == id).count()
}
