//! The ready mergeable types, each with the methods that edit it.

mod counter;
mod dots;
mod extremes;
mod map;
mod or_map;
mod or_set;
mod register;
mod set;

pub use self::{
    counter::{Counter, GrowCounter},
    extremes::{Max, Min},
    or_map::{OrMap, OrMapDelta},
    or_set::{OrSet, OrSetDelta},
    register::{Register, Stamp},
};
