#![doc = include_str!("../docs/crate.md")]
#![allow(
    missing_docs,
    missing_debug_implementations,
    reason = "nearly all its items are only for our own crates"
)]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, reason = "the client shares its modules with the programs")
)]

// A `host` runs one node's program, and carries its lines. The typed `client` calls a service, and an `operator` looks after one.
// Each has its own interface in `transport`. The `gateway` is a client that takes its calls from HTTP. `direct` implements
// the interfaces over TCP, and `program` is the command line around it.
//
// All know the members of a replicated service only through `maelstrom-admin`, so this crate does not link openraft.

mod budget;
mod client;
mod environment;
mod names;
mod offer;
mod transport;

#[cfg(feature = "hosting")]
mod command_line;
#[cfg(feature = "hosting")]
mod console;
#[cfg(feature = "hosting")]
mod crashes;
#[cfg(feature = "hosting")]
mod exit_status;
#[cfg(feature = "hosting")]
mod failing_timers;
#[cfg(feature = "hosting")]
mod gateway;
#[cfg(feature = "hosting")]
mod host;
#[cfg(feature = "hosting")]
mod http_server;
#[cfg(feature = "hosting")]
mod identity;
#[cfg(feature = "hosting")]
mod logging;
#[cfg(feature = "hosting")]
mod operator;
#[cfg(feature = "hosting")]
mod report;
#[cfg(feature = "hosting")]
mod rules;
#[cfg(feature = "hosting")]
mod signals;

#[cfg(feature = "client")]
mod direct;
#[cfg(feature = "cli")]
mod program;
#[cfg(feature = "client")]
mod typed_client;

#[cfg(feature = "client")]
pub use self::typed_client::Client;

/// For this package's program, and for `maelstrom-nats`. **Not part of the public interface.**
#[doc(hidden)]
pub mod __private {
    #[cfg(feature = "cli")]
    pub use crate::program::main;
    pub use crate::{
        budget::{Budget, Reservation},
        client::Client,
        environment::variable,
        names::{FOREIGN_INBOX, INBOX, is_inbox, is_printable, service_name},
        offer::{Offer, PROBE},
        transport::*,
    };
    #[cfg(feature = "hosting")]
    pub use crate::{
        command_line::{block_on, parse, resolve, split, trim},
        exit_status::{of as exit_status_of, of_command as exit_status_of_command},
        gateway::Socket as GatewaySocket,
        host::{Hosting, Rare, Timing, Totals, error_body, run as run_host},
        logging::init as init_logging,
        operator::{OperatorCommand, operate},
        report::{Report, Servers},
    };
}
