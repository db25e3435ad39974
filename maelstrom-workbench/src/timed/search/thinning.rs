//! Shrinks an overloaded run to a load that its test could have made.
//!
//! A search does this for many runs, so it removes only operations, and only until the rest is within the limit. The diagnosis
//! goes on from there.
//!
//! A property that fails under too much load counts as a failure only if it still fails within the test's `LoadLimit`.

use std::ops::ControlFlow;

use crate::{
    base::pieces,
    harness::{schedule::Schedule, tolerance::LoadLimit},
};

/// The approximate number of pieces in which operations are removed. A failure that needs every piece is not a race of a few
/// operations.
const PIECES: usize = 12;
const MAX_PASSES: usize = 6;

/// Removes operations from the `overloaded` schedule until it is within the load limit and still `fails`. All faults stay.
/// Returns `None` if it finds no such schedule.
pub(super) fn thin_out(
    overloaded: &Schedule,
    limit: LoadLimit,
    fails: &mut dyn FnMut(&Schedule) -> bool,
) -> Option<Schedule> {
    let mut smallest = Schedule { end: Some(overloaded.length()), ..overloaded.clone() };

    for _ in 0..MAX_PASSES {
        let within = limit.applied_to(&smallest);
        if fails(&within) {
            return Some(within);
        }

        let before = smallest.steps.len();
        smallest = without_needless_pieces(&smallest, fails);
        if smallest.steps.len() == before {
            return None;
        }
    }
    Some(limit.applied_to(&smallest)).filter(|within| fails(within))
}

/// Returns the schedule without the pieces of its operations that the failure does not need. The latest operations are tried
/// first.
fn without_needless_pieces(schedule: &Schedule, fails: &mut dyn FnMut(&Schedule) -> bool) -> Schedule {
    let (faults, mut operations): (Vec<usize>, Vec<usize>) =
        (0..schedule.steps.len()).rev().partition(|step| schedule.steps[*step].is_fault());

    let with = |operations: &[usize]| {
        let mut kept = [&faults, operations].concat();
        kept.sort_unstable();

        Schedule {
            steps: kept.iter().map(|step| schedule.steps[*step].clone()).collect(),
            ..schedule.clone()
        }
    };

    let size = operations.len().div_ceil(PIECES);
    pieces::remove_needless(&mut operations, size, |fewer| ControlFlow::Continue(fails(&with(fewer))));
    with(&operations)
}
