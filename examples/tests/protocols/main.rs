//! Tests of protocols in the types of their nodes. Each has a scenario, and a random load with faults.

#![allow(clippy::unwrap_used)]

mod bank;
mod cart;
mod locks;
mod queue;
mod registry;
mod shards;
mod two_phase_commit;
mod upgrade;
