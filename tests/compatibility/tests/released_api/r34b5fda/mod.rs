//! Release 34b5fda.

mod annotations;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
mod manual_impls;
