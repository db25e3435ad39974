//! `names(…)` renames the [generated types](macro@crate::node#generated-code) if their default names are
//! already in use. Each entry is optional.
//!
//! ```
//! # #[derive(Default)] struct Store;
//! #[maelstrom::node(names(payload = Request, event = Alarm, client = Caller))]
//! impl Store {
//!     #[rpc]
//!     fn ping() {}
//! }
//! ```
//!
//! | Option | Renames, for a node `Store` |
//! | --- | --- |
//! | [`payload = Name`](payload) | `StorePayload`, the enum of messages |
//! | [`event = Name`](event) | `StoreEvent`, the enum of events |
//! | [`client = Name`](client) | `StoreClient`, the typed client |
//! | [`handlers = Name`](handlers) | the type by which the node finds a module of handlers |

/// `payload = Name` renames the generated enum of messages, which is `StorePayload` for a node or protocol `Store`.
///
/// ```
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node(names(payload = Request))]
/// impl Store {
///     #[rpc]
///     fn ping() {}
/// }
///
/// assert_eq!(serde_json::to_string(&Request::Ping).unwrap(), r#"{"type":"ping"}"#);
/// ```
pub mod payload {}

/// `event = Name` renames the generated enum of events, which is `StoreEvent` for a node `Store`.
///
/// ```
/// # use maelstrom::Context;
/// # use std::time::Duration;
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node(names(event = Alarm))]
/// impl Store {
///     #[event]
///     fn wake(ctx: &Context<Self>) { ctx.after(Duration::from_secs(1), Alarm::Wake); }
/// }
/// ```
pub mod event {}

/// `client = Name` renames the generated client, which `ctx.peer(id)` returns. It is `StoreClient` for a node or protocol `Store`.
///
/// ```
/// # #[derive(Default)] struct Store;
/// #[maelstrom::node(names(client = Caller))]
/// impl Store {
///     #[rpc]
///     fn ping() {}
/// }
///
/// async fn is_up(store: Caller<'_, maelstrom::NodeId>) -> bool {
///     store.ping().await.is_ok()
/// }
/// ```
pub mod client {}

/// `handlers = Name` renames the generated type by which a node finds a block with `#[maelstrom::handlers]`. The node and all its
/// blocks need the same name.
///
/// ```
/// # #[derive(Default)] struct Shop;
/// #[maelstrom::node(handlers(health), names(handlers = Block))]
/// impl Shop {}
///
/// mod health {
///     #[maelstrom::handlers(names(handlers = Block))]
///     impl super::Shop {
///         #[rpc]
///         fn check() {}
///     }
/// }
/// # fn main() {}
/// ```
pub mod handlers {}
