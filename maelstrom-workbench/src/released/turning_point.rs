//! The turning point of a failing run: the event at which the chance of failure rose most.
//!
//! To estimate the chance of failure at a time, the run is repeated up to then, and everything after is drawn from another
//! seed, several times. Bisection over the events of the run finds where the chance rises.

use super::{
    options::ClusterOptions,
    run::Run,
    shrink::{Effort, Rerun, with_records},
};
use crate::diagnosis::turning_point as inner;
pub use crate::report::findings::{CriticalEvent, TurningPoint};

/// Searches for the turning point of a failing run, which was made with these options.
///
/// Returns `None` if the run is valid, if most runs fail in the same way, or if the effort does not suffice.
#[doc(hidden)]
pub fn turning_point(
    original: &Run,
    options: &ClusterOptions,
    effort: Effort,
    rerun: Rerun<'_>,
) -> Option<TurningPoint> {
    inner::turning_point(&original.outline(), &options.clone().into(), effort, &mut with_records(rerun))
}
