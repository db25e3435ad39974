//! The intermediate states while the shared clock advances, which only assumptions see.
//!
//! With one clock, a timer fires the earlier timers of other nodes in the same step. An assumption has to end the trace if it is false between
//! them. So the clock first advances from one such timer to the next. That uses up no bound, and no property sees these states. Hence an assumption that
//! always holds hides no failure. The [bound on delays](super::delays) learns when each of these timers has fired, and so skips a few more
//! orders that no run has. A node whose timers draw random numbers twice within a jump gets other ones.
//!
//! Only the time until the node's next timer is split. If that timer does nothing, the step goes on to the node's later timers in one piece.

use std::time::Duration;

use super::{Action, State, StateSpace};
use crate::model_check::{
    ids::{Address, NodeIndex},
    local_steps::Input,
};

/// The least time by which a clock advances, as for a timer that is due already.
const MIN_WAIT: Duration = Duration::from_nanos(1);

impl StateSpace {
    /// Lets the timers fire that precede the timer of an action. Returns whether the trace goes on to that action.
    #[inline]
    pub(super) fn fire_earlier_timers(&mut self, state: &mut State, action: Action) -> bool {
        match action {
            Action::Timer(node) | Action::NextTimer(node) | Action::TimerAndKill(node)
                if self.rules.has_synchronized_clocks && self.properties.monitor.has_assumptions() =>
            {
                self.advance_until_timer(state, node)
            }
            _ => true,
        }
    }

    fn advance_until_timer(&mut self, state: &mut State, node: NodeIndex) -> bool {
        let mut left = self.servers.timer(state, node).unwrap_or_default();
        let mut has_advanced = false;

        loop {
            // A node that is always busy would let the clock advance by a nanosecond at a time.
            let timers = self.next_timers(state).filter(|timer| !has_advanced || !timer.is_zero());
            let Some(wait) = timers.min().map(|timer| timer.max(MIN_WAIT)).filter(|wait| *wait < left) else {
                return true;
            };

            left = left.saturating_sub(wait);
            has_advanced = true;
            self.advance_all_clocks(state, wait, left);

            if !self.is_ruled_out(state) {
                self.properties.observe_assumptions(state, &mut self.servers, &self.messages);
            }
            if self.is_ruled_out(state) || self.servers.check_nodes(state).is_err() {
                return false;
            }
        }
    }

    /// Advances the clocks of all nodes by `wait`. `left` is the time that remains of the clock jump afterwards.
    fn advance_all_clocks(&mut self, state: &mut State, wait: Duration, left: Duration) {
        self.pass_time_of_arrivals(state, wait);
        self.rest_of_jump = left;

        for node in self.servers.node_indices() {
            self.step_server(state, Address::Node(node), Input::wait(wait));
        }
        self.rest_of_jump = Duration::ZERO;
    }
}
