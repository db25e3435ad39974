//! The search for rare failures.

mod excuses;
mod exploring;
mod final_checks;
mod handler_coverage;
mod idle_nodes;
mod lost_replies;
mod overload;
mod rungs;
mod search;
mod stragglers;
mod tolerance;
mod untimed_orders;
