//! The search for rare failures.

mod excuses;
mod handler_coverage;
mod overload;
mod search;
mod tolerance;
