//! Deterministic tokio within a node. Its tasks reach the node through a `Remote`.
//!
#![doc = include_str!("../README.md")]
#![doc = ""]
#![doc = include_str!("../docs/details.md")]

// `event_loop.rs` is the runtime that the engine drives, `handler.rs` lets handlers yield to it, `blocking` makes
// `spawn_blocking` repeat, and `panics.rs` finds out what a task has panicked with. `remote.rs` leads from tasks back to the node,
// through the `scope.rs` of the current turn.

#[cfg(not(tokio_unstable))]
compile_error!(
    "`maelstrom-tokio` needs `--cfg tokio_unstable`, without which runs would not repeat, and panics of tasks would go unnoticed.
Add this to `.cargo/config.toml` in the folder where you run cargo:

    [build]
    rustflags = [\"--cfg\", \"tokio_unstable\"]
    rustdocflags = [\"--cfg\", \"tokio_unstable\"]

If the environment variable RUSTFLAGS is set, it replaces that setting, so add the flag there."
);

#[cfg(tokio_unstable)]
mod blocking;
#[cfg(tokio_unstable)]
mod event_loop;
#[cfg(tokio_unstable)]
mod handler;
#[cfg(tokio_unstable)]
mod panics;
#[cfg(tokio_unstable)]
mod remote;
#[cfg(tokio_unstable)]
mod scope;

#[cfg(tokio_unstable)]
pub use self::remote::{Remote, RemoteCall};

/// Items for generated code. **Not part of the public interface.**
#[cfg(tokio_unstable)]
#[doc(hidden)]
pub mod __private {
    use maelstrom::driver_api::Embedded;

    pub const TOKIO: Embedded = Embedded {
        name: "tokio",
        check_thread: crate::event_loop::check_thread,
        start: crate::event_loop::start,
        adopt: crate::handler::like_a_task,
    };
}
