//! Runs [`maelstrom`] nodes as a service, on one machine or several. The program `maelstrom-host` hosts a node and has an operator's commands, and this
//! library is the typed [`Client`].
//!
#![doc = include_str!("../docs/crate.md")]
#![allow(missing_debug_implementations, reason = "nearly all its items are only for our own crates")]
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, reason = "the client shares its modules with the programs")
)]

// A `host` runs one node's program, and carries its lines. The typed `client` calls a service, and an `operator` looks after one.
// Each has its own interface in `transport`. The `gateway` is a client that takes its calls from HTTP. `direct` implements
// the interfaces over TCP, and `program` is the command line around it.
//
// All know the members of a replicated service only through `maelstrom-admin`, so this crate does not link openraft.

#[allow(missing_docs, reason = "only our own crates use it")]
mod cli;
#[allow(missing_docs, reason = "only our own crates use it")]
mod client;
mod event_loop;
#[cfg(any(feature = "client", feature = "hosting"))]
mod text;
#[allow(missing_docs, reason = "only our own crates use it")]
mod transport;

#[cfg(feature = "hosting")]
#[allow(missing_docs, reason = "only our own crates use it")]
mod gateway;
#[cfg(feature = "hosting")]
#[allow(missing_docs, reason = "only our own crates use it")]
mod host;
#[cfg(feature = "hosting")]
mod http_server;
#[cfg(feature = "hosting")]
#[allow(missing_docs, reason = "only our own crates use it")]
mod operator;
#[cfg(feature = "hosting")]
#[allow(missing_docs, reason = "only our own crates use it")]
mod rules;

#[cfg(feature = "client")]
mod direct;
#[cfg(feature = "cli")]
#[allow(missing_docs, reason = "only our own crates use it")]
mod program;

#[cfg(feature = "client")]
pub use self::direct::typed_client::Client;

/// For this package's program, and for `maelstrom-nats`. **Not part of the public interface.**
#[doc(hidden)]
pub mod __private {
    #[cfg(feature = "cli")]
    pub use crate::program::main;
    #[cfg(feature = "hosting")]
    pub use crate::{
        cli::command_line::{block_on, parse, split, trim},
        cli::exit_status::{of as exit_status_of, of_command as exit_status_of_command},
        cli::listen_address::ListenAddress,
        cli::logging::init as init_logging,
        gateway::Socket as GatewaySocket,
        host::{HostConfig, RateLimitedLog, Timing, Totals, Verdicts, error_body, run as run_host},
        operator::{OperatorCommand, operate},
        rules::report::{Report, Servers},
        transport::{Answer, FromClient, FromMember, HostTransport, Mail, OperatorTransport, ToNode},
    };
    pub use crate::{
        cli::environment::variable,
        client::Client,
        transport::{
            ClientTransport, Event, MAX_LINE_BYTES,
            budget::{Budget, Reservation},
            host_status::{HostStatus, PROBE},
            names::{FOREIGN_INBOX, INBOX, is_inbox, is_printable, service_name},
        },
    };
}
