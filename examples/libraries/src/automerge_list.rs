//! A list of the crate `automerge` behind [`Merge`], and a node for the workload `g-set` that gossips it.
//!
//! Unlike a set, the list has an order, on which all replicas agree.
//!
//! This example uses `automerge` because each of its changes has a hash. So the wrapper can tell whether a change is
//! new, even while that change waits for its predecessors.

use std::{collections::BTreeSet, fmt};

use automerge::{
    ActorId, Automerge, Change, ChangeHash, ObjId, ObjType, ROOT, ReadDoc, transaction::Transactable,
};
use maelstrom::{
    Bytes, Gossip,
    gossip::{Edit, Merge},
};
use serde::{Deserialize, Serialize};

/// Appends each element to the list, which is stored.
#[derive(Debug, Default)]
pub struct AutomergeList {
    /// This node's replica.
    pub list: Gossip<List>,
}

#[maelstrom::node(gossip(list(durable)))]
impl AutomergeList {
    #[rpc]
    fn add(&mut self, element: i64) {
        List::change(self.list.edit(), |items| Splice { at: items.len(), delete: 0, insert: vec![element] });
    }

    #[rpc(reply(value))]
    fn read(&self) -> Vec<i64> {
        self.list.items()
    }
}

/// A document with one list of numbers.
pub struct List {
    document: Automerge,
    object: ObjId,
    /// The document hides a change until all that it depends on has arrived. Gossip has to pass it on at once.
    changes: Vec<Change>,
    hashes: BTreeSet<ChangeHash>,
}

/// Deletes items at a position, and inserts others there.
#[derive(Debug)]
pub struct Splice {
    /// The position.
    pub at: usize,
    /// The number of items to delete.
    pub delete: isize,
    /// The new items.
    pub insert: Vec<i64>,
}

/// A change in the library's binary format. Bytes that are no change make the delta malformed.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(into = "Bytes", try_from = "Bytes")]
pub struct Delta(Change);

impl Merge for List {
    type Delta = Delta;

    fn merge(&mut self, Delta(change): Delta) -> bool {
        if self.hashes.contains(&change.hash()) || self.document.apply_changes([change.clone()]).is_err() {
            return false;
        }

        self.hashes.insert(change.hash());
        self.changes.push(change);
        true
    }

    fn deltas(&self) -> impl Iterator<Item = Delta> {
        self.changes.iter().cloned().map(Delta)
    }
}

impl List {
    /// Returns the items, in order.
    pub fn items(&self) -> Vec<i64> {
        self.document.values(&self.object).filter_map(|(value, _)| value.as_i64()).collect()
    }

    /// Makes the change that `choose` returns for the present items. It panics if the position is beyond their end.
    pub fn change(mut edit: Edit<'_, Self>, choose: impl FnOnce(&[i64]) -> Splice) {
        let empty = Self::default();
        let present = edit.get().unwrap_or(&empty);
        let Splice { at, delete, insert } = choose(&present.items());

        // Only `apply` may change the state, so the change is made in a copy. An actor numbers its changes, so it is one life of a node.
        let actor = ActorId::from(format!("{:?}", edit.replica()).as_bytes());
        let mut draft = present.document.clone().with_actor(actor);
        let mut transaction = draft.transaction();
        transaction.splice(&present.object, at, delete, insert).expect("the position is in the list");

        if let Some(change) = transaction.commit().0.and_then(|hash| draft.get_change_by_hash(&hash)) {
            edit.apply(Delta(change));
        }
    }
}

impl Default for List {
    fn default() -> Self {
        // With the same actor, all replicas make the same first change. Otherwise each would have a list of its own.
        let mut document = Automerge::new().with_actor(ActorId::from(b"all"));
        let mut transaction = document.transaction();
        let object = transaction.put_object(ROOT, "list", ObjType::List).expect("the root is a map");
        transaction.commit();

        Self { document, object, changes: Vec::new(), hashes: BTreeSet::new() }
    }
}

impl PartialEq for List {
    fn eq(&self, other: &Self) -> bool {
        self.hashes == other.hashes && self.items() == other.items()
    }
}

impl fmt::Debug for List {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} of the changes {:?}", self.items(), self.hashes)
    }
}

impl From<Delta> for Bytes {
    fn from(Delta(change): Delta) -> Self {
        Self::new(change.raw_bytes())
    }
}

impl TryFrom<Bytes> for Delta {
    type Error = Box<dyn std::error::Error>;

    fn try_from(bytes: Bytes) -> Result<Self, Self::Error> {
        Ok(Self(Change::from_bytes(bytes.into_vec())?))
    }
}
