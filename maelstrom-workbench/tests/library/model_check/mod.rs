//! Tests of the bounded model checker.

mod bounded_delays;
mod changing_traces;
mod choices;
mod client_scripts;
mod clocks;
mod domains;
mod every_order;
mod merging;
mod ordered_traces;
mod own_workload;
mod pending_events;
mod recoveries;
mod recovery_steps;
mod reductions;
mod replies;
mod restart_orders;
mod saved_traces;
mod search_limits;
mod step_files;
mod timeout_orders;
mod trace_verdicts;
mod unserving_nodes;
mod waiting_clients;
mod warm_up;
