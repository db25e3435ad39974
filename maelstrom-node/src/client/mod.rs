//! Requests to other nodes and to Maelstrom's services.

mod backoff;
mod call;
mod call_error;
mod calls;
mod patience;
mod peer_handle;
mod pending_calls;
pub mod reply;
mod request;
mod services;

pub use self::{
    backoff::Backoff,
    call::Call,
    call_error::{CallError, HandlerError},
    calls::{Calls, Replies},
    patience::Patience,
    peer_handle::{CallTarget, PeerHandle, Recipients},
    request::retry_with_keys,
    services::{KeyValue, Timestamps},
};
pub(crate) use self::{
    call_error::with_detail,
    pending_calls::PendingCalls,
    request::{Request, timeout},
};
