//! Tests of the CRDTs, their derive macro, and the check of their laws.

mod absurd_deltas;
mod add_wins;
mod derive;
mod drawn;
mod erasure;
mod in_a_node;
mod ready_types;
mod removals;
mod specifications;
mod support;
mod versions;
mod wrong_types;
