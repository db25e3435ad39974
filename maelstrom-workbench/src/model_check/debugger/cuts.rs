//! The links that are cut in the step debugger: those of the nodes that the user has isolated, and those of a
//! partition that remains from the timed run.
//!
//! A trace knows no partitions. So a cut is a part of the [`Place`], and all that gets into a trace is the loss of each message.

use super::{ByHand, query::Place, tree::PointId};
use crate::{
    harness::nemesis::{Effect, FaultKind},
    model_check::{Action, Address, NodeIndex, Setup},
};

/// The link faults that are still active at the end of the timed run: partitions, also one-way, and links that hold messages
/// back.
pub(super) struct Partition(Vec<Effect>);

impl Partition {
    pub(super) fn of_prefix(setup: &Setup) -> Self {
        let faults = setup.prefix.iter().flat_map(|prefix| prefix.run.fault_windows());
        let lasting = faults.filter(|fault| fault.windows.iter().any(|(_, end)| end.is_none()));

        Self(lasting.map(|fault| fault.effect).filter(|effect| drops(effect) || holds(effect)).collect())
    }

    pub(super) fn has_kind(kind: FaultKind) -> bool {
        matches!(kind, FaultKind::Partition | FaultKind::OneWay | FaultKind::Hold)
    }

    /// Returns a short description, if there is a partition.
    pub(super) fn label(&self) -> Option<String> {
        match &self.0[..] {
            [] => None,
            [effect @ (Effect::Partition(_) | Effect::HeldBetween(_))] => Some(effect.label()),
            _ => Some("blocked links".to_owned()),
        }
    }
}

impl ByHand {
    /// Returns the point on the path to `place` at which the partition healed: the point that `place` names, or else the one
    /// before the first delivery across the partition. Saved steps can contain such a delivery.
    pub(super) fn healing_point(&self, place: &Place) -> Option<PointId> {
        let path = self.tree.path(place.at);
        let after = path.iter().find(|edge| {
            let action = edge.transition.choice.action;
            let is_across = !matches!(action, Action::Lose(_)) && self.effects_on(action).next().is_some();
            is_across || place.healed == Some(edge.from)
        });

        after.map(|edge| edge.from).or(place.healed.filter(|healed| *healed == place.at))
    }

    /// Whether an action would deliver a message over a link that is cut.
    pub(super) fn is_blocked(&self, place: &Place, action: Action) -> bool {
        let is_partitioned = place.healed.is_none() && self.effects_on(action).next().is_some();
        !matches!(action, Action::Lose(_)) && (is_partitioned || self.is_isolated(place, action))
    }

    /// Drops the messages in flight on the links that are cut, and returns the point after that. Messages that a link only holds
    /// back stay in flight.
    pub(super) fn lose_cut_messages(&mut self, place: &Place, mut at: PointId) -> PointId {
        loop {
            let loss = self.choices(at).into_iter().find(|choice| {
                let is_dropped = place.healed.is_none() && self.effects_on(choice.action).any(drops);
                matches!(choice.action, Action::Lose(_))
                    && (is_dropped || self.is_isolated(place, choice.action))
            });

            let Some(loss) = loss else { return at };
            at = self.choose(at, loss);
        }
    }

    fn is_isolated(&self, place: &Place, action: Action) -> bool {
        self.link_of(action).is_some_and(|ends| ends.iter().any(|node| place.isolated.contains(node)))
    }

    /// Returns the effects of the partition on the message of an action.
    fn effects_on(&self, action: Action) -> impl Iterator<Item = &Effect> {
        let link = self.link_of(action).map(|ends| ends.map(|node| &self.space.setup.nodes()[node.index()]));
        self.partition.0.iter().filter(move |effect| link.is_some_and(|[src, dest]| effect.blocks(src, dest)))
    }

    /// Returns the sender and the receiver of an action's message, if those are two nodes.
    fn link_of(&self, action: Action) -> Option<[NodeIndex; 2]> {
        let message = self.space.messages.get(action.message()?);

        match (message.src, message.dest) {
            (Address::Node(src), Address::Node(dest)) if src != dest => Some([src, dest]),
            _ => None,
        }
    }
}

fn drops(effect: &Effect) -> bool {
    matches!(effect, Effect::Partition(_) | Effect::Blocked { .. })
}

fn holds(effect: &Effect) -> bool {
    matches!(effect, Effect::HeldBetween(_) | Effect::Held { .. })
}
