//! The crate `iroh-gossip`, unmodified, as a node. Its sans-I/O module `proto` finds neighbours by `HyParView`, and broadcasts
//! to them by Plumtree.
//!
//! `peer.rs` is the node, and `searches.rs` has its tests. Both are compiled once for each version of the library, and take
//! what differs from that version's module. `docs/case-studies.md` has the results.

#![allow(clippy::duplicate_mod, reason = "the versions share their node")]

mod connections;
pub mod v0_101;
pub mod v0_35;
pub mod v0_90;
