//! The crate `foca`, unmodified, as a node.
