//! Progress and memory while a fault lasts and writes go on. The cases of `crate::gossip::generated` end each fault before they expect these.
//!
//! The `cluster` runs the `wiki` with a state of many messages. `generated` draws the faults, and `examples` has one of each kind.

mod cluster;
mod examples;
mod generated;
mod wiki;
