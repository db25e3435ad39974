//! Release a8dd321f.

#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_check_api;
#[rustfmt::skip]
mod maelstrom_deterministic_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
