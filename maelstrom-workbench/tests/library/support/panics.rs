//! The text of a test's failure.

use std::panic::{AssertUnwindSafe, catch_unwind};

/// Returns the message with which the work panics.
pub(crate) fn panic_of<T>(work: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(work)).err().expect("it panics");
    panic
        .downcast_ref::<String>()
        .cloned()
        .unwrap_or_else(|| (*panic.downcast_ref::<&str>().unwrap()).to_owned())
}
