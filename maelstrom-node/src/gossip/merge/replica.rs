//! [`Replica`], the author of a change.
//!
//! A random number distinguishes the starts of a node, because a restart counter would need storage, and a clock can go
//! back. Random numbers do not tell which start came first, so a late message from before a restart makes the two nodes
//! compare their states again.

use std::fmt;

use maelstrom::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// One incarnation of one node, from its start to its crash.
///
/// A node that restarts is a new replica. So its new changes can't be confused with its old changes, which the other nodes still have, even
/// if it has stored nothing. A `durable` node is no exception, because it can't tell its disk from an old copy.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Replica {
    node: NodeId,
    incarnation: u64,
}

impl Replica {
    /// Returns a replica of a node. `incarnation` differs from that of all its other replicas.
    pub fn new(node: impl Into<NodeId>, incarnation: u64) -> Self {
        Self { node: node.into(), incarnation }
    }

    /// Returns its node.
    pub fn node(&self) -> &NodeId {
        &self.node
    }

    /// Returns the author of content that has no history.
    pub(crate) fn nobody() -> Self {
        Self::new("", u64::MAX)
    }

    pub(crate) fn incarnation(&self) -> u64 {
        self.incarnation
    }
}

/// Formats it as `n1#7`.
impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.node, self.incarnation)
    }
}

impl Serialize for Replica {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.node, self.incarnation).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Replica {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (node, incarnation) = Deserialize::deserialize(deserializer)?;
        Ok(Self { node, incarnation })
    }
}
