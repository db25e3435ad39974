//! Pointers to the manual, which is in the repository's `docs/` directory.
//!
//! Read it there, or as a book with `mdbook serve docs`. Besides the pages below, `docs/guide/gossip.md` covers gossip
//! and reliable messages, and `docs/guide/clusters.md` covers roles, upgrades and membership.

/// The tutorial: see `docs/tutorial.md` in the repository.
pub mod first_node {}

/// Handlers, replies and typed errors: see `docs/guide/handlers.md` in the repository.
pub mod replies {}

/// Calls, timeouts, retries, services and tasks: see `docs/guide/async.md` in the repository.
pub mod async_handlers {}

/// Timers and events: see "Timers" in `docs/guide/handlers.md` in the repository.
pub mod time {}

/// Durable storage and its guarantees: see `docs/guide/storage.md` in the repository.
pub mod storage {}

/// Composing a node of other nodes: see `docs/guide/parts.md` in the repository.
pub mod parts {}

/// Protocols as traits: see "Sharing a protocol" in `docs/guide/parts.md` in the repository.
pub mod sharing {}

/// Logging: see "Logging" in `docs/guide/handlers.md` in the repository, and the module [`crate::logging`].
pub mod logging {}

/// Running a local cluster, and embedding a node: see `docs/guide/service.md` in the repository.
pub mod service {}

/// Messages as JSON: see "Wire protocol" in `docs/formats.md` in the repository.
pub mod wire {}
