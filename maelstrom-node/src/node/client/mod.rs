//! Requests to other nodes and to Maelstrom's services.

mod call;
mod call_error;
mod calls;
mod detached;
mod on_reply;
mod patience;
mod peer_handle;
pub mod reply;
mod request;
mod services;
mod unsent;

pub use self::{
    call::Call,
    call_error::{CallError, HandlerError},
    calls::{Calls, Replies},
    detached::send_detached,
    on_reply::OneWayMessage,
    patience::Patience,
    peer_handle::{CallTarget, PeerHandle, Recipients},
    services::{KeyValue, Timestamps},
};
pub(crate) use self::{
    call_error::with_detail,
    request::{Request, timeout},
};
