//! State that converges: every node changes its own replica, and gossip brings each change to the others.

// The files of this folder use only the public API of the crate, by the name `maelstrom`, and each other by `super`.
//
// | Job | Files |
// | --- | --- |
// | what a node sees | `field`, `edit`, `merge`, `replica`, `types`; `options` and `generated` serve the annotation |
// | the protocol | `gossiper` is the part; it has a `link` with an `outbox` for each of its `peers`, and sends a `packet` |
// | more of that part | `sending` makes its messages, and `resuming` finds what the peer of a new link lacks |
// | what it keeps | `replicated` is the state without its type, `log` has its recent deltas, and `disk` a durable copy |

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
mod replica;
mod replicated;
mod resuming;
mod sending;
mod types;

#[doc = include_str!("../../docs/merge.md")]
pub use maelstrom_derive::Merge;

pub use self::laws::{BrokenLaw, Law, check_laws};
#[doc(hidden)]
pub use self::types::nesting::{Claim as __Claim, Effect as __Effect};
pub use self::types::{
    AwMap, AwMapDelta, Counter, GrowCounter, Max, Min, OrMap, OrMapDelta, OrSet, OrSetDelta, Register, Stamp,
};
pub use self::{edit::Edit, field::Gossip, merge::Merge, peers::Peers, replica::Replica};
