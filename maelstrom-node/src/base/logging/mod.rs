//! Routes events of the crates `log` and `tracing` to the log of the node that emits them.
//!
//! Enable the cargo feature `log`, `tracing` or both. Every event that is emitted while a node runs then goes to that
//! node's log, whether it comes from a handler, a task or a library. Parallel simulations keep their events apart.
//!
//! ```text
//! 00:00:01.250000 n1 WARN raft::storage: the log has a gap at 17
//! 00:00:01.250000 n2 INFO election{term=3}: my_node: granted a vote candidate="n1"
//! ```
//!
#![doc = include_str!("../../../docs/logging.md")]

#[cfg(any(feature = "log", feature = "tracing"))]
mod filter;
pub(crate) mod inherited;
#[cfg(feature = "log")]
mod logger;
pub(crate) mod one_line;
pub(crate) mod panic_sites;
#[cfg(any(feature = "log", feature = "tracing"))]
mod scope;
#[cfg(feature = "tracing")]
mod subscriber;
#[cfg(any(feature = "log", feature = "tracing"))]
mod writer;

#[cfg(not(any(feature = "log", feature = "tracing")))]
#[path = "no_scope.rs"]
mod scope;

use std::fmt;

#[cfg(any(feature = "log", feature = "tracing"))]
pub use self::writer::{Writer, writer};
pub(crate) use self::{
    inherited::Inherited,
    scope::{Scope, install_for_program},
};

/// The log of one node, to which a [`Scope`] sends events.
pub(crate) trait NodeLog {
    #[cfg_attr(
        not(any(feature = "log", feature = "tracing")),
        expect(dead_code, reason = "nothing emits events")
    )]
    fn write_line(&self, text: &dyn fmt::Display);
}

/// For drivers: hides the `tracing` events of `work` from the user's subscriber, on this thread only. The events of nodes still reach the
/// nodes' logs. A simulation uses this function when it repeats a failing run.
pub fn silenced<T>(work: impl FnOnce() -> T) -> T {
    let _silence = inherited::Silence::set(true);
    #[cfg(feature = "tracing")]
    let _subscriber = subscriber::set_for_thread();
    work()
}
