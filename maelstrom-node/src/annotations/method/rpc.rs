//! Handles a request, and replies with the return value. The method's name is the message's `type`, and its parameters are the
//! message's fields. The reply has the type `<name>_ok`, and an `Err` becomes an error reply.
//!
//! Other nodes call it as `ctx.peer(id).method(…)`, in an `async` handler:
//!
//! ```
//! # use maelstrom::{Context, NodeId, Result, testing::TestNode};
//! #[derive(Default)]
//! struct Counter { total: u64 }
//!
//! #[maelstrom::node]
//! impl Counter {
//!     #[rpc(reply(total))]
//!     fn add(&mut self, delta: u64) -> u64 {
//!         self.total += delta;
//!         self.total
//!     }
//!
//!     #[rpc(reply(total))]
//!     async fn add_at(ctx: &Context<Self>, peer: NodeId, delta: u64) -> Result<u64> {
//!         ctx.peer(peer).add(delta).await
//!     }
//! }
//!
//! let mut node = TestNode::<Counter>::new("n1", ["n1"]);
//! assert_eq!(node.run(async |counter| counter.add(3).await).unwrap(), 3);
//! ```
//!
//! | Option | Meaning |
//! | --- | --- |
//! | [`reply(a, b)`](reply) | names the fields of the reply |
//! | [`reply = "…"`](reply) | sets the `type` of the reply |
//! | [`name = "…"`](name) | sets the `type` of the request |
//! | [`alias = "…"`](alias) | also handles this `type` |
//! | [`typed_error`] | passes your own error type to the caller |
//! | [`peers_only`] | refuses clients |
//! | [`deny_unknown_fields`] | refuses fields that no parameter reads |
//! | [`overrides = part`](overrides) | handles a message in place of a part |

/// `name = "…"` sets the `type` of the message, which is otherwise the method's name. Use it to rename a
/// method without changing the message on the wire.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc(name = "health-check")]
///     fn check() {}
/// }
///
/// let mut node = TestNode::<Store>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "health-check"})).unwrap()["type"], "health-check_ok");
/// ```
pub mod name {}

/// `alias = "…"` also handles messages with this `type`, such as the name that the handler has in another
/// version of the program. The option can be repeated.
///
/// The reply to such a request has the type `<alias>_ok`, unless `reply = "…"` is given.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc(alias = "ping")]
///     fn check() {}
/// }
///
/// let mut node = TestNode::<Store>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "ping"})).unwrap()["type"], "ping_ok");
/// ```
pub mod alias {}

/// `reply(a)` puts the return value into the field `a` of the reply, and `reply(a, b)` puts the elements of a returned tuple into `a`
/// and `b`. `reply = "…"` sets the `type` of the reply, which is otherwise `<name>_ok`.
///
/// Without `reply(…)`, the reply has the fields of the returned struct or map. See [return values](macro@crate::node#return-values).
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Calculator;
/// #[maelstrom::node]
/// impl Calculator {
///     #[rpc(reply(quotient, rest), reply = "halved")]
///     fn halve(number: u64) -> (u64, u64) {
///         (number / 2, number % 2)
///     }
/// }
///
/// let reply = TestNode::<Calculator>::new("n1", ["n1"]).request(json!({"type": "halve", "number": 7}));
/// assert_eq!(reply.unwrap(), json!({"type": "halved", "quotient": 3, "rest": 1}));
/// ```
pub mod reply {}

/// Passes the handler's own error type to the caller, in a [`CallError`](crate::CallError). Without this option, the caller gets only a
/// code and a text.
///
/// ```
/// # use maelstrom::{CallError, Error, testing::TestNode};
/// # #[derive(Default)] struct Hall;
/// #[derive(Debug, serde::Serialize, serde::Deserialize)]
/// struct SoldOut;
///
/// // This chooses the code of the reply.
/// impl From<SoldOut> for Error {
///     fn from(_: SoldOut) -> Self { Error::precondition_failed("sold out") }
/// }
///
/// #[maelstrom::node]
/// impl Hall {
///     #[rpc(typed_error)]
///     fn book() -> Result<(), SoldOut> { Err(SoldOut) }
/// }
///
/// let result = TestNode::<Hall>::new("n1", ["n1"]).run(async |hall| hall.book().await);
/// assert!(matches!(result, Err(CallError::Handler(SoldOut))));
/// ```
pub mod typed_error {}

/// Restricts the message to peers, so that clients can't send it. A client's request gets
/// `not-supported (10)`, and a client's one-way message is only logged. In both cases, no handler runs.
///
/// ```
/// #[derive(Default)]
/// struct Member {
///     term: u64,
/// }
///
/// #[maelstrom::node]
/// impl Member {
///     #[rpc(peers_only)]
///     fn follow(&mut self, term: u64) {
///         self.term = self.term.max(term);
///     }
/// }
///
/// let mut node = maelstrom::testing::TestNode::<Member>::new("n1", ["n1", "n2"]);
/// let error = node.run(async |member| member.follow(7).await).unwrap_err();
///
/// assert_eq!(error.text(), "`follow` is only for peers: a client may not send it");
/// ```
///
/// | `peers_only` in | marks |
/// | --- | --- |
/// | `#[rpc(…)]`, `#[message(…)]` | this message and its aliases, also in a protocol |
/// | `#[maelstrom::node(…)]` | all messages of this node or part, including those of its own parts and its `#[fallback]` |
/// | `#[maelstrom::handlers(…)]`, `#[maelstrom::protocol(…)]` | the messages of this module or protocol |
/// | `#[maelstrom::node(peers_only(a, b))]` | the messages of these parts, modules and protocols. Name each like its method in the typed client, such as `kv` for the protocol `Kv` |
///
#[doc = include_str!("../../../docs/annotations/peers_only.md")]
pub mod peers_only {}

/// Refuses a message with a field that no parameter reads. The message fails with `malformed-request (12)`,
/// and its handler does not run. Without this option, such fields are refused only over HTTP.
///
/// During an upgrade, send a new field only once all nodes know it.
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc(deny_unknown_fields)]
///     fn clear(_force: Option<bool>) {}
/// }
///
/// let mut node = TestNode::<Store>::new("n1", ["n1"]).allow_failures();
/// assert!(node.request(json!({"type": "clear", "force": true})).is_ok());
/// assert!(node.request(json!({"type": "clear", "forse": true})).is_err());
/// ```
///
/// | `deny_unknown_fields` in | applies to |
/// | --- | --- |
/// | `#[rpc(…)]`, `#[message(…)]` | this message and its aliases, also if a handler with [`overrides`] replaces it |
/// | `#[maelstrom::node(…)]` | the messages of this node or part, and of its modules, protocols and parts |
/// | `#[maelstrom::handlers(…)]`, `#[maelstrom::protocol(…)]` | the messages of this module or protocol |
///
#[doc = include_str!("../../../docs/annotations/unknown_fields.md")]
pub mod deny_unknown_fields {}

/// `overrides = part` handles a message that would otherwise go to a part, which is another node in the field `part` of this node.
///
/// Name the method without the part's prefix. [`Part`](crate::Part#overriding-a-message) has the rules, and shows how to pass the
/// message on.
///
/// ```
/// # use maelstrom::{Error, Part, Result, testing::{TestNode, json}};
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node]
/// impl Store {
///     #[rpc]
///     fn clear() {}
/// }
///
/// #[derive(Default)]
/// struct Archive { store: Part<Store> }
///
/// #[maelstrom::node(parts(store: Store))]
/// impl Archive {
///     #[rpc(overrides = store)]
///     fn clear() -> Result<()> { Err(Error::precondition_failed("an archive keeps everything")) }
/// }
///
/// assert!(TestNode::<Archive>::new("n1", ["n1"]).request(json!({"type": "clear"})).is_err());
/// ```
pub mod overrides {}
