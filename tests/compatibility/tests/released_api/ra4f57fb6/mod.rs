//! Release a4f57fb6.

mod annotations;
#[rustfmt::skip]
mod examples_api;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
mod manual_impls;
mod protocols;
mod raft;
mod storage;
