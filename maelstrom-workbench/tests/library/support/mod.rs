//! Nodes that several tests share.

pub(crate) mod register;
