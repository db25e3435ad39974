//! The direct transport: hosts, clients and operators connect to each member over TCP, with mutual TLS.
//!
//! | File | Job |
//! | --- | --- |
//! | `folder.rs`, `members.rs`, `certificate.rs`, `dropped.rs` | who a program is, whom it trusts, and where the members are |
//! | `frame.rs`, `connection.rs`, `handshake.rs` | one connection |
//! | `link.rs`, `links.rs` | the side that connects, and does so again after each failure |
//! | `listener.rs`, `access.rs`, `connection_table.rs`, `backpressure.rs` | the side that accepts, what it lets each role do, and its limits |
//! | `client.rs`, `host.rs`, `operator.rs` | the three [transports](crate::transport) |
//!
//! Only the side that has connected asks, so two members have connections in both directions. Nothing waits for a connection that is
//! down, since a late request could outlast its idempotency key.

pub(crate) mod certificate;
pub(crate) mod client;
mod connection;
mod dropped;
pub(crate) mod folder;
mod frame;
mod handshake;
mod link;
pub(crate) mod links;
pub(crate) mod members;
pub(crate) mod typed_client;

#[cfg(feature = "cli")]
mod access;
#[cfg(feature = "cli")]
mod backpressure;
#[cfg(feature = "cli")]
pub(crate) mod connection_table;
#[cfg(feature = "cli")]
pub(crate) mod host;
#[cfg(feature = "cli")]
pub(crate) mod listener;
#[cfg(feature = "cli")]
pub(crate) mod operator;
