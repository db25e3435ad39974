pub use crate::annotations::method::rpc::{deny_unknown_fields, peers_only};

/// Makes each handler of a message, a timer or an event a transaction. If the handler returns an `Err`,
/// panics, or leaves a value that can't be stored or sent, the transaction is rolled back, and the node keeps
/// running.
///
/// **Volatile fields are not rolled back.** Each field of the node therefore has to be listed as durable, as
/// volatile or as a part. An `async` handler commits its changes whenever it waits at an `.await`.
///
/// The node stores the replies of handlers, so that it can answer a retried request without running the
/// handler again. It does not store the reply of a *read*, which is a synchronous handler that takes `&self`
/// and no context. A successful handler with `&self` that only calls methods such as `ctx.unix_time()` and
/// `ctx.sender()` counts as a read too, unless its caller has chosen an idempotency key. A handler that
/// passes its context to another function does not count as a read, so pass the value that the function
/// needs, such as the time, instead.
///
/// ```
/// use maelstrom::{DurableMap, Error, Result, testing::TestNode};
///
/// #[derive(Default)]
/// struct Bank { balances: DurableMap<String, u64> }
///
/// #[maelstrom::node(atomic, durable(balances))]
/// impl Bank {
///     #[rpc]
///     fn transfer(&mut self, from: String, to: String, amount: u64) -> Result<()> {
///         *self.balances.entry(to).or_default() += amount;
///
///         let balance = self.balances.entry(from).or_default();
///         *balance = balance.checked_sub(amount).ok_or(Error::precondition_failed("too little money"))?;
///         Ok(())
///     }
/// }
///
/// let mut node = TestNode::<Bank>::new("n1", ["n1"]);
/// assert!(node.run(async |bank| bank.transfer("ann".into(), "bob".into(), 5).await).is_err());
/// assert!(node.state().balances.is_empty());
/// ```
///
#[doc = include_str!("../../../../docs/annotations/atomic.md")]
pub mod atomic {}

/// Turns off rollback: the changes of a handler that fails are kept. A node with `durable(…)` has either this
/// option or [`atomic`].
///
/// Use this option for a protocol such as Raft, in which a node persists a new term even if it rejects the
/// request. A node that gossips or uses the option `tokio` needs it too. **A value that can't be stored stops
/// such a node,** and a handler may return a definite error only if it has not changed anything yet.
///
/// ```
/// use maelstrom::{Durable, Error, Result, testing::TestNode};
///
/// #[derive(Default)]
/// struct Voter { term: Durable<u64> }
///
/// #[maelstrom::node(not_atomic, durable(term))]
/// impl Voter {
///     #[rpc]
///     fn vote(&mut self, term: u64) -> Result<()> {
///         *self.term = term.max(*self.term);
///         Err(Error::crash("the candidate's log is too short"))
///     }
/// }
///
/// let mut node = TestNode::<Voter>::new("n1", ["n1"]);
/// assert!(node.run(async |voter| voter.vote(3).await).is_err());
/// assert_eq!(*node.state().term, 3);
/// ```
pub mod not_atomic {}

pub mod durable;

/// `volatile(a, b)` lists the fields that are kept only in memory, and are lost in a restart. With this
/// option, the node compiles only if each of its fields is listed in some option, so you can't forget to make
/// a new field durable.
///
/// ```
/// # use maelstrom::{Durable, testing::TestNode};
/// #[derive(Default)]
/// struct Counter { total: Durable<u64>, calls: u64 }
///
/// #[maelstrom::node(atomic, durable(total), volatile(calls))]
/// impl Counter {
///     #[rpc]
///     fn add(&mut self, delta: u64) {
///         *self.total += delta;
///         self.calls += 1;
///     }
/// }
///
/// let mut node = TestNode::<Counter>::new("n1", ["n1"]);
/// node.run(async |counter| counter.add(3).await).unwrap();
/// node.restart();
/// assert_eq!((*node.state().total, node.state().calls), (3, 0));
/// ```
pub mod volatile {}

/// `version = N` sets the schema version of the node's stored data, which is 0 by default. Increase it when
/// you add a migration with [`convert`]. A program with a lower version then refuses the data. Each part has
/// a version of its own.
///
/// ```
/// # use maelstrom::Durable;
/// # #[derive(Default)] struct Profile { email: Durable<String> }
/// #[maelstrom::node(atomic, version = 1, durable(email))]
/// impl Profile {
/// #   #[rpc] fn read() {}
/// }
/// ```
pub mod version {}

/// `convert(1 = function, 2 = function)` lists the migrations of the stored data, each with the [`version`]
/// that it produces. At startup, before `#[init]`, the node runs the migrations above the stored version in
/// ascending order, so each migration runs once. A node without stored data runs none. Each function receives
/// the node's [`Storage`](crate::storage::Storage).
///
/// ```
/// use maelstrom::{Durable, DurableMap, Result, storage::Storage};
///
/// /// Version 0 counted euros, and version 1 had a field `banner`.
/// #[derive(Default)]
/// struct Till { total: Durable<u64>, tabs: DurableMap<String, u64> }
///
/// fn to_cents(storage: Storage<'_>) -> Result<()> {
///     let euros: u64 = storage.get("total")?.unwrap_or_default();
///     storage.put("total", &(100 * euros))?;
///
///     let tabs = storage.map::<String, u64>("tabs");
///     for entry in tabs.range(..) {
///         let (guest, euros) = entry?;
///         tabs.put(&guest, &(100 * euros))?;
///     }
///     Ok(())
/// }
///
/// fn drop_banner(storage: Storage<'_>) -> Result<()> {
///     storage.remove("banner");
///     Ok(())
/// }
///
/// #[maelstrom::node(atomic, version = 2, convert(1 = to_cents, 2 = drop_banner), durable(total, tabs))]
/// impl Till {
/// #   #[rpc] fn read() {}
/// }
/// ```
///
#[doc = include_str!("../../../../docs/annotations/convert.md")]
#[doc(alias = "migration", alias = "migrate")]
pub mod convert {}

/// `idempotency_ttl = 24h` sets how long the node keeps the [idempotency keys](crate::Call::idempotency_key) that callers choose. For
/// that long, the node recognises a repeated request by its key, so that the request does not take effect twice. The default is two
/// minutes.
///
/// The option takes the units of [`#[every]`](crate::annotations::method::every), or a constant `Duration`.
///
/// ```
/// # use maelstrom::{Durable, testing::TestNode};
/// # use std::time::Duration;
/// # #[derive(Default)] struct Till { paid: Durable<u64> }
/// #[maelstrom::node(atomic, durable(paid), idempotency_ttl = 24h)]
/// impl Till {
///     #[rpc]
///     fn pay(&mut self, cents: u64) { *self.paid += cents; }
/// }
///
/// let mut node = TestNode::<Till>::new("n1", ["n1"]);
/// for _ in 0..2 {
///     node.run(async |till| till.pay(5).idempotency_key("order-1").await).unwrap();
///     node.advance(Duration::from_secs(3600));
/// }
/// assert_eq!(*node.state().paid, 5);
/// ```
pub mod idempotency_ttl {}

pub mod gossip;

/// `parts(field: Type)` embeds another node in this node as a component, called a *part*. The field is a
/// [`Part<Type>`](crate::Part), and the runtime routes the part's messages, timers and events to it.
///
/// `parts(field: Type as "prefix.")` puts a prefix before the types of the part's messages.
///
/// ```
/// # use maelstrom::{Part, testing::{TestNode, json}};
/// # #[derive(Default)] struct Health;
/// #[maelstrom::node]
/// impl Health {
///     #[rpc]
///     fn check() {}
/// }
///
/// #[derive(Default)]
/// struct Shop { health: Part<Health> }
///
/// #[maelstrom::node(parts(health: Health as "health."))]
/// impl Shop {}
///
/// assert!(TestNode::<Shop>::new("n1", ["n1"]).request(json!({"type": "health.check"})).is_ok());
/// ```
pub mod parts {}

/// `extends(field: Type)` wraps one node that [already has stored data](crate::Part#extending-a-node). The
/// field is a [`Part<Type>`](crate::Part), as with `parts`, but the wrapped node's data keeps its existing
/// place in the storage.
///
/// The data of the wrapping node and of its other parts is stored under
/// [`Storage::part`](crate::storage::Storage::part)`("around-NAME")`, where `NAME` is the field's name.
///
/// ```
/// # use maelstrom::{Durable, Part, testing::{TestNode, json}};
/// # #[derive(Default)] struct Counter { total: Durable<u64> }
/// #[maelstrom::node(atomic, durable(total))]
/// impl Counter {
///     #[rpc]
///     fn add(&mut self, delta: u64) { *self.total += delta; }
/// }
///
/// #[derive(Default)]
/// struct Wrapper { counter: Part<Counter> }
///
/// #[maelstrom::node(atomic, extends(counter: Counter))]
/// impl Wrapper {}
///
/// let mut node = TestNode::<Wrapper>::new("n1", ["n1"]);
/// node.request(json!({"type": "add", "delta": 3})).unwrap();
/// assert_eq!(node.storage().get::<u64>("total").unwrap(), Some(3));
/// ```
pub mod extends {}

/// `protocols(Trait)` lists the [protocols](macro@crate::protocol) that the node implements, and whose messages it therefore handles. A
/// protocol is a trait with `#[maelstrom::protocol]`.
///
/// The node's typed client gets a method for each protocol: `health()` for `protocols(Health)`, or `name()` for
/// `protocols(name: Health)`.
///
/// ```
/// # use maelstrom::testing::TestNode;
/// # #[derive(Default)] struct Shop;
/// #[maelstrom::protocol]
/// trait Health {
///     #[rpc]
///     fn check(&self);
/// }
///
/// #[maelstrom::node(protocols(Health))]
/// impl Shop {}
///
/// #[maelstrom::handlers]
/// impl Health for Shop {
///     fn check(&self) {}
/// }
///
/// assert!(TestNode::<Shop>::new("n1", ["n1"]).run(async |shop| shop.health().check().await).is_ok());
/// ```
pub mod protocols {}

/// `handlers(a, b)` lists the modules that have further handlers of this node, each in a block with
/// [`#[maelstrom::handlers]`](macro@crate::handlers). Callers use these handlers as they use those of the main block.
///
/// ```
/// # use maelstrom::testing::TestNode;
/// # #[derive(Default)] struct Shop;
/// #[maelstrom::node(handlers(health))]
/// impl Shop {}
///
/// mod health {
///     #[maelstrom::handlers]
///     impl super::Shop {
///         #[rpc]
///         fn check() {}
///     }
/// }
/// # fn main() {
///
/// assert!(TestNode::<Shop>::new("n1", ["n1"]).run(async |shop| shop.check().await).is_ok());
/// # }
/// ```
pub mod handlers {}

/// `rename_all = "camelCase"` applies serde's case convention of that name to the names of parameters, and to
/// the names in `reply(…)`. Message types and the fields of your own structs do not change.
///
/// Repeat the option on each module of handlers. A module without it does not compile if the rule would
/// change one of its names. To keep such names, give the module `rename_all = "snake_case"`. **A protocol or
/// a part does not inherit the node's rule.**
///
/// ```
/// # use maelstrom::testing::{TestNode, json};
/// # #[derive(Default)] struct Log;
/// #[maelstrom::node(rename_all = "camelCase")]
/// impl Log {
///     #[rpc(reply(next_offset))]
///     fn skip(last_offset: u64) -> u64 { last_offset + 1 }
/// }
///
/// let mut node = TestNode::<Log>::new("n1", ["n1"]);
/// assert_eq!(node.request(json!({"type": "skip", "lastOffset": 4})).unwrap()["nextOffset"], 5);
/// ```
pub mod rename_all {}

pub mod names;

/// `derive(Clone, PartialEq)` derives traits for the generated [enum of messages](macro@crate::node#generated-code), which is
/// `StorePayload` for a node or protocol `Store`.
///
/// ```
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node(derive(Clone, PartialEq))]
/// impl Store {
///     #[rpc]
///     fn put(_value: u64) {}
/// }
///
/// let payload = StorePayload::Put { value: 7 };
/// assert_eq!(payload.clone(), payload);
/// ```
///
/// With `derive(serde::Deserialize)`, the payload enum reads requests exactly as the node does. It also reads each reply whose handler
/// returns an owned type with `Deserialize`. Reading any other reply is an error that names the field. The messages of parts, modules
/// and protocols are in enums of their own.
pub mod derive {}

/// Runs the handlers within a tokio runtime, so that they can use libraries that need tokio. In a simulation,
/// the simulator controls that runtime.
///
/// This needs the crate `maelstrom-tokio`, whose documentation has the setup.
///
/// ```
/// # #[cfg(any())]
/// #[maelstrom::node(tokio)]
/// impl Sleeper {
///     #[rpc]
///     async fn nap() { tokio::time::sleep(Duration::from_secs(1)).await }
/// }
/// ```
pub mod tokio {}

/// Declares that another block of this node has `async` handlers that take `&self`. If a node has several
/// blocks of handlers and only some contain such a handler, write this option on each of the other blocks:
/// `#[maelstrom::node(async, handlers(…))]` or `#[maelstrom::handlers(async)]`.
///
/// An `async` handler that takes `node: &Handle<Self>` needs no option.
///
/// ```
/// # use std::cell::RefCell;
/// #[derive(Default)]
/// struct Stamps { drawn: RefCell<Vec<u64>> }
///
/// #[maelstrom::node(async, handlers(drawing))]
/// impl Stamps {}
///
/// mod drawing {
/// #   use maelstrom::{Context, Result};
///     #[maelstrom::handlers]
///     impl super::Stamps {
///         #[rpc]
///         async fn draw(&self, ctx: &Context<Self>) -> Result<()> {
///             let stamp = ctx.lin_tso().ts().await?;
///             self.drawn.borrow_mut().push(stamp);
///             Ok(())
///         }
///     }
/// }
/// # fn main() {}
/// ```
///
/// # Async handlers that take `&self`
///
/// Prefer a [`Handle`](crate::Handle), because one `async` handler with `&self`, under any `cfg`, makes all handlers share the node in
/// an `Rc`:
///
/// - No handler can take `&mut self` or a `Handle`. Mutable state, including a `Gossip` or a durable field, needs a `Cell` or
///   `RefCell`.
/// - A `RefCell` borrow must end before an `.await`, or the next handler that needs the cell panics. Clippy's
///   `await_holding_refcell_ref` finds such borrows.
/// - A spawned task gets an `Rc` of the node, and `spawn` does not return a `Task`.
///
/// A node with an `async` `#[init]` is also kept in an `Rc`, with the same restrictions, if no handler in that block takes `&mut self`
/// or a `Handle`.
pub mod r#async {}
