//! Tests of the manual in `docs/`. Its command reference is tested with the program, in `maelstrom-cli`.

#![allow(clippy::unwrap_used)]

mod errors;
mod examples;
mod excerpts;
mod hovers;
mod page;
mod reference;
mod service_tutorial;
mod structure;
