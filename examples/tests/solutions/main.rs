//! The tests of the solutions in `src/bin`: their own, and those that need this repository, which a copied solution does not have.

#![expect(dead_code, reason = "no `main` of a solution is called")]

mod linearizable_logs;
mod short_runs;
mod tours;

#[path = "../../src/bin/3e-batched-broadcast.rs"]
mod batched_broadcast;
#[path = "../../src/bin/1-echo.rs"]
mod echo;
#[path = "../../src/bin/3d-efficient-broadcast.rs"]
mod efficient_broadcast;
#[path = "../../src/bin/5c-efficient-log.rs"]
mod efficient_log;
#[path = "../../src/bin/3c-fault-tolerant-broadcast.rs"]
mod fault_tolerant_broadcast;
#[path = "../../src/bin/4-grow-only-counter.rs"]
mod grow_only_counter;
#[path = "../../src/bin/3b-multi-node-broadcast.rs"]
mod multi_node_broadcast;
#[path = "../../src/bin/5b-multi-node-log.rs"]
mod multi_node_log;
#[path = "../../src/bin/6c-read-committed.rs"]
mod read_committed;
#[path = "../../src/bin/6b-read-uncommitted.rs"]
mod read_uncommitted;
#[path = "../../src/bin/3a-single-node-broadcast.rs"]
mod single_node_broadcast;
#[path = "../../src/bin/5a-single-node-log.rs"]
mod single_node_log;
#[path = "../../src/bin/6a-single-node-transactions.rs"]
mod single_node_transactions;
#[path = "../../src/bin/2-unique-ids.rs"]
mod unique_ids;
