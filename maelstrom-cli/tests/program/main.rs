//! The program `maelstrom-workbench`, called with arguments.

#![allow(clippy::unwrap_used)]

mod advice;
mod bad_days;
mod bounds;
mod busy_machine;
mod cli;
mod closed_pipes;
mod compiled_once;
mod copied_solutions;
mod example_run;
mod format_versions;
mod handler_coverage;
mod help_text;
mod history_files;
mod input_files;
mod input_limits;
mod installed;
mod lock_step_limits;
mod maelstrom_files;
mod maelstrom_scripts;
mod manual;
mod new;
mod other_programs;
mod outer_workspace;
mod real_time;
mod repeating;
mod roles;
mod scripts;
mod searching;
mod serve;
mod shared_build;
mod signals;
mod stored_data;
mod stored_runs;
mod terminal;
mod traffic;
mod waits;
