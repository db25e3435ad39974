//! The search for rare failures.

mod excuses;
mod exploring;
mod handler_coverage;
mod lost_replies;
mod overload;
mod search;
mod tolerance;
