//! Pointers to the manual, which is in the repository's `docs/` directory.
//!
//! Read it there, or as a book with `mdbook serve docs`.

/// The tutorial: see `docs/tutorial.md` in the repository.
pub mod first_node {}

/// Handlers, replies and errors: see `docs/guide/handlers.md` in the repository.
pub mod replies {}

/// Calls, timeouts, retries, services and tasks: see `docs/guide/async.md` in the repository.
pub mod async_handlers {}

/// Timers, events, threads and shutdown: see `docs/guide/time.md` in the repository.
pub mod time {}

/// Durable storage, its guarantees and snapshots: see `docs/guide/storage.md` in the repository.
pub mod storage {}

/// Composing nodes, and handlers in several files: see `docs/guide/parts.md` in the repository.
pub mod parts {}

/// Protocols apart from their nodes, and their descriptions: see `docs/guide/sharing.md` in the repository.
pub mod sharing {}

/// Logging, also with `log` and `tracing`: see `docs/guide/logging.md` in the repository.
pub mod logging {}

/// Running a node as a service: see `docs/guide/service.md` in the repository.
pub mod service {}

/// The wire protocol, and a loop without the runtime: see `docs/wire.md` in the repository.
pub mod wire {}
