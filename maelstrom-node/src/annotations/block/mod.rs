/// The options of [`#[maelstrom::node]`](macro@crate::node).
pub mod node;

/// The options of [`#[maelstrom::handlers]`](macro@crate::handlers).
pub mod handlers {
    pub use super::node::{r#async, deny_unknown_fields, derive, names, peers_only, rename_all};
}

/// The options of [`#[maelstrom::protocol]`](macro@crate::protocol).
pub mod protocol {
    pub use super::node::{deny_unknown_fields, derive, names, peers_only, rename_all};
}

/// `crate = path` sets the path that generated code uses for this crate. The default is `::maelstrom`. Set it
/// if you have renamed the dependency, or use it through another crate.
///
/// ```
/// use maelstrom as runtime;
/// # #[derive(Default)] struct Store;
///
/// #[runtime::node(crate = runtime)]
/// impl Store {
///     #[rpc]
///     fn ping() {}
/// }
/// ```
pub mod crate_path {}
