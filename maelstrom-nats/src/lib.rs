#![doc = include_str!("../docs/crate.md")]

// A `host` carries the lines of one node's program over NATS. The typed `client` calls a service, and an `operator` looks after
// one. All three know the members of a replicated service only through `maelstrom-admin`, so this crate does not link openraft.

mod budget;
mod cli;
mod client;
mod connection;
mod host;
mod identity;
mod keepalive;
mod logging;
mod operator;
mod options;
mod pieces;
mod report;
mod rules;
mod subjects;

pub use self::{client::Client, options::Options};

/// For this package's programs. **Not part of the public interface.**
#[doc(hidden)]
pub mod __private {
    pub use crate::cli::{main, main_of_nats_host};
}
