//! Timeouts of clients. A call times out if it is [stranded](super::stranded), or if no reply can come in time: nothing is
//! in flight, and no timer is due before.
//!
//! A reply that is only slow never causes one. A test may rely on that, as it does in a timed run with a short latency.

use std::time::Duration;

use super::{Action, State, StateSpace, transitions::Applied};
use crate::{
    model_check::{
        histories::OpenCall,
        ids::{Address, MessageId},
        reductions::Refutation,
    },
    timed::host::CALL_TIMEOUT,
};

impl StateSpace {
    pub(super) fn list_timeouts(&mut self, state: &State, actions: &mut Vec<Action>) {
        for call in self.histories.open_calls(state.history, &self.messages) {
            let is_in_vain = self.is_stranded(state, call.request)
                || state.in_flight.is_empty() && self.ends_before_timers(state, call);

            if is_in_vain && self.may_time_out(state, call) {
                actions.push(Action::TimeOut(call.request));
            }
        }
    }

    /// Whether a timeout would lead somewhere new if nothing were in flight.
    pub(crate) fn awaits_timeout(&mut self, state: &State) -> bool {
        self.histories.open_calls(state.history, &self.messages).into_iter().any(|call| {
            self.ends_before_timers(state, call)
                && !self.is_needless_timeout(state, call.request)
                && self.may_time_out(state, call)
        })
    }

    /// Whether a scenario might go on after a restart has lost a message that was not marked as stranded.
    pub(crate) fn may_miss_timeouts(&mut self) -> bool {
        let has_unmarked_losses = self.setup.bounds.do_scenarios_give_up
            && self.histories.has_scenarios()
            && self.has_restarts()
            && !self.has_end_checks();

        has_unmarked_losses && !self.must_stop() && self.histories.has_persistent_scenario(&mut self.messages)
    }

    /// Another client can do the same as one without a script, unless too many of them wait.
    pub(super) fn is_needless_timeout(&self, state: &State, request: MessageId) -> bool {
        let Address::Client(client) = self.messages.get(request).src else { return true };
        !self.histories.is_scripted(client) && !self.is_held_up_by_concurrency(state.history)
    }

    pub(super) fn time_out(&mut self, state: &mut State, request: MessageId) -> Applied {
        let Address::Client(client) = self.messages.get(request).src else {
            unreachable!("clients time out")
        };

        // Its client can't tell that it was lost, so the operation has begun.
        if state.in_flight.contains(&request) {
            state.remove(request);
            state.history = self.histories.request_arrived(state.history, request);
            self.last_dropped.push(request);
        }

        let timeout = self.messages.timeout(request);
        self.deliver_reply(state, client, timeout)
    }

    pub(super) fn goes_on_after(&mut self, state: &State, call: OpenCall) -> bool {
        !self.histories.is_scripted(call.client)
            || self.histories.goes_on_after(state.history, call, &mut self.messages)
    }

    /// Returns how long the client of a call waits, if that is known.
    pub(super) fn patience(&self, state: &State, call: OpenCall) -> Option<Duration> {
        if self.histories.is_scenario(call.client) {
            self.histories.patience(state.history, call.client, &self.messages)
        } else {
            Some(CALL_TIMEOUT)
        }
    }

    fn may_time_out(&mut self, state: &State, call: OpenCall) -> bool {
        !self.histories.is_out_of_timeouts(state.history, call.client, &self.messages)
            && self.goes_on_after(state, call)
    }

    /// Whether a client stops waiting before any node does something by itself. Clients wait for the handshake.
    fn ends_before_timers(&mut self, state: &State, call: OpenCall) -> bool {
        let next_timer = self.node_indices().filter_map(|node| self.timer(state, node)).min();
        let patience = self.patience(state, call);

        let is_tie =
            patience.zip(next_timer).is_some_and(|(one, other)| one.as_millis() == other.as_millis());
        if is_tie && self.reductions.freezes_time {
            self.refutation = Some(Refutation::TimeMatters);
        }

        let is_first = |timer| patience.is_some_and(|patience| patience < timer);
        next_timer.is_none_or(is_first) && self.starting_node(state).is_none()
    }
}
