//! The built-in CRDTs, each with the methods that edit it.

mod aw_map;
mod counter;
mod dots;
mod extremes;
pub(crate) mod foreign;
mod map;
pub(crate) mod nesting;
mod or_map;
mod or_set;
mod register;
#[cfg(feature = "schemars")]
mod schemas;
mod sealed;
mod set;

pub use self::{
    aw_map::{AwMap, AwMapDelta},
    counter::{Counter, GrowCounter},
    extremes::{Max, Min},
    or_map::{OrMap, OrMapDelta},
    or_set::{OrSet, OrSetDelta},
    register::{Register, Stamp},
};
