//! Release d564fcce.

mod annotations;
mod compaction;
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
mod record;

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 258_352_727_806_421;
