//! State that converges: every node changes its own replica, and gossip brings each change to the others.

// The files of this folder use only the public API of the crate, by the name `maelstrom`, and each other by `super`.
//
// | Job | Files |
// | --- | --- |
// | what a node sees | `field`, `edit`, `merge`, `replica`, `types`; `options` and `generated` serve the annotation |
// | the part | `gossiper` has the handlers, `sending` makes each `packet`, and `waiters` wakes the node's handlers |
// | what it keeps | `state` puts each `delta` into the `store` (of a `replicated` type), the `log` and the `disk` |
// | what a peer gets | its `link` has an `outbox` with a `window`; a `repair` compares a `snapshot` with the peer's `sketch` |
// | who the peers are | `routing` takes the members from the `roster`, their graph from `peers`, and adds `detours` |

mod delta;
mod detours;
mod disk;
mod edit;
mod field;
pub(crate) mod generated;
mod gossiper;
mod laws;
mod link;
mod log;
mod merge;
mod options;
mod outbox;
mod packet;
mod peers;
mod recording;
mod repair;
mod replica;
mod replicated;
mod roster;
mod routing;
mod sending;
mod sketch;
mod snapshot;
mod state;
mod store;
mod types;
mod waiters;
mod window;

#[doc = include_str!("../../docs/merge.md")]
pub use maelstrom_derive::Merge;

pub use self::laws::{BrokenLaw, Law, check_laws};
pub(crate) use self::types::nesting;
pub use self::types::nesting::Nesting;
pub use self::types::{
    AwMap, AwMapDelta, Counter, GrowCounter, Max, Min, OrMap, OrMapDelta, OrSet, OrSetDelta, Register, Stamp,
};
pub use self::{edit::Edit, field::Gossip, merge::Merge, peers::Peers, replica::Replica};
