//! Release 4a5c8abb. The tests of `maelstrom-nats` compile `maelstrom_nats_api.rs`.

mod annotations;
mod durable;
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
