//! State that converges: every node changes its own replica, and gossip brings each change to the others.

// The files of this folder use only the public API of the crate, by the name `maelstrom`, and each other by `super`.

mod edit;
mod laws;
mod merge;
mod recording;
mod replica;
mod types;

#[doc = include_str!("../../docs/merge.md")]
pub use maelstrom_derive::Merge;

pub use self::laws::{BrokenLaw, Law, check_laws};
pub use self::types::{
    Counter, GrowCounter, Max, Min, OrMap, OrMapDelta, OrSet, OrSetDelta, Register, Stamp,
};
pub use self::{edit::Edit, merge::Merge, replica::Replica};
