//! CRDTs replicated by gossip: every node changes its own replica, and anti-entropy brings each change to the
//! others, so that all replicas converge.
//!
//! Start with [`Gossip`], the field that holds such state. Its content is any CRDT, which here means any type
//! that implements [`Merge`](trait@Merge).
//!
//! # How it works
//!
//! 1. A change is a *delta*, such as one element of a set. Each delta that changes the state is appended to a log.
//! 2. The node sends each peer the deltas that follow the peer's position in the log, except those that came from that
//!    peer. It resends each batch until the peer acknowledges it. The peer forwards only the deltas that were new.
//! 3. After a restart, on a new link, or when the log has dropped deltas that a peer needs, the two nodes compare
//!    compact summaries of their states, and send only the difference.
//! 4. The peer merges such a difference, or the changes of one interval, only when all their messages and all earlier messages have
//!    arrived.
//! 5. A node tells the cluster which of its peers do not answer, keep restarting, or keep missing its changes. The nodes
//!    take turns probing the members that they can no longer reach. An answered probe opens an extra link, which closes
//!    when it is no longer needed.
//!
//! A node that shuts down cleanly sends its last changes once, including those of handlers that finish during the shutdown.
//! They do not reach a peer that is down, nor one that has just restarted if the state fills more than four messages.
//!
//! This is delta-state anti-entropy (Almeida, Shoker and Baquero, 2018), with the two optimisations of Enes and others
//! (2019).
//!
//! # Limits
//!
//! - A lost message holds up the later changes on its link. It is resent once two later batches have arrived, or after a timeout.
//! - If more than `buffer_bytes` of changes are made while a link is down, the transfer of the state over that link starts again.
//! - If two nodes on the path of a change fail permanently at the same moment, the change may wait for the next change.
//! - An idle link still carries a probe every 1.5 s if one of its two nodes could forget the link in a restart. That is the case if only
//!   one of them has named the other in `set_peers`, or if a node's `node_ids` name no other node.
//! - A node that restarts without storage finds the cluster through its `node_ids`. If all those nodes have
//!   left, the cluster finds it with the next change. If they all lose their data at once, they catch up only
//!   with each other.
//! - An `AwMap` and an `OrMap` can't read each other's data.
//! - If an old version reads a value and writes it back, that is a new write without the fields that it does not know.
//!   The node logs the first such write.
//! - The runtime does not know the structure of a type with a handwritten `Merge`. So if such a type contains a map, removing a key does
//!   not remove a newer version's updates that this version can't read.
//! - If the keys of a map may gain a field, use an `AwMap`. In the other maps, an old version writes to the key without
//!   that field.
//! - If a node removes a key when it has seen only one of two concurrent changes, the other change remains. So a register can return to the
//!   write that had lost, and a counter can become negative.
//! - Recursive structs can't derive `Merge`.

// This folder uses only the public API of the rest of the crate and `driver_api::steps`, by the name `maelstrom`.
// The engine does not know gossip. So the workbench's `tests/gossip` can compile a copy of this folder, with planted mistakes.

pub(crate) mod field;
mod gossiper;
mod link;
mod merge;
mod repair;
mod routing;
mod state;
#[cfg(test)]
mod tests;
pub(crate) mod types;
mod wire;

pub use maelstrom_derive::Merge;

pub use self::{
    field::Gossip,
    merge::{
        Merge,
        edit::Edit,
        laws::{BrokenLaw, Law, check_laws},
        replica::Replica,
    },
    routing::peers::Peers,
    types::{
        AwMap, AwMapDelta, Counter, GrowCounter, Max, Min, OrMap, OrMapDelta, OrSet, OrSetDelta, Register,
        Stamp, nesting::Nesting,
    },
};
