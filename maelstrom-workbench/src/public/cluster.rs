//! The options of a test of programs, and some parts of a [`Run`](crate::Run).
//!
//! A test with a [`Simulation`](crate::Simulation) rarely needs this module.

pub use crate::{
    base::layout::{Layout, role_of},
    harness::{record::Traffic, recovery::FINAL_PHASE_LIMIT},
    timed::config::{ClusterOptions, RunLimits},
};

/// A [`Diagnostic`](crate::Diagnostic) that makes a run invalid whatever its history says.
pub type Problem = crate::harness::record::Diagnostic;
