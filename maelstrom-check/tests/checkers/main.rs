//! Compares the checkers with recorded verdicts, brute force and another library. The tests share one binary
//! to save link time.

#![allow(clippy::unwrap_used)]

mod bank;
mod busy_objects;
mod evidence;
mod file_errors;
mod file_forms;
mod file_guesses;
mod file_places;
mod file_values;
mod file_verdicts;
mod golden;
mod initial_values;
mod kafka;
mod kafka_results;
mod linearizability;
mod long_reads;
mod outcomes;
mod properties;
mod queue;
mod rule;
mod shapes;
mod shapes_generated;
mod short_explanations;
mod single_objects;
mod txn;
mod txn_golden;
mod txn_registers;
mod values;
