//! The rules for delivering requests and messages, written as functions and state machines without a clock or a network.
//!
//! This layer may use `base` and `storage`. It knows no node: `shared_state` connects these rules to one.
//!
//! | Module | Job |
//! | --- | --- |
//! | [`idempotency`] | a request with an idempotency key takes effect at most once |
//! | [`reliable`] | a `#[message(reliable)]` arrives once, and in order |
//! | [`http`] | how an HTTP request becomes a message, and a reply becomes a response |

pub(crate) mod http;
pub(crate) mod idempotency;
pub(crate) mod reliable;
