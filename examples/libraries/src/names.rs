//! Maps node names to the ids that the libraries use: numbers from 1.
//!
//! The number follows from the name alone, so that nodes agree on it whenever they have joined.

use maelstrom::{Error, NodeId, Result};

/// Returns 1 for `n0`, 2 for `n1`, and so on.
pub(crate) fn number_of(node: &NodeId) -> Result<u64> {
    let index = node.strip_prefix('n').and_then(|digits| digits.parse::<u16>().ok());
    let number = index.map(|index| u64::from(index) + 1);

    // `n01` would have the number of `n1`.
    number
        .filter(|number| name_of(*number) == *node)
        .ok_or_else(|| Error::malformed_request(format!("nodes are named n0 to n65535, not {node}")))
}

pub(crate) fn numbers_of(nodes: &[NodeId]) -> Result<Vec<u64>> {
    nodes.iter().map(number_of).collect()
}

/// The inverse of [`number_of`].
pub(crate) fn name_of(number: u64) -> NodeId {
    format!("n{}", number - 1).into()
}
