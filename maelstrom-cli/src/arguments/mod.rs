//! Command-line arguments: parsed, checked, and written again for the user to copy.
//!
//! `options.rs` has the options of a test run, which `test`, `challenge` and others share. `roles.rs` makes nodes and their
//! programs of the options for roles and versions, `faults.rs` parses `--nemesis`, and `mistyped.rs` finds words that were meant as
//! options.

pub(super) mod command_line;
mod errors;
pub(super) mod faults;
pub(super) mod flags;
mod load;
pub(super) mod mistyped;
mod node_command;
mod nodes;
pub(super) mod options;
mod plan;
pub(super) mod program;
mod role_options;
mod roles;
mod schedule;
pub(super) mod warnings;

pub(super) use self::{
    errors::ArgErrors,
    flags::Flags,
    node_command::NodeCommand,
    options::{Options, Test},
    plan::{Plan, checks, search_runs, search_seconds},
    role_options::RoleOptions,
    roles::Roles,
};
