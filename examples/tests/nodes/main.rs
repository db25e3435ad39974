//! Tests of whole nodes: the solutions, recorded sessions, and nodes with known bugs, which the workbench must find.

#![allow(clippy::unwrap_used)]

mod broken_crdts;
mod broken_rafts;
mod broken_stores;
mod handler_coverage;
mod published_designs;
mod raft_mishaps;
mod raft_sizes;
mod recorded_sessions;
mod running;
mod solutions;
mod statuses;
mod stored_data;
mod variables;
mod workload_orders;
