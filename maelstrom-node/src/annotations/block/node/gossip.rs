//! `gossip(a, b)` lists the fields that are replicated by gossip. Each is a [`Gossip`](crate::Gossip) that
//! holds a CRDT. The runtime sends a field's changes to the other nodes, so that all replicas converge.
//!
//! ```
//! # use maelstrom::Gossip;
//! # use std::collections::BTreeSet;
//! #[derive(Default)]
//! struct Broadcast { seen: Gossip<BTreeSet<u64>> }
//!
//! #[maelstrom::node(gossip(seen(durable, interval = 50ms)))]
//! impl Broadcast {
//!     #[rpc]
//!     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
//! }
//! ```
//!
//! Options follow the field's name. Their values are expressions, which can use `self`.
//!
//! | Option | Meaning |
//! | --- | --- |
//! | [`interval = 150ms`](interval) | the minimum time between two batches of new changes |
//! | [`peers = Peers::Hub`](peers) | the topology: which nodes exchange changes |
//! | [`durable`] | persists the state |
//! | [`on_change = method`](on_change) | an `#[event]` that is called with each change |
//! | [`same_role`] | only the nodes of this node's role take part |
//! | [`timeout = 1s`](timeout) | how long a batch waits for its acknowledgement |
//! | [`message_bytes = N`](message_bytes) | the maximum size of the changes in one message |
//! | [`buffer_bytes = N`](buffer_bytes) | the capacity of the buffer of recent changes |
//! | [`rename = "old"`](rename) | the field's name in messages and in the storage |

/// `interval = 50ms` sets the minimum time between two batches of new changes. The default is `150ms`. After
/// a quiet period, a change is sent at once.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(interval = 50ms)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod interval {}

/// `peers = …` sets the topology: which nodes send their changes to each other. It takes a
/// [`Peers`](crate::gossip::Peers), such as `Peers::All`, `Peers::Hub` or `Peers::random(4)`. The default is
/// `Peers::tree(32)`.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(peers = maelstrom::gossip::Peers::random(4))))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod peers {}

/// Persists the gossiped state, so that an acknowledged change survives the crash of all nodes. Without this
/// option, a restarted node gets the state from its peers.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(durable)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
///
/// let mut node = maelstrom::testing::TestNode::<Broadcast>::new("n1", ["n1", "n2"]);
/// node.run(async |node| node.broadcast(7).await).unwrap();
/// node.restart();
/// assert!(node.state().seen.contains(&7));
/// ```
pub mod durable {}

/// `on_change = method` names an `#[event]` of this block, which is called with the changes of the field, as
/// a `Vec` of [deltas](crate::gossip::Merge::Delta). A delta is a single change, such as a new element of a
/// set.
///
/// The event receives the node's own changes, the changes of other nodes and, at startup, the stored state.
/// For sets and maps with removal, `delta.removed()` lists what a delta has removed.
///
/// ```
/// # use maelstrom::{Gossip, testing::TestNode};
/// # use std::collections::BTreeSet;
/// #[derive(Default)]
/// struct Chat { lines: Gossip<BTreeSet<String>>, mentions: usize }
///
/// #[maelstrom::node(gossip(lines(on_change = added)))]
/// impl Chat {
///     #[rpc]
///     fn say(&mut self, line: String) {
///         self.lines.insert(line);
///     }
///
///     #[event]
///     fn added(&mut self, lines: Vec<String>) {
///         self.mentions += lines.iter().filter(|line| line.contains('@')).count();
///     }
/// }
///
/// let mut node = TestNode::<Chat>::new("n1", ["n1", "n2"]);
/// node.run(async |chat| chat.say("hello @ann".into()).await).unwrap();
/// assert_eq!(node.state().mentions, 1);
/// ```
pub mod on_change {}

/// Gossips only among the nodes of this node's [role](crate::NodeId::role), which is its name without the number at the end. So
/// `store1` gossips with `store2`, and not with `proxy1`. By default, all nodes take part.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(same_role)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod same_role {}

/// `timeout = 2s` sets how long a batch of changes waits for its acknowledgement. The default is `1s`. Keep it above two round trips.
///
/// An unacknowledged batch is resent after 1 to 1.5 times the `timeout`. It is resent at once if two later
/// batches reach the peer before it.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(timeout = 2s)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod timeout {}

/// `message_bytes = N` sets the maximum size of the changes in one message, in bytes. The default is 64 KiB.
/// A single change that is larger is sent in a message of its own.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(message_bytes = 16 * 1024)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod message_bytes {}

/// `buffer_bytes = N` sets the capacity, in bytes, of the buffer that holds the field's recent changes. One
/// buffer serves all peers. The default is 4 MiB.
///
/// While a receiver waits for a missing batch, it buffers the later batches of that peer, up to `buffer_bytes` or four messages,
/// whichever is more.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(buffer_bytes = 1024 * 1024)))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod buffer_bytes {}

/// `rename = "old"` sets the field's name in messages and in the storage. It takes a string literal.
///
/// If you rename a `durable` field without this option, the node refuses its stored data. A renamed field
/// that is not durable starts empty, and does not gossip with nodes that use the old name. So when you rename
/// a field, give its old name here, and keep the option. Both a rolling upgrade and its rollback are then
/// safe.
///
/// ```
/// # #[derive(Default)] struct Broadcast { seen: maelstrom::Gossip<std::collections::BTreeSet<u64>> }
/// #[maelstrom::node(gossip(seen(rename = "messages")))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
/// }
/// ```
pub mod rename {}
