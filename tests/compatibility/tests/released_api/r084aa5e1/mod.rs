//! Release 084aa5e1.

mod annotations;
mod durable;
mod files;
#[path = "../shared/gossip.rs"]
mod gossip;
#[rustfmt::skip]
mod maelstrom_api;
mod replicated;
mod store;
mod waiting;

/// The stream of the reliable message that waits in this release's `gossip/storage`.
const RELIABLE_STREAM: u64 = 152_887_839_477_018;
