//! The mergeable types, their derive, and the check of their laws.

#![allow(clippy::unwrap_used)]

mod absurd_deltas;
mod derive;
mod in_a_node;
mod ready_types;
mod specifications;
mod support;
mod wrong_types;
