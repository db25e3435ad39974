//! Command-line arguments: parsed, checked, and written again for the user to copy.

pub(super) mod command_line;
mod errors;
mod load;
pub(super) mod mistyped;
mod nodes;
pub(super) mod options;
mod plan;
pub(super) mod program;
pub(super) mod warnings;

pub(super) use self::{
    errors::ArgErrors,
    options::{Options, Test},
    plan::{Plan, checks, search_runs, search_seconds},
};
