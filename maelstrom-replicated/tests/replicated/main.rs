//! Replicated nodes in simulated clusters.

#![allow(clippy::unwrap_used)]

mod failover;
mod generated;
mod language;
mod members;
mod nodes;
mod operators;
mod rig;
mod upgrades;
