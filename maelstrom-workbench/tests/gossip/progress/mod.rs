//! Tests of progress and memory use while a fault lasts and writes continue. The cases of
//! `crate::gossip::generated` check these only after each fault has ended.
//!
//! The `cluster` runs the `wiki` with a state of many messages. `generated` draws the faults, and `examples` has one of each kind.

mod cluster;
mod examples;
mod generated;
mod wiki;
