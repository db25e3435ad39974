//! The interfaces of a transport for a client, a host and an operator. A transport carries messages, and
//! identifies the sender of each. How a message is handled is decided elsewhere in this crate.

#![expect(async_fn_in_trait, reason = "each transport stays on one thread")]

pub(crate) mod budget;
mod client;
#[cfg(feature = "hosting")]
mod host;
pub(crate) mod host_status;
pub(crate) mod names;
#[cfg(feature = "hosting")]
mod operator;

pub use self::client::{ClientTransport, Event};
#[cfg(feature = "hosting")]
pub use self::{
    host::{FromClient, FromMember, HostTransport, Mail, ToNode},
    operator::{Answer, OperatorTransport},
};

/// The longest line of a node, as in the workbench.
pub const MAX_LINE_BYTES: usize = 64 << 20;
