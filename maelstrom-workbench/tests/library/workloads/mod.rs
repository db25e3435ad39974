//! Maelstrom's workloads, services and topologies.

mod kafka;
pub(crate) mod kafka_nodes;
mod lazy_nodes;
mod quirks;
mod service_models;
mod services;
mod topologies;
mod txn;
mod txn_orders;
