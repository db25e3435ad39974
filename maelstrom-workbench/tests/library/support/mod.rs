//! Nodes that several tests share.

pub(crate) mod counterexample;
pub(crate) mod register;
