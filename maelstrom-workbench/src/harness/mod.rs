//! The rules of a test that do not depend on its scheduler.

pub(crate) mod node;
