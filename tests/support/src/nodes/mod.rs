//! Nodes whose configuration says how they behave.
//!
//! Each type of node costs a test program a copy of the generic code of the engine and the workbench. So a test has a node of its
//! own only if it needs other handlers, fields or traits.

pub mod broadcast;
pub mod echo;
