//! The entries in which the nemesis records a change of one node.

/// The function of such an entry, for each of the workbench's `NodeChange`s, in their order.
///
/// `NodeChange::name` destructures this array, so a change that is missing here does not compile. The enum itself is in the
/// workbench because it is `non_exhaustive`: only its own crate can match it without a wildcard that would hide a new change.
pub const NODE_CHANGE_NAMES: [&str; 5] = ["upgrade", "downgrade", "disk-loss", "join", "leave"];
