//! Helpers that get the text of a test's failure.

use std::panic::{AssertUnwindSafe, catch_unwind};

/// Returns the message with which the work panics.
pub(crate) fn panic_of<T>(work: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(work)).err().expect("it panics");
    panic
        .downcast_ref::<String>()
        .cloned()
        .unwrap_or_else(|| (*panic.downcast_ref::<&str>().unwrap()).to_owned())
}

/// Returns the seed and the strategy of the call `.seeds(7..8).strategy("swarm").find(1)` that a failing search has printed.
pub(crate) fn reproducing_call(failure: &str) -> (u64, String) {
    let between = |start, end| Some(failure.split_once(start)?.1.split_once(end)?.0);
    let call = between("reproduce: `.seeds(", "..").zip(between(".strategy(\"", "\").find(1)`"));

    let (seed, strategy) = call.unwrap_or_else(|| panic!("no call is printed: {failure}"));
    (seed.parse().unwrap(), strategy.to_owned())
}
