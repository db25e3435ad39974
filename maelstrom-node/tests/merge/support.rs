//! A replica without a node.

use std::time::Duration;

use maelstrom::gossip::{Edit, Merge, Replica};
use serde::{Serialize, de::DeserializeOwned};

pub(crate) struct Site<T: Merge> {
    pub(crate) state: T,
    pub(crate) replica: Replica,
    pub(crate) clock: Duration,
    /// What its own edits have made.
    pub(crate) deltas: Vec<T::Delta>,
}

impl<T: Merge> Site<T> {
    pub(crate) fn new(node: &str) -> Self {
        Self::in_life(node, 0)
    }

    pub(crate) fn in_life(node: &str, life: u64) -> Self {
        Self {
            state: T::default(),
            replica: Replica::new(node, life),
            clock: Duration::ZERO,
            deltas: Vec::new(),
        }
    }

    pub(crate) fn edit(&mut self) -> Edit<'_, T> {
        Edit::recording(&mut self.state, self.replica.clone(), self.clock, &mut self.deltas)
    }

    pub(crate) fn learn_from(&mut self, other: &Self) {
        for delta in other.state.deltas() {
            self.state.merge(through_json(&delta));
        }
    }
}

pub(crate) fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap()
}

pub(crate) fn through_json<D: Serialize + DeserializeOwned>(delta: &D) -> D {
    serde_json::from_str(&json(delta)).unwrap()
}
