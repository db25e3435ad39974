//! Release 4a5c8abb. The tests of `maelstrom-nats` compile `maelstrom_nats_api.rs`.

mod annotations;
mod durable;
#[path = "../shared/gossip.rs"]
mod gossip;
pub mod hosts;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_check_api;
#[rustfmt::skip]
mod maelstrom_replicated_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
mod new_names;
mod replicated;
mod store;

use self::hosts as files;

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 239_556_312_688_433;
