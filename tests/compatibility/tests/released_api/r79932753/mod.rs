//! Release 79932753.

mod annotations;
mod derived;
mod durable;
mod files;
mod gossip;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
