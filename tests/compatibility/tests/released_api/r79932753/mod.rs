//! Release 79932753.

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

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 181_638_488_481_466;
