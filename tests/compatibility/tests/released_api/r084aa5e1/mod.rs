//! Release 084aa5e1.

mod annotations;
mod durable;
mod files;
mod gossip;
#[rustfmt::skip]
mod maelstrom_api;
mod replicated;
mod store;
mod waiting;
