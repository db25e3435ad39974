//! The program `maelstrom-workbench`, called with arguments.

#![allow(clippy::unwrap_used)]

mod cli;
mod closed_pipes;
mod example_run;
mod format_versions;
mod input_files;
mod input_limits;
mod installed;
mod maelstrom_scripts;
mod manual;
mod new;
mod released;
mod serve;
mod stored_runs;
