//! [`Merge`], state that is the sum of its deltas.

use serde::{Serialize, de::DeserializeOwned};

use super::types::nesting::{Claim, Effect, Path, supersedes};

/// State that replicas change independently, and that is equal once they have merged the same deltas.
///
/// The empty state is `default()`. [`check_laws`](super::check_laws) tests each [`Law`](super::Law) that an implementation has to
/// obey. The main ones are:
///
/// - Neither the order of deltas matters, nor how often one is merged.
/// - [`merge`](Self::merge) tells whether the state has changed. Only then gossip passes the delta on.
/// - The [`deltas`](Self::deltas) of a state rebuild it, whichever deltas it has merged.
///
/// This is a delta-state CRDT (Almeida, Shoker and Baquero, 2018) whose deltas are its join decomposition (Enes, Almeida, Baquero
/// and Leitão, 2019).
///
/// # Copies of the content
///
/// The ready types serialize as their content, without their history. What is deserialized from that, such as a reply, is a copy for
/// reading. It is no replica, and need not be `==` to one. Merging it can't count anything twice: a copy of a counter, or of a set or a
/// map with removal, has no deltas, and that of a register is older than any write by the clock. To store a replica, make its field
/// `durable`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` can't be merged",
    label = "does not implement `maelstrom::gossip::Merge`",
    note = "use a set, a map or a type of `maelstrom::gossip`, or add `#[derive(Merge)]` to a struct of these"
)]
pub trait Merge: Default + 'static {
    /// One small change, such as an element of a set. It is never split between messages.
    type Delta: Clone + Serialize + DeserializeOwned + 'static;

    /// Adds a change. Returns whether the state has changed.
    fn merge(&mut self, delta: Self::Delta) -> bool;

    /// Returns the whole state, as deltas.
    fn deltas(&self) -> impl Iterator<Item = Self::Delta>;

    /// Adds to a delta what only this state can tell `on_change`, such as the keys that it removes. It is called just before the merge.
    ///
    /// What it adds is never serialized, and has no effect on a merge. A type that contains mergeable values passes the call on.
    fn annotate(&self, _delta: &mut Self::Delta) {}

    // The rest is for the maps with removal: see `types/nesting.rs`. The provided methods make a type a leaf.

    /// Returns what a delta does that an edit of a view has made.
    #[doc(hidden)]
    fn __effect(_delta: &Self::Delta) -> Effect {
        Effect::Write(Path::new())
    }

    /// Adds a write to a view, or `amount` to the counter that the delta leads to. Returns whether the leaf has changed.
    #[doc(hidden)]
    fn __show(&mut self, delta: Self::Delta, _amount: i128) -> bool {
        self.merge(delta)
    }

    /// Takes the leaf that a delta leads to out of a view, with the keys on its path but for the first `kept` steps.
    #[doc(hidden)]
    fn __hide(&mut self, _delta: &Self::Delta, _kept: usize) {
        *self = Self::default();
    }

    /// Returns how much of a delta belongs in this entry of an `OrMap`. It may take out what no other entry should get.
    #[doc(hidden)]
    fn __claim(&self, delta: &mut Self::Delta) -> Claim<Self::Delta> {
        Claim::whole_if(self.deltas().any(|earlier| supersedes::<Self>(delta, earlier)))
    }
}
