//! Tests of the smaller areas of the runtime. One program, to link once.

#![allow(clippy::unwrap_used)]

mod data;
mod fingerprints;
mod host;
mod log_prefix;
mod merge;
