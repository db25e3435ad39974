//! Requests with an idempotency key, which take effect at most once.
//!
//! | File | Job |
//! | --- | --- |
//! | `wire.rs` | the message that carries a key, and what its errors say about other attempts |
//! | `delays.rs` | why no attempt arrives after its key has expired |
//! | `digest/` | whether two requests are the same |
//! | `ledger.rs` | the stored keys and replies, in two tables |
//! | `table.rs` | one of these, with its limits |
//! | `period.rs` | the running time by which keys age, across restarts |
//! | `retention/` | when the keys expire that a node keeps for its `idempotency_ttl` |
//! | `sessions.rs` | numbered keys, of which a node keeps only the latest |
//!
//! `shared_state/keys.rs` connects them to a node's handlers. `docs/formats.md` specifies what is sent, and the rustdoc of `Storage` what is stored.

pub mod delays;
mod digest;
mod ledger;
mod period;
mod retention;
mod sessions;
mod table;
#[cfg(test)]
mod tests;
mod wire;

#[cfg(feature = "schemars")]
pub(crate) use self::wire::MAX_KEY_BYTES;
pub(crate) use self::{
    digest::Digest,
    ledger::{Found, Ledger, Place, Request},
    table::{Entry, Outcome},
    wire::{KeyedRequest, check_key, is_unavailable},
};
pub use self::{
    ledger::RETRY_TIME,
    sessions::{Session, Sessions},
    wire::{KEYED, Key, MAX_RETRIES_PER_KEY, REFUSALS},
};
