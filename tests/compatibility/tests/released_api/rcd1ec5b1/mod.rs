//! Release cd1ec5b1.

mod annotations;
#[path = "../shared/derived.rs"]
mod derived;
#[path = "../shared/durable.rs"]
mod durable;
mod files;
#[path = "../shared/gossip.rs"]
mod gossip;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 190_920_323_972_139;
