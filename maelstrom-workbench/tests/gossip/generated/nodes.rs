//! The nodes, which all take the same requests.

use std::collections::BTreeSet;

use maelstrom::{Gossip, NodeId};

use super::{
    case::Tuning,
    specification::{Change, Facts, Leaf, Place, Value},
    types::{NewState, OldState, Piece},
};

pub(super) type New = TwoFields<NewState>;

pub(super) struct OneField {
    tuning: Tuning,
    state: Gossip<OldState>,
}

#[maelstrom::node(gossip(state(
    peers = self.tuning.peers,
    durable = self.tuning.durable,
    message_bytes = self.tuning.message_bytes(),
    buffer_bytes = self.tuning.buffer_bytes(),
)))]
impl OneField {
    #[init]
    fn new(tuning: Tuning) -> Self {
        Self { tuning, state: Gossip::default() }
    }

    #[rpc]
    fn link(&mut self, peers: Vec<NodeId>) {
        self.state.set_peers(peers);
    }

    #[rpc(reply(is_made))]
    fn change(&mut self, change: Change) -> bool {
        make(&mut self.state, &change)
    }

    #[rpc(reply(facts))]
    fn read(&self) -> Facts {
        facts_of(&*self.state)
    }
}

pub(super) struct TwoFields<S: Piece> {
    tuning: Tuning,
    state: Gossip<S>,
    /// Always durable, since a rollback may leave no node that has the field.
    added: Gossip<BTreeSet<Value>>,
}

#[maelstrom::node(gossip(
    state(
        peers = self.tuning.peers,
        durable = self.tuning.durable,
        message_bytes = self.tuning.message_bytes(),
        buffer_bytes = self.tuning.buffer_bytes(),
    ),
    added(peers = self.tuning.peers, durable),
))]
impl<S: Piece> TwoFields<S> {
    #[init]
    fn new(tuning: Tuning) -> Self {
        Self { tuning, state: Gossip::default(), added: Gossip::default() }
    }

    #[rpc]
    pub(super) fn link(&mut self, peers: Vec<NodeId>) {
        self.state.set_peers(&peers);
        self.added.set_peers(peers);
    }

    #[rpc(reply(is_made))]
    pub(super) fn change(&mut self, change: Change) -> bool {
        if let Change::Write(Place { leaf: Leaf::AddedSet, .. }, value) = change {
            self.added.insert(value);
            return true;
        }
        make(&mut self.state, &change)
    }

    #[rpc(reply(facts))]
    pub(super) fn read(&self) -> Facts {
        let place = Place { path: Vec::new(), leaf: Leaf::AddedSet };
        let added = self.added.iter().map(|value| (place.clone(), value.clone()));

        added.chain(facts_of(&*self.state)).collect()
    }
}

/// Makes a change, unless it removes an element that the node does not see. Returns whether it was made.
fn make<S: Piece>(state: &mut Gossip<S>, change: &Change) -> bool {
    if let Change::RemoveElement(_, number) = change
        && !facts_of(&**state)
            .iter()
            .any(|(place, value)| place.leaf == Leaf::OrSet && value.number == *number)
    {
        return false;
    }

    S::change(state.edit(), change.path(), change);
    true
}

fn facts_of(state: &impl Piece) -> Facts {
    let mut facts = Facts::new();
    state.list(&[], &mut facts);
    facts
}
