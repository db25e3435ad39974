#![doc = include_str!("../docs/crate.md")]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, reason = "the client shares its modules with the programs")
)]

// A `host` carries the lines of one node's program over NATS. The typed `client` calls a service, and an `operator` looks after
// one. All three know the members of a replicated service only through `maelstrom-admin`, so this crate does not link openraft.
// The `gateway` is a client that takes its calls from HTTP.

mod client;
mod connection;
mod keepalive;
mod offer;
mod options;
mod subjects;

#[cfg(feature = "cli")]
mod budget;
#[cfg(feature = "cli")]
mod cli;
#[cfg(feature = "cli")]
mod crashes;
#[cfg(feature = "cli")]
mod exit_status;
#[cfg(feature = "cli")]
mod failing_timers;
#[cfg(feature = "cli")]
mod gateway;
#[cfg(feature = "cli")]
mod host;
#[cfg(feature = "cli")]
mod http_server;
#[cfg(feature = "cli")]
mod identity;
#[cfg(feature = "cli")]
mod logging;
#[cfg(feature = "cli")]
mod operator;
#[cfg(feature = "cli")]
mod pieces;
#[cfg(feature = "cli")]
mod report;
#[cfg(feature = "cli")]
mod rules;
#[cfg(feature = "cli")]
mod signals;

pub use self::{client::Client, options::Options};

/// For this package's programs. **Not part of the public interface.**
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod __private {
    pub use crate::cli::{main, main_of_nats_host};
}
