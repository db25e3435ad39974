//! Entering the engine.

mod busy;
pub(super) mod embedded;
pub(crate) mod interception;
