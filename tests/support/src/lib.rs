//! Helpers that the tests and benchmarks of several packages share.

#![forbid(unsafe_code)]
#![allow(missing_debug_implementations, missing_docs, clippy::unwrap_used)]

pub mod awkward;
#[cfg(feature = "workbench")]
pub mod fixtures;
#[cfg(feature = "workbench")]
pub mod fragile;
#[cfg(feature = "workbench")]
pub mod further_runs;
mod harness;
#[cfg(feature = "check")]
pub mod histories;
#[cfg(feature = "workbench")]
pub mod lazy;
#[cfg(feature = "workbench")]
pub mod lin_kv;
#[cfg(feature = "workbench")]
pub mod live;
#[cfg(feature = "node")]
pub mod logging;
pub mod measure;
#[cfg(feature = "workbench")]
pub mod node_output;
#[cfg(feature = "workbench")]
pub mod nodes;
#[cfg(feature = "workbench")]
pub mod processes;
pub mod project;
#[cfg(feature = "workbench")]
pub mod protocols;
#[cfg(feature = "examples")]
pub mod raft_bugs;
#[cfg(feature = "check")]
pub mod random;
pub mod releases;
#[cfg(feature = "workbench")]
pub mod sandbox;
#[cfg(feature = "workbench")]
pub mod server;
#[cfg(feature = "workbench")]
pub mod soak;
pub mod time;
#[cfg(feature = "workbench")]
pub mod webdriver;

pub use harness::{Trial, run, run_waiting};
