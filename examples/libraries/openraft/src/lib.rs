//! The crate `openraft`, unmodified, as a durable node for the workload `lin-kv`.
//!
//! `node.rs` has the handlers. `network.rs`, `log.rs` and `state_machine.rs` implement the library's traits, which its tokio
//! tasks call. `docs/guide/tokio.md` explains the method, and `docs/case-studies.md` has the results.

mod log;
#[path = "../../src/names.rs"]
mod names;
mod network;
mod node;
mod replica;
pub mod simulation;
mod state_machine;
#[path = "../../src/store.rs"]
pub mod store;
mod types;

pub use node::{OpenraftKv, OpenraftKvClient};
