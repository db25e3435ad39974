//! The node of `examples/libraries/openraft`, with a version 0.9 of the library.
//!
//! This folder has only the files that differ, because the library's traits do.

mod log;
#[path = "../../src/names.rs"]
mod names;
mod network;
#[path = "../../openraft/src/node.rs"]
mod node;
#[path = "../../openraft/src/replica.rs"]
mod replica;
#[path = "../../openraft/src/simulation.rs"]
pub mod simulation;
mod state_machine;
#[path = "../../src/store.rs"]
pub mod store;
mod types;

pub use node::{OpenraftKv, OpenraftKvClient};
