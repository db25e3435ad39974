//! The program `maelstrom-workbench`, called with arguments.

#![allow(clippy::unwrap_used)]

mod cli;
mod example_run;
mod installed;
mod new;
mod serve;
mod stored_runs;
