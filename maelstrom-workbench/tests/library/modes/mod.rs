//! Tests of behaviour that is common to all modes of testing.

mod durable_fields;
mod evidence;
mod handles;
mod hanging_nodes;
mod invariants;
mod keys;
mod loads;
mod models;
mod outside_model;
mod properties;
mod ready_properties;
mod restarts;
mod roles;
mod scenarios;
mod serving_again;
mod setups;
mod shared_rules;
mod waits;
