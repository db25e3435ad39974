//! State that converges: every node changes its own replica, and gossip brings each change to the others.
//!
//! Start with [`Gossip`], the field that holds such state. Its content is any type that implements
//! [`Merge`](trait@Merge).
//!
//! # How it works
//!
//! 1. A change is a *delta*, such as one element of a set. Each delta that changes the state is appended to a log.
//! 2. The node sends each peer the deltas that follow the peer's position in the log, except those that came from that
//!    peer. It resends each batch until the peer acknowledges it. The peer forwards only the deltas that were new.
//! 3. After a restart, on a new link, or when the log has dropped deltas that a peer needs, the two nodes compare
//!    compact summaries of their states, and send only the difference. New changes do not wait for this repair.
//! 4. A node tells the cluster which of its peers do not answer. The nodes take turns probing the members that they
//!    can no longer reach. An answered probe opens an extra link, which closes when it is no longer needed.
//!
//! A node that shuts down cleanly sends its last changes once.
//!
//! This is delta-state anti-entropy (Almeida, Shoker and Baquero, 2018), with the two optimisations of Enes and others
//! (2019).
//!
//! # Limits
//!
//! - If two nodes on the path of a change fail permanently at the same moment, the change may wait for the next change.
//! - A link carries a probe every 1.5 s if one end could forget it. This applies if only one end has passed it to
//!   `set_peers`, or if a node's `node_ids` name no other node.
//! - A node that restarts without storage finds the cluster through its `node_ids`. If all those nodes have left, the
//!   cluster finds it with the next change. It gets the state from each peer, and passes it on to the others once.
//! - An `AwMap` and an `OrMap` can't read each other's data.
//! - If an old version reads a value and writes it back, that is a new write without the fields that it does not know.
//! - If the keys of a map may gain a field, use an `AwMap`. In the other maps, an old version writes to the key without
//!   that field.
//! - If a removal has seen only one of two concurrent changes, the other change remains. That can be the losing write
//!   of a register, or a subtraction that makes a count negative.
//! - Recursive structs can't derive `Merge`.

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
