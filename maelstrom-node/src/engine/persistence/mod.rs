//! Storage, transactions, idempotency keys and reliable messages.

mod durable_timers;
mod keys;
pub(super) mod step;
