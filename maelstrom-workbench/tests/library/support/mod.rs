//! Nodes and helpers that several tests share.

pub(crate) mod captured;
pub(crate) mod counterexample;
pub(crate) mod panics;
pub(crate) mod register;
