//! Release 4d3c36ea.

#[path = "../shared/compaction.rs"]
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
pub mod preallocated;
#[path = "../shared/record.rs"]
mod record;
mod record_version_2;

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 17_556_200_195_554;

/// The numbers of the last `put` in each directory of this release's `compaction`.
const STOPPED: i64 = 160;
const FINISHED: i64 = 162;
