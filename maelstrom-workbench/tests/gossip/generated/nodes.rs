//! The node types of the generated tests. All accept the same requests, except for one that concerns the
//! added field.

use std::{
    any::Any,
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind},
};

use maelstrom::{Gossip, Node, NodeId, gossip::Merge};

use super::{
    case::Tuning,
    change::{Change, Facts, View},
    receipts::Receipt,
    types::{NewState, OldState, Piece},
};

/// A node that the test can read between any two steps.
pub(super) trait Readable: Node<Config = Tuning, State = Self> {
    fn view(&self) -> View;

    /// Returns the state, if it is that of the new version.
    fn new_state(&self) -> Option<&NewState>;
}

#[derive(Default, Merge)]
struct Receipted<S: Merge> {
    receipts: BTreeSet<Receipt>,
    content: S,
}

pub(super) struct OneField {
    tuning: Tuning,
    state: Gossip<Receipted<OldState>>,
}

#[maelstrom::node(gossip(state(
    peers = self.tuning.peers,
    durable = self.tuning.durable,
    message_bytes = self.tuning.message_bytes,
    buffer_bytes = self.tuning.buffer_bytes,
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

    #[rpc]
    fn forget(&mut self, peer: NodeId) {
        self.state.forget_peer(peer);
    }

    #[rpc]
    fn change(&mut self, first: Receipt, changes: Vec<Change>, refused: Vec<Receipt>) {
        make(&mut self.state, first, &changes, &refused);
    }
}

pub(super) struct TwoFields<S: Piece> {
    tuning: Tuning,
    state: Gossip<Receipted<S>>,
    /// Always durable, since a rollback may leave no node that has the field.
    added: Gossip<BTreeSet<Receipt>>,
}

#[maelstrom::node(gossip(
    state(
        peers = self.tuning.peers,
        durable = self.tuning.durable,
        message_bytes = self.tuning.message_bytes,
        buffer_bytes = self.tuning.buffer_bytes,
    ),
    added(peers = self.tuning.peers, durable),
))]
impl<S: Piece> TwoFields<S> {
    #[init]
    fn new(tuning: Tuning) -> Self {
        Self { tuning, state: Gossip::default(), added: Gossip::default() }
    }

    #[rpc]
    fn link(&mut self, peers: Vec<NodeId>) {
        self.state.set_peers(&peers);
        self.added.set_peers(peers);
    }

    #[rpc]
    fn forget(&mut self, peer: NodeId) {
        self.state.forget_peer(peer);
    }

    #[rpc]
    fn change(&mut self, first: Receipt, changes: Vec<Change>, refused: Vec<Receipt>) {
        make(&mut self.state, first, &changes, &refused);
    }

    #[rpc]
    fn add(&mut self, receipt: Receipt) {
        self.added.insert(receipt);
    }
}

impl Readable for OneField {
    fn view(&self) -> View {
        view_of(&self.state)
    }

    fn new_state(&self) -> Option<&NewState> {
        None
    }
}

impl<S: Piece> Readable for TwoFields<S> {
    fn view(&self) -> View {
        View { added: Some(self.added.iter().copied().collect()), ..view_of(&self.state) }
    }

    fn new_state(&self) -> Option<&NewState> {
        let content: &dyn Any = &self.state.content;
        content.downcast_ref()
    }
}

/// Exactly the `refused` changes have to fail.
fn make<S: Piece>(state: &mut Gossip<Receipted<S>>, first: Receipt, changes: &[Change], refused: &[Receipt]) {
    for (receipt, change) in (first..).zip(changes) {
        let outcome =
            catch_unwind(AssertUnwindSafe(|| S::change(state.edit().content(), change.path(), change)));
        assert_eq!(outcome.is_err(), refused.contains(&receipt), "whether {change:?} is refused");

        state.edit().receipts().insert(receipt);
    }
}

fn view_of<S: Piece>(state: &Gossip<Receipted<S>>) -> View {
    let mut facts = Facts::new();
    state.content.list(&mut Vec::new(), &mut facts);

    View {
        receipts: state.receipts.iter().copied().collect(),
        facts,
        added: None,
        is_caught_up: state.is_caught_up(),
    }
}
