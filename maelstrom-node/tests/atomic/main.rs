//! Tests of atomic nodes, durable timers and waiting for conditions.

#![allow(clippy::unwrap_used)]

mod awaits;
mod effects;
mod fingerprints;
mod handwritten_replies;
mod parts;
mod replies;
mod support;
mod timers;
mod twin;
mod undelivered;
mod waiters;
mod wall_clock;
