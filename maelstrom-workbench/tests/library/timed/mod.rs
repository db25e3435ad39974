//! Timed runs, with their faults and verdicts.

mod busy_machine;
mod bytes;
mod changes;
mod circling;
mod compatibility;
mod default_faults;
mod faults;
mod idle_time;
mod long_reads;
mod ordered_links;
mod silence;
mod simulation;
mod stalls;
mod storms;
mod time_jumps;
mod unfit_models;
mod unknown_seeds;
mod unused;
