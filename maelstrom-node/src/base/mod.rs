//! Messages, errors and logging: the types and helpers that all other layers use.
//!
//! Nothing here knows a node, and this layer uses no other layer.
//!
//! | Module | Job |
//! | --- | --- |
//! | [`wire`] | messages and their JSON; `message.rs` has `Message::into_reply` |
//! | [`error`] | errors with Maelstrom's codes |
//! | [`error_origin`] | where an error arose, for log lines and advice |
//! | [`limits`] | how large input can make a node's buffers and queues |
//! | [`logging`] | sends the events of the crates `log` and `tracing` to a node's log |
//! | [`own_time`] | measures time without the delays of a busy machine |
//! | [`plain_struct`] | serde's traits for the runtime's own records |
//! | [`proc_fs`] | reads the files of Linux's `/proc` |
//! | [`return_type`] | tells the macro what kind of type a handler returns |
//! | [`first_panic`], `ignored_signals` | two facts about the running process |

pub(crate) mod error;
pub(crate) mod error_origin;
pub(crate) mod first_panic;
#[cfg(unix)]
pub(crate) mod ignored_signals;
pub(crate) mod limits;
pub mod logging;
pub(crate) mod own_time;
pub(crate) mod plain_struct;
pub(crate) mod proc_fs;
#[allow(missing_docs, clippy::missing_errors_doc)]
pub(crate) mod return_type;
pub(crate) mod wire;
