//! Code that several examples share: a replicated log, a state machine for it, and models for tests. And protocols that are no
//! programs.

pub mod lin_kv;
pub mod models;
pub mod protocols;
pub mod raft;
