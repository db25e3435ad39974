//! Suppresses follow-up compile errors for a `Gossip` of a hash set or a hash map, so that only the error of
//! `gossip(field)` is shown.

use std::{
    collections::{HashMap, HashSet},
    ops::DerefMut,
};

use super::Gossip;

/// A collection that does not implement `Merge`, because its order differs from run to run.
trait Unordered: 'static {}

impl<T: 'static, S: 'static> Unordered for HashSet<T, S> {}
impl<K: 'static, V: 'static, S: 'static> Unordered for HashMap<K, V, S> {}

/// Improves the compiler's errors for `HashSet` and `HashMap`, which can't be gossiped. Without this implementation, each
/// `insert` would add a misleading error to the one that explains the problem. Dereferencing always panics.
impl<T: Unordered> DerefMut for Gossip<T> {
    #[track_caller]
    fn deref_mut(&mut self) -> &mut T {
        panic!(
            "use a `BTreeSet` or a `BTreeMap` in this `Gossip`, and declare it with `#[maelstrom::node(gossip(field))]`"
        )
    }
}
