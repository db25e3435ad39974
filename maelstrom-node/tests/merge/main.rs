//! The mergeable types, their derive, and the check of their laws.

mod absurd_deltas;
mod derive;
mod ready_types;
mod specifications;
mod support;
mod wrong_types;
