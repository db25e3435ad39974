//! The error that a host returns for a request which it has delivered to no node. Such a request does not
//! count as an effect of the handler that sent it.

use std::fmt;

use crate::base::error::{Error, ErrorCode};

/// The field of an error that names the receiver to which a request could not be delivered. The error code alone does not prove
/// that, since a handler may pass on the error of its own call.
const RECEIVER: &str = "unknown_node";

/// Returns the error for a request that was delivered to no node.
pub fn undelivered(receiver: &str, text: impl fmt::Display) -> Error {
    Error::node_not_found(text).with(RECEIVER, receiver)
}

pub(crate) fn is_undelivered(error: &Error, receiver: &str) -> bool {
    error.code() == ErrorCode::NodeNotFound
        && error.fields().get(RECEIVER).is_some_and(|name| name == receiver)
}
