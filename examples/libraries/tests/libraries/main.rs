//! `raft`, `omnipaxos` and `automerge` under test. `SEEDS` is the number of runs of each random test.

#![allow(clippy::unwrap_used)]

mod automerge;
mod network;
mod omnipaxos;
mod omnipaxos_late_sync;
mod omnipaxos_search;
mod omnipaxos_stuck_node;
mod programs;
mod raft;
mod raft_search;
mod raft_stale_read;
mod raft_wrapper;
mod successes;
mod support;
