//! Simulation, model checking, services and reports. One program, to link once.

#![allow(clippy::unwrap_used)]

mod changes;
mod changing_traces;
mod choices;
mod client_scripts;
mod clocks;
mod compatibility;
mod every_order;
mod explanations;
mod faults;
mod handler_coverage;
mod kafka;
mod kafka_nodes;
mod long_reads;
mod merging;
mod message_kinds;
mod models;
mod modules;
mod ordered_links;
mod ordered_traces;
mod own_workload;
mod propagation;
mod released_traces;
mod repeating;
mod report;
mod report_steps;
mod roles;
mod scenarios;
mod schedule_files;
mod search;
mod service_models;
mod services;
mod shared_rules;
mod silence;
mod simulation;
mod single_messages;
mod statuses;
mod step_files;
mod support;
mod topologies;
mod trace_verdicts;
mod txn;
mod txn_orders;
mod waits;
mod warm_up;
