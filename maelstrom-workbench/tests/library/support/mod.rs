//! Nodes that several tests share.

pub(crate) mod captured;
pub(crate) mod counterexample;
pub(crate) mod register;
