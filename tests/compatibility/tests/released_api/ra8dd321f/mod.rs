//! Release a8dd321f.

mod annotations;
#[cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod environment;
#[rustfmt::skip]
mod maelstrom_api;
#[rustfmt::skip]
mod maelstrom_check_api;
#[rustfmt::skip]
mod maelstrom_deterministic_api;
#[rustfmt::skip]
mod maelstrom_workbench_api;
mod manual_impls;
