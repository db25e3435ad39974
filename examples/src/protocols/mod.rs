//! Example protocols outside Maelstrom's workloads. Their tests, in `examples/tests/protocols`, use the nodes' own types.
//!
//! In the bank, the locks and the queue, the first node keeps the state, and the others forward requests to it. So all
//! operations are linearizable, and none is possible while the first node is down. Of these, only the queue tolerates
//! duplicated messages.

pub mod bank;
pub mod cart;
pub mod locks;
pub mod queue;
pub mod registry;
pub mod shards;
pub mod two_phase_commit;
pub mod upgrade;
