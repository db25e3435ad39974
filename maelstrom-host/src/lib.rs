//! Runs Maelstrom nodes as a service, over any transport. It has no public interface: use it through `maelstrom-nats`.

#![allow(missing_docs, missing_debug_implementations, reason = "only our own crates can use its items")]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, reason = "the client shares its modules with the programs")
)]

// A `host` runs one node's program, and carries its lines. The typed `client` calls a service, and an `operator` looks after one.
// Each has its own interface in `transport`. The `gateway` is a client that takes its calls from HTTP.
//
// All know the members of a replicated service only through `maelstrom-admin`, so this crate does not link openraft.

mod client;
mod environment;
mod names;
mod offer;
mod transport;

#[cfg(feature = "cli")]
mod budget;
#[cfg(feature = "cli")]
mod command_line;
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
mod report;
#[cfg(feature = "cli")]
mod rules;
#[cfg(feature = "cli")]
mod signals;

/// For the crates of transports. **Not part of the public interface.**
#[doc(hidden)]
pub mod __private {
    #[cfg(feature = "cli")]
    pub use crate::{
        budget::{Budget, Reservation},
        command_line::{block_on, parse, resolve, split, trim},
        exit_status::of as exit_status_of,
        gateway::run as run_gateway,
        host::{Hosting, Rare, Timing, Totals, error_body, run as run_host},
        logging::init as init_logging,
        operator::{OperatorCommand, operate},
        report::{Report, Servers},
    };
    pub use crate::{
        client::Client,
        environment::variable,
        names::{FOREIGN_INBOX, INBOX, is_inbox, is_printable, service_name},
        offer::{Offer, PROBE},
        transport::*,
    };
}
