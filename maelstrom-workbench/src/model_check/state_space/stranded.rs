//! What is stranded: the messages and the calls for a node that has stopped since they were sent.
//!
//! A stranded message can be lost, whatever the bound on losses, or still arrive. A stranded call can
//! [time out](super::timeouts). Only what can make a difference is marked, since each mark keeps states apart.

use std::rc::Rc;

use super::{Action, State, StateSpace};
use crate::model_check::{
    hashing::FastMap,
    histories::OpenCall,
    ids::{Address, MessageId, NodeIndex, StrandedId},
};

/// The table of sorted lists, in which a message can occur as often as it is in flight.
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

impl StateSpace {
    #[inline]
    pub(super) fn is_stranded(&self, state: &State, message: MessageId) -> bool {
        state.stranded != StrandedId::NONE && self.stranded.get(state.stranded).contains(&message)
    }

    /// Whether a message in flight can be lost for free. The request of a call is lost only with its timeout.
    #[inline]
    pub(crate) fn may_be_lost(&self, state: &State, message: MessageId) -> bool {
        self.is_stranded(state, message) && !self.messages.get(message).is_call()
    }

    /// Whether all copies of a message that are in flight are stranded.
    pub(super) fn may_all_be_lost(&self, state: &State, message: MessageId) -> bool {
        state.stranded != StrandedId::NONE
            && copies(self.stranded.get(state.stranded), message) == copies(&state.in_flight, message)
    }

    /// Returns the next loss of a stranded message that is possible.
    pub(crate) fn next_free_loss(&self, state: &State) -> Option<Action> {
        let mut in_flight = state.in_flight.iter().copied().enumerate();
        let (_, message) = in_flight.find(|(position, message)| {
            self.may_be_lost(state, *message) && self.is_next(*message, &state.in_flight[..*position])
        })?;
        Some(Action::Lose(message))
    }

    /// Marks what is for a node that stops, or is no member.
    pub(super) fn strand(&mut self, state: &mut State, node: NodeIndex) {
        let is_for_node = |space: &Self, id: MessageId| space.messages.get(id).dest == Address::Node(node);

        let mut stranded = self.stranded.get(state.stranded).to_vec();
        stranded.retain(|id| !is_for_node(self, *id));

        // Nothing else tells a message that is lost from one that stays in flight.
        let may_wait_for_it = self.histories.has_scenarios() && !self.setup.bounds.do_scenarios_give_up;
        if self.must_check_end(state) || may_wait_for_it {
            let in_flight = state.in_flight.iter().copied();
            stranded
                .extend(in_flight.filter(|id| is_for_node(self, *id) && !self.messages.get(*id).is_call()));
        }

        for call in self.histories.open_calls(state.history, &self.messages) {
            if is_for_node(self, call.request) && self.is_worth_stranding(state, call) {
                stranded.push(call.request);
            }
        }
        state.stranded = self.stranded.intern(stranded);
    }

    /// Removes one mark of a message. Returns whether it had any.
    #[inline]
    pub(super) fn unstrand(&mut self, state: &mut State, message: MessageId) -> bool {
        if !self.is_stranded(state, message) {
            return false;
        }

        let mut stranded = self.stranded.get(state.stranded).to_vec();
        stranded.remove(stranded.binary_search(&message).expect("it is stranded"));
        state.stranded = self.stranded.intern(stranded);
        true
    }

    /// Removes the marks of messages that have arrived in the last step, and of calls that have ended.
    pub(super) fn forget_settled(&mut self, state: &mut State) {
        let stranded = self.stranded.get(state.stranded);

        let is_left = |&(position, &id): &(usize, &MessageId)| {
            if self.messages.get(id).is_call() {
                return self.histories.is_open(state.history, id);
            }
            copies(&stranded[..position], id) < copies(&state.in_flight, id)
        };

        if !stranded.iter().enumerate().all(|entry| is_left(&entry)) {
            let left = stranded.iter().enumerate().filter(is_left).map(|(_, id)| *id).collect();
            state.stranded = self.stranded.intern(left);
        }
    }

    fn is_worth_stranding(&mut self, state: &State, call: OpenCall) -> bool {
        let request = self.messages.get(call.request);
        if state.in_flight.iter().any(|id| self.messages.get(*id).is_reply_to(request)) {
            return false;
        }

        // A load that loses a request is only another load.
        let has_arrived = !state.in_flight.contains(&call.request);
        (has_arrived || self.histories.is_scenario(call.client)) && self.goes_on_after(state, call)
    }
}

fn copies(messages: &[MessageId], id: MessageId) -> usize {
    messages.iter().filter(|other| **other == id).count()
}
