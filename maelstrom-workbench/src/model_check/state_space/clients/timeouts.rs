//! Timeouts of clients. A call times out if it is stranded, or if no reply can come in time: nothing is
//! in flight, and no timer is due before.
//!
//! A reply that is only slow never causes one. A test may rely on that, as it does in a timed run with a short latency.

use std::time::Duration;

use super::Clients;
use crate::{
    model_check::{
        State,
        histories::OpenCall,
        ids::{Address, MessageId, NodeIndex},
        messages::Messages,
    },
    timed::backend::CALL_TIMEOUT,
};

impl Clients {
    pub(crate) fn may_time_out(&mut self, state: &State, call: OpenCall, messages: &mut Messages) -> bool {
        !self.histories.is_out_of_timeouts(state.history, call.client, messages)
            && self.goes_on_after(state, call, messages)
    }

    /// Whether a search can skip the timeout of this request. For a client without a script, another client can send the same
    /// requests, unless the bound on concurrency is reached.
    pub(crate) fn is_needless_timeout(&self, state: &State, request: MessageId, messages: &Messages) -> bool {
        let Address::Client(client) = messages.get(request).src else { return true };
        !self.histories.is_scripted(client) && !self.is_held_up_by_concurrency(state.history, messages)
    }

    /// Returns how long the client of a call waits, if that is known.
    pub(crate) fn call_timeout(
        &self,
        state: &State,
        call: OpenCall,
        messages: &Messages,
    ) -> Option<Duration> {
        if self.histories.is_scenario(call.client) {
            self.histories.call_timeout(state.history, call.client, messages)
        } else {
            Some(CALL_TIMEOUT)
        }
    }

    /// Returns the open calls of scenarios that would go on after a timeout.
    pub(crate) fn persistent_calls(&mut self, state: &State, messages: &mut Messages) -> Vec<OpenCall> {
        if !self.histories.has_scenarios() {
            return Vec::new();
        }

        let mut calls = self.histories.open_calls(state.history, messages);
        calls.retain(|call| {
            self.histories.is_scenario(call.client) && self.goes_on_after(state, *call, messages)
        });
        calls
    }

    /// Returns the calls to mark as stranded when a node stops: the open ones that it has received, and those still in flight
    /// whose timeout can make a difference.
    pub(crate) fn calls_to_strand(
        &mut self,
        state: &State,
        node: NodeIndex,
        messages: &mut Messages,
    ) -> Vec<OpenCall> {
        let mut calls = self.histories.open_calls(state.history, messages);
        calls.retain(|call| {
            messages.get(call.request).dest == Address::Node(node)
                && self.is_worth_stranding(state, *call, messages)
        });
        calls
    }

    fn is_worth_stranding(&mut self, state: &State, call: OpenCall, messages: &mut Messages) -> bool {
        let request = messages.get(call.request);
        if state.in_flight.iter().any(|id| messages.get(*id).is_reply_to(request)) {
            return false;
        }

        // A load that loses a request is only another load.
        let has_arrived = !state.in_flight.contains(&call.request);
        has_arrived || self.histories.is_scenario(call.client) && self.goes_on_after(state, call, messages)
    }

    fn goes_on_after(&mut self, state: &State, call: OpenCall, messages: &mut Messages) -> bool {
        !self.histories.is_scripted(call.client)
            || self.histories.goes_on_after(state.history, call, messages)
    }
}
