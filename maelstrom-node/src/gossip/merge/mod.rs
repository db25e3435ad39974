//! [`Merge`], the trait of delta-state CRDTs.
//!
//! The trait is modelled on `Merge` and `Atomize` in the crate `lattices`: a merge reports whether it changed anything,
//! and a state can be split into deltas. Depending on `lattices` or `crdts` would add about 30 crates to every node.

pub(crate) mod delta;
pub(crate) mod edit;
pub(crate) mod json;
pub(crate) mod laws;
mod recording;
pub(crate) mod replica;

use serde::{Serialize, de::DeserializeOwned};

use crate::gossip::types::nesting::Nesting;

/// A conflict-free replicated data type (CRDT): state that replicas change independently, and that is equal
/// on all replicas once they have merged the same deltas.
///
/// The empty state is `default()`. [`check_laws`](crate::gossip::check_laws) tests each [`Law`](crate::gossip::Law) that an implementation has to
/// obey. The main ones are:
///
/// - Deltas can be merged in any order, and any number of times, with the same result.
/// - [`merge`](Self::merge) returns whether the state has changed. Gossip forwards the delta only if it has.
/// - Merging the [`deltas`](Self::deltas) of any state into an empty state rebuilds it.
///
/// This is a delta-state CRDT (Almeida, Shoker and Baquero, 2018) whose deltas are its join decomposition (Enes, Almeida, Baquero
/// and Leitão, 2019).
///
/// # Your own type
///
/// Implement this trait, and change the state with [`Edit::apply`](crate::gossip::Edit::apply):
///
/// ```
/// use maelstrom::{gossip::{Edit, Merge, check_laws}, rand::RngExt};
///
/// #[derive(Debug, Default, PartialEq)]
/// struct Flags(u8);
///
/// impl Merge for Flags {
///     type Delta = u8;
///
///     fn merge(&mut self, flags: u8) -> bool {
///         let before = self.0;
///         self.0 |= flags;
///         self.0 != before
///     }
///
///     fn deltas(&self) -> impl Iterator<Item = u8> {
///         [self.0].into_iter()
///     }
/// }
///
/// check_laws(|mut flags: Edit<'_, Flags>, rng| {
///     flags.apply(1 << rng.random_range(0..8));
/// })
/// .unwrap();
/// ```
///
/// The laws only make replicas agree. To test which value they agree on, edit values without a node through
/// [`Edit::recording`](crate::gossip::Edit::recording). In the repository, `examples/libraries/src/automerge_list.rs`
/// implements this trait for a document of the crate `automerge`.
///
/// # Copies of the content
///
/// The built-in types serialize as their content, without their history. A value that is deserialized from
/// that form, as in a reply, is a copy that is meant only for reading. It is not a replica, and need not be
/// `==` to one. Merging such a copy can't count anything twice: a copy of a counter, or of a set or a map
/// with removal, has no deltas, and a copy of a register loses against every real write. To store a replica,
/// make its field `durable`.
#[doc(alias = "CRDT", alias = "semilattice")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` can't be merged",
    label = "does not implement `maelstrom::gossip::Merge`",
    note = "use a `BTreeSet`, a type of `maelstrom::gossip`, a `BTreeMap` of these, or a struct of these with `#[derive(Merge)]`",
    note = "replace a `HashSet` with a `BTreeSet`, and a `HashMap` with a `BTreeMap`"
)]
pub trait Merge: Default + 'static {
    /// One small change, such as an element of a set. It is never split between messages.
    type Delta: Clone + Serialize + DeserializeOwned + 'static;

    /// The structure of this type, which a map needs to remove only part of a value. The built-in types and the derive set it. Leave it out
    /// of your own implementation.
    const NESTING: Nesting<Self> = Nesting::LEAF;

    /// Adds a change. Returns whether the state has changed.
    fn merge(&mut self, delta: Self::Delta) -> bool;

    /// Returns the whole state, as deltas.
    fn deltas(&self) -> impl Iterator<Item = Self::Delta>;

    /// Adds information for `on_change` to a delta, such as the keys that the delta removes from this state. It is called just before the
    /// merge.
    ///
    /// What it adds is never serialized, and has no effect on a merge. A type that contains other CRDTs
    /// passes the call on.
    fn annotate(&self, _delta: &mut Self::Delta) {}
}
