//! [`Protocol`]: a set of messages, independent of the node that handles them.

mod dispatch;
pub(crate) mod generated;
mod implementation;
pub(crate) mod payload;
mod signature;

use self::generated::Declares;
use crate::node::{
    client::{PeerHandle, Recipients},
    definition::Node,
    part::Messages,
};

/// A type that has a typed client: every node, and `dyn Kv` for a trait `Kv` with
/// [`#[maelstrom::protocol]`](macro@crate::protocol).
///
/// [`Context::peer_as`](crate::Context::peer_as) and [`describe`](crate::describe) take either. Only the macros implement it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is neither a node nor a protocol",
    label = "has no messages",
    note = "add `#[maelstrom::node]` to an `impl` block of a type, or `#[maelstrom::protocol]` to a trait"
)]
pub trait Protocol: Declares {
    /// The typed client.
    type Client<'c, To: Recipients>: From<PeerHandle<'c, Self::Receiver, To>>;
}

#[diagnostic::do_not_recommend]
impl<N: Node> Protocol for N {
    type Client<'c, To: Recipients> = N::Client<'c, To>;
}

#[diagnostic::do_not_recommend]
impl<N: Node> Declares for N {
    type Receiver = N;

    const DECLARED: &'static Messages = N::MESSAGES.declared();
}
