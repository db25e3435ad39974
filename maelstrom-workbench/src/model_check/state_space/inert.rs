//! Inert messages: those that change nothing, whenever they arrive. The search delivers them at once, and not in every order.
//!
//! A reply is inert once nobody awaits it. Any other message is inert if its handler changes nothing and sends nothing but
//! such a reply. It has to be so in every later state of its receiver, which is verified as these states are found.
//!
//! These deliveries are real steps, so each state that the search visits can occur.

use super::{Action, State, StateSpace};
use crate::model_check::{
    ids::{Address, MessageId, NodeIndex},
    local_steps::{LocalState, Verified},
    reductions::Refutation,
};

/// The number of steps that verifying may execute beyond those of the search.
const FREE_STEPS: usize = 5_000;
/// A step takes about as long as the search needs for this many states.
const STATES_PER_STEP: usize = 10;

impl StateSpace {
    /// Delivers the messages that have become inert by a step of `actor`, and passes each to `delivered`.
    #[inline]
    pub(crate) fn settle(
        &mut self,
        state: &mut State,
        actor: Option<Address>,
        mut delivered: impl FnMut(MessageId),
    ) {
        let Some(actor) = actor.filter(|_| self.reductions.settles_replies) else { return };

        let mut position = 0;
        while position < state.in_flight.len() {
            let id = state.in_flight[position];
            let message = self.messages.get(id);

            let may_have_changed = message.src == actor || message.dest == actor;
            if may_have_changed && self.is_inert(state, id) && self.is_next(id, &state.in_flight[..position])
            {
                self.apply(state, Action::Deliver(id).into());
                delivered(id);
            } else {
                position += 1;
            }
        }
    }

    /// Verifies that the messages that were settled are inert in all later states so far. Otherwise the search
    /// [must stop](Self::must_stop).
    pub(crate) fn verify_inert(&mut self, states: usize) {
        let search_steps = self.executed_steps() - self.verification_steps;
        let max_steps = FREE_STEPS + search_steps + states / STATES_PER_STEP;

        for node in 0..self.nodes.len() {
            while !self.must_stop()
                && let Some(verified) = self.nodes[node].verify_next(&mut self.messages)
            {
                self.verification_steps = self.executed_steps() - search_steps;

                self.refutation = match verified {
                    Verified::Revives(id) => {
                        Some(Refutation::RevivingType(self.messages.get(id).label().kind.clone()))
                    }
                    Verified::StaysInert => {
                        (self.verification_steps > max_steps).then_some(Refutation::CostlyVerification)
                    }
                };
            }
        }
    }

    #[inline]
    fn is_inert(&mut self, state: &State, id: MessageId) -> bool {
        let message = self.messages.get(id);
        let Address::Node(dest) = message.dest else { return false };

        if let Some(request) = message.in_reply_to {
            return !message.src.is_client() && self.local(state, dest).ignores_reply_to(request);
        }

        let Address::Node(src) = message.src else { return false };
        message.msg_id.is_none_or(|request| self.local(state, src).ignores_reply_to(request))
            && self.local(state, dest).is_compared()
            && self.reductions.may_settle(message)
            && self.nodes[dest.index()].is_inert(state.nodes[dest.index()], id, &mut self.messages)
    }

    #[inline]
    fn local(&self, state: &State, node: NodeIndex) -> &LocalState {
        self.nodes[node.index()].state(state.nodes[node.index()])
    }
}
