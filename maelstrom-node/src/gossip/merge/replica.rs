//! [`Replica`], the author of a change.
//!
//! A random number distinguishes the starts of a node, because a restart counter would need storage, and a clock can go
//! back. Random numbers do not tell which start came first, so a late message from before a restart makes the two nodes
//! compare their states again.

use std::fmt;

use maelstrom::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// One incarnation of a node, from one of its starts to the next crash or shutdown.
///
/// A node that restarts is a new replica. So its new changes can't be confused with its old changes, which
/// the other nodes still have, even if it has stored nothing. A `durable` node is no exception, because it
/// can't know whether its disk was restored from an old copy.
#[doc(alias = "actor id")]
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Replica {
    node: NodeId,
    incarnation: u64,
}

impl Replica {
    /// Returns a replica of a node. `incarnation` must differ from that of every other replica of this node.
    pub fn new(node: impl Into<NodeId>, incarnation: u64) -> Self {
        Self { node: node.into(), incarnation }
    }

    /// Returns the name of the replica's node.
    pub fn node(&self) -> &NodeId {
        &self.node
    }

    /// Returns a placeholder replica, which stands as the author of content that has no history.
    pub(crate) fn nobody() -> Self {
        Self::new("", u64::MAX)
    }

    pub(crate) fn incarnation(&self) -> u64 {
        self.incarnation
    }
}

/// Formats the replica as `n1#7`.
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
