//! Data that releases have stored, with the nodes that wrote it. If a sample does not open whole, fix the product, not the sample.

#![allow(clippy::unwrap_used)]

mod compaction;
mod converted;
mod derived;
mod durable;
mod durable_without_version;
mod explore;
mod gossip;
mod gossip_without_author;
mod hosts;
mod preallocated;
mod record;
mod replicated;
mod samples;
mod short_runs;
#[path = "../../nodes/store.rs"]
mod store;
mod timed_steps;
