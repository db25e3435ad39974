//! Replicated nodes in simulated clusters.

#![allow(clippy::unwrap_used)]

mod atomic;
mod bad_days;
mod changed_programs;
mod conversions;
mod definite_errors;
mod derived_rollbacks;
mod failover;
mod generated;
mod invariants;
mod language;
mod leaders;
mod ledger;
mod local_copies;
mod long_replies;
mod machines;
mod members;
mod minorities;
mod nodes;
mod old_disks;
mod operators;
mod restarts;
mod rig;
mod rollbacks;
mod silence;
mod slow_migrations;
mod slowness;
mod time_jumps;
mod upgrades;
mod versions;
mod witnesses;
