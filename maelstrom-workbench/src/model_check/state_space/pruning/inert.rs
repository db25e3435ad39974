//! Inert messages, which change nothing whenever they arrive: the partial-order [reduction](crate::model_check::reductions).
//!
//! A reply is inert once nobody awaits it. Any other message is inert if its handler changes nothing and sends nothing but
//! such a reply. The message has to be inert in every later state of its receiver, which is verified as these states are found.
//!
//! These deliveries are real steps, so each state that the search visits can occur.

use super::Pruning;
use crate::model_check::{
    ids::{Address, MessageId},
    local_steps::Verified,
    messages::Messages,
    reductions::Refutation,
    state_space::{Clients, Servers, State},
};

/// The number of steps that verifying may execute beyond those of the search.
const FREE_STEPS: usize = 5_000;
/// The number of states that the search visits in about the time that executing one step takes.
const STATES_PER_STEP: usize = 10;

impl Pruning {
    #[inline]
    pub(crate) fn is_inert(
        &self,
        state: &State,
        id: MessageId,
        servers: &mut Servers,
        messages: &mut Messages,
    ) -> bool {
        let message = messages.get(id);
        let Address::Node(dest) = message.dest else { return false };

        if let Some(request) = message.in_reply_to {
            return !message.src.is_client() && servers.local(state, dest).ignores_reply_to(request);
        }

        // Delivering a request early also sends its reply early, so the sender must have stopped waiting for that.
        let Address::Node(src) = message.src else { return false };
        message.msg_id.is_none_or(|request| servers.local(state, src).ignores_reply_to(request))
            && servers.local(state, dest).is_compared()
            && self.reductions.may_settle(message)
            && servers.is_inert(state, dest, id, messages)
    }

    /// Verifies that the messages that were settled are inert in all later states so far. Otherwise the search
    /// [must stop](Self::must_stop).
    pub(crate) fn verify_inert(
        &mut self,
        states: usize,
        servers: &mut Servers,
        clients: &Clients,
        messages: &mut Messages,
    ) {
        let search_steps = servers.executed_steps() - self.verification_steps;
        let max_steps = FREE_STEPS + search_steps + states / STATES_PER_STEP;

        for node in servers.node_indices() {
            while !self.must_stop(servers, clients)
                && let Some(verified) = servers.nodes[node.index()].verify_next(messages)
            {
                self.verification_steps = servers.executed_steps() - search_steps;

                self.refutation = match verified {
                    Verified::Revives(id) => {
                        Some(Refutation::RevivingType(messages.get(id).label().kind.clone()))
                    }
                    Verified::StaysInert => {
                        (self.verification_steps > max_steps).then_some(Refutation::CostlyVerification)
                    }
                };
            }
        }
    }
}
