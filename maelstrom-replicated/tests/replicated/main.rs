//! Replicated nodes in simulated clusters.

#![allow(clippy::unwrap_used)]

mod atomic;
mod bad_days;
mod failover;
mod generated;
mod language;
mod local_copies;
mod machines;
mod members;
mod nodes;
mod old_disks;
mod operators;
mod rig;
mod slowness;
mod upgrades;
mod versions;
