//! Checks that a storage file belongs to the node that opens it.

use crate::base::{
    error::{Error, Result},
    wire::NodeId,
};

/// The node that wrote a storage file. A program opens the file before it knows its own name, so the engine compares
/// the two when `init` arrives.
#[derive(Debug)]
pub(crate) struct Owner {
    pub(super) node: NodeId,
    /// The path of the file.
    pub(super) file: String,
}

impl Owner {
    /// Refuses any other node, which would treat the owner's votes and promises as its own.
    pub(crate) fn check(&self, id: &NodeId) -> Result<()> {
        let Self { node, file } = self;
        if node == id {
            return Ok(());
        }

        Err(Error::precondition_failed(format_args!(
            "{file} belongs to {node}, but this node is {id}: give each node its own directory, in MAELSTROM_DATA or `HostOptions`"
        )))
    }
}
