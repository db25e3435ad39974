//! Two published consensus libraries, unmodified, as durable nodes for the workload `lin-kv`.
//!
//! [`raft_kv`] wraps the crate `raft`, and [`omnipaxos_kv`] wraps `omnipaxos`. Both replicate a [`store::Store`].
//! `docs/guide/libraries.md` explains the method, and `docs/case-studies.md` has the results.
//!
//! [`automerge_list`] gossips a published CRDT.

pub mod automerge_list;
mod clients;
mod names;
pub mod omnipaxos_kv;
pub mod raft_kv;
pub mod store;
