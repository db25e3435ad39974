//! State that converges: every node changes its own replica, and gossip brings each change to the others.

// The files of this folder use only the public API of the crate, by the name `maelstrom`, and each other by `super`.

mod edit;
mod merge;
mod replica;
mod types;

pub use self::types::{
    Counter, GrowCounter, Max, Min, OrMap, OrMapDelta, OrSet, OrSetDelta, Register, Stamp,
};
pub use self::{edit::Edit, merge::Merge, replica::Replica};
