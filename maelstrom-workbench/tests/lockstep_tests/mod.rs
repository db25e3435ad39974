//! Tests that run this test binary as the node program, grouped by subject.

pub(crate) mod atomic;
pub(crate) mod budgets;
pub(crate) mod compatibility;
pub(crate) mod invariants;
pub(crate) mod logging;
pub(crate) mod switches;
pub(crate) mod threads;
