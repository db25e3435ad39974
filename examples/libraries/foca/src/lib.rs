//! The crate `foca`, unmodified, as a node. It is a sans-I/O implementation of the membership protocol SWIM.
//!
//! `member.rs` is the node, and `searches.rs` has its tests. Both are compiled once for each version of the library, and take
//! what differs from that version's module. `docs/case-studies.md` has the results.

#![allow(clippy::duplicate_mod, reason = "the versions share their node")]

mod id;
pub mod v0_11;
pub mod v0_12;
pub mod v2_0;

pub use id::{Id, Identities};
