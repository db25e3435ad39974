//! The identity of a member.

use std::fmt;

use maelstrom::{Error, NodeId, Result};
use serde::{Deserialize, Serialize};

/// What becomes of a member that learns that it was declared down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Identities {
    /// The member rejoins with a new identity.
    #[default]
    Renewable,
    /// The member stays out of the cluster, as with the library's identity for `SocketAddr`.
    Fixed,
}

/// One life of a node in the cluster. Of two identities of a node, the later one is greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Id {
    /// 0 for `n0`, and so on.
    pub(crate) address: u16,
    starts: u32,
    /// How often it has rejoined since it started, if it can.
    renewals: Option<u32>,
}

impl Id {
    pub(crate) fn new(node: &NodeId, starts: u32, identities: Identities) -> Result<Self> {
        let renewals = (identities == Identities::Renewable).then_some(0);
        Ok(Self { starts, renewals, ..Self::any_of(node)? })
    }

    /// An identity to announce oneself to. For that the library compares only the address.
    pub(crate) fn any_of(node: &NodeId) -> Result<Self> {
        let address = node.strip_prefix('n').and_then(|digits| digits.parse().ok());
        let address =
            address.ok_or_else(|| Error::crash(format!("nodes are named n0 to n65535, not {node}")))?;
        Ok(Self { address, starts: 0, renewals: None })
    }

    pub(crate) fn node(self) -> NodeId {
        format!("n{}", self.address).into()
    }

    pub(crate) fn renewed(self) -> Option<Self> {
        Some(Self { renewals: Some(self.renewals? + 1), ..self })
    }
}

/// `n2#1.3` is `n2` after its first start and its third renewal.
impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}#{}.{}", self.address, self.starts, self.renewals.unwrap_or(0))
    }
}
