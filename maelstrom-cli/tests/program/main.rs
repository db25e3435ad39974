//! The program `maelstrom-workbench`, called with arguments.

#![allow(clippy::unwrap_used)]

mod cli;
mod example_run;
mod format_versions;
mod history_files;
mod installed;
mod manual;
mod new;
mod released;
mod serve;
mod stored_runs;
