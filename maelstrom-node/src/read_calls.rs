//! How the typed client of an atomic node declares its reads as read-only, so that their definite errors stay definite after a timeout.

use crate::{
    client::{Call, CallTarget, Calls, Patience},
    wire::NodeId,
};

/// The receivers of a read.
pub trait ReadTarget: CallTarget {
    /// Declares that a call changes nothing.
    fn read<T: ?Sized, S, E>(call: Self::Call<T, S, E>) -> Self::Call<T, S, E>;
}

impl ReadTarget for NodeId {
    fn read<T: ?Sized, S, E>(call: Call<T, S, E>) -> Call<T, S, E> {
        // A default key stays, since another version of the handler may write. A node that only reads ignores the key.
        let has_key = Patience::of(&call).is_some_and(|patience| patience.has_key);
        if has_key { call.read_only().at_most_once() } else { call.read_only() }
    }
}

impl ReadTarget for Vec<NodeId> {
    fn read<T: ?Sized, S, E>(calls: Calls<T, S, E>) -> Calls<T, S, E> {
        calls.read_only()
    }
}
