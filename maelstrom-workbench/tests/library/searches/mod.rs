//! Tests of the randomized search for rare failures.

mod after_scenarios;
mod branches;
mod excuses;
mod exploring;
mod final_checks;
mod freedoms;
mod handler_coverage;
mod idle_nodes;
mod kills;
mod lost_replies;
mod overload;
mod search;
mod stragglers;
mod time_scale;
mod tolerance;
