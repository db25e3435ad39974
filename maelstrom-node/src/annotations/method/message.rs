//! Handles a one-way message, which gets no reply. The method's name is the message's `type`, and its parameters are the message's
//! fields.
//!
//! Other nodes send it with `ctx.peer(id).method(…)` or `ctx.peers(ids).method(…)`, and do not wait. The network may lose it.
//!
//! ```
//! # use maelstrom::{Context, testing::TestNode};
//! #[derive(Default)]
//! struct Member { term: u64 }
//!
//! #[maelstrom::node]
//! impl Member {
//!     #[message]
//!     fn announce(&mut self, term: u64) {
//!         self.term = self.term.max(term);
//!     }
//!
//!     #[rpc]
//!     fn lead(&self, ctx: &Context<Self>) {
//!         ctx.peers(ctx.others()).announce(self.term + 1);
//!     }
//! }
//!
//! let mut node = TestNode::<Member>::new("n1", ["n1", "n2"]);
//! node.send("n2", MemberPayload::Announce { term: 4 });
//! assert_eq!(node.state().term, 4);
//! ```
//!
//! | Option | Meaning |
//! | --- | --- |
//! | [`reliable`] | resends the message until it is acknowledged |
//! | [`optional`] | lets a node without a handler ignore the message |
//! | [`name = "…"`](name) | sets the `type` of the message |
//! | [`alias = "…"`](alias) | also handles this `type` |
//! | [`peers_only`] | refuses clients |
//! | [`deny_unknown_fields`] | refuses fields that no parameter reads |
//! | [`overrides = part`](overrides) | handles a message in place of a part |

pub use super::rpc::{alias, deny_unknown_fields, name, overrides, peers_only};

/// Marks a one-way message that a node without a handler may ignore. A test of an upgrade then does not report that old nodes don't
/// know it.
///
/// The message is sent with the field `"$optional": true`.
///
/// ```
/// # use maelstrom::{Context, testing::{TestNode, json}};
/// # #[derive(Default)] struct Cache;
/// #[maelstrom::node]
/// impl Cache {
///     #[message(optional)]
///     fn prefetch(_key: u64) {}
///
///     #[rpc]
///     fn warm(ctx: &Context<Self>) { ctx.peer("n2").prefetch(7); }
/// }
///
/// let mut node = TestNode::<Cache>::new("n1", ["n1", "n2"]);
/// node.request(json!({"type": "warm"})).unwrap();
/// assert_eq!(node.sent()[0].body.payload["$optional"], true);
/// ```
pub mod optional {}

/// Resends a one-way message until it is acknowledged. Delivery is exactly-once and FIFO: a receiver handles
/// each reliable message of a sender once, in the order in which the messages were sent.
///
/// The typed client returns a `Result<()>`, which is `temporarily-unavailable (11)` if the [queue](crate::PeerHandle::send_reliably) is
/// full. The handler can't be `async`, and an [`atomic`](crate::annotations::block::node::atomic) node can't send such a message.
///
/// ```
/// # use maelstrom::{Context, Result, testing::TestNode};
/// # use std::time::Duration;
/// #[derive(Default)]
/// struct Chat { lines: Vec<String> }
///
/// #[maelstrom::node]
/// impl Chat {
///     #[message(reliable)]
///     fn append(&mut self, line: String) {
///         self.lines.push(line);
///     }
///
///     #[rpc]
///     fn say(ctx: &Context<Self>, line: String) -> Result<()> {
///         ctx.peers(ctx.others()).append(line)
///     }
/// }
///
/// let mut node = TestNode::<Chat>::new("n1", ["n1", "n2"]);
/// node.run(async |chat| chat.say("hello".into()).await).unwrap();
/// node.advance(Duration::from_secs(10));
/// assert!(node.sent().len() > 1); // `n2` has not answered
/// ```
///
#[doc = include_str!("../../../docs/annotations/reliable.md")]
pub mod reliable {}
