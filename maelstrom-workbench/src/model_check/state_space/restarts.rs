//! Transitions in which a node stops or starts: kills, and changes such as upgrades.

use super::{State, StateSpace, transitions::Applied};
use crate::{
    base::layout::NodeChange,
    model_check::{
        ids::{Address, NodeIndex},
        local_steps::{Cause, Input},
        participant::init_of,
        trace::Outcome,
    },
};

impl StateSpace {
    pub(super) fn kill(&mut self, state: &mut State, node: NodeIndex, outcome: Outcome) -> Applied {
        state.budget.kills.spend();
        self.observe_restart(state, node, None);
        self.restart(state, node, Input { cause: Cause::Start, outcome })
    }

    pub(super) fn change(
        &mut self,
        state: &mut State,
        change: NodeChange,
        node: NodeIndex,
        outcome: Outcome,
    ) -> Applied {
        state.roster = self.rosters.after(state.roster, change, node);
        self.observe_restart(state, node, Some(change));

        let cause = if change == NodeChange::Join {
            let init = init_of(node, self.setup.nodes(), self.rosters.get(state.roster));
            Cause::Join(self.messages.intern_init(&init))
        } else {
            Cause::Change(change)
        };
        self.restart(state, node, Input { cause, outcome })
    }

    /// Messages to a node are lost with its connections, as in a timed run. Without an order they can stay in flight
    /// instead, since one that arrives last or never is as good as lost.
    fn restart(&mut self, state: &mut State, node: NodeIndex, input: Input) -> Applied {
        if self.has_ordered_links || !self.rosters.get(state.roster).is_member(node.index()) {
            let lost = state.in_flight.extract_if(.., |id| {
                let message = self.messages.get(*id);
                message.dest == Address::Node(node) && !message.src.is_client()
            });
            self.last_dropped.extend(lost);
        }

        Applied { is_ignored: false, ..self.step_server(state, Address::Node(node), input) }
    }
}
