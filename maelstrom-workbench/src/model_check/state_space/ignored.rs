//! Messages that their receiver ignores.
//!
//! The search leaves them in flight, which saves a state for each subset of them. Every step that could follow
//! their delivery is still possible, so no invariant is missed. The end of a trace is another matter: a message
//! that has an effect again, as after a restart, can repair what its earlier delivery would have left broken.

use super::{Action, Choice, State, StateSpace};
use crate::model_check::{ids::MessageId, trace::Outcome};

impl StateSpace {
    /// Whether some end of a trace would be missed without an action that is ignored. It `may_draw` another outcome.
    ///
    /// An ignored message is delivered at the last moment: before a step that gives it an effect again.
    pub(crate) fn is_needed_for_ends(
        &mut self,
        state: &State,
        action: Action,
        may_draw: bool,
        all: &[Action],
    ) -> bool {
        let Action::Deliver(message) = action else { return false };

        may_draw || all.iter().any(|&other| self.revives(state, other, message))
    }

    /// Whether a delivery is ignored, whatever its outcome.
    fn ignores(&mut self, state: &State, message: MessageId) -> bool {
        let action = Action::Deliver(message);
        if self.is_needless(state, action) {
            return true;
        }

        let applied = self.apply(&mut state.clone(), Choice { action, outcome: Outcome::FIRST });
        applied.is_ignored && applied.outcomes == 1
    }

    /// Whether an ignored message has an effect after an action.
    fn revives(&mut self, state: &State, action: Action, message: MessageId) -> bool {
        let is_at_receiver = action.actor(&self.messages) == Some(self.messages.get(message).dest);
        if !is_at_receiver && !self.has_synchronized_clocks || self.is_needless(state, action) {
            return false;
        }

        let mut outcomes = 0..1;
        while let Some(outcome) = outcomes.next().map(Outcome) {
            let mut next = state.clone();
            outcomes.end = self.apply(&mut next, Choice { action, outcome }).outcomes;

            let can_arrive = next.in_flight.contains(&message) && self.check_nodes(&next).is_ok();
            if can_arrive && !self.ignores(&next, message) {
                return true;
            }
        }
        false
    }
}
