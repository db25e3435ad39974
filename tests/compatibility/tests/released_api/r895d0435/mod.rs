//! Release 895d0435.

mod annotations;
mod client_extensions;
mod gossip;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_check_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
mod manual_impls;
mod overrides;
mod protocols;
mod storage;
