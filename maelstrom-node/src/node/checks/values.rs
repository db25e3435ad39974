//! `with_values`, which adds values to the failure message of an invariant or a property.

use std::{cell::Cell, fmt};

thread_local! {
    static LAST: Cell<Option<String>> = const { Cell::new(None) };
}

/// Returns `holds`. Call it within an `#[invariant]` or a test's property. If `holds` is false and that check fails, the failure's message
/// shows the `values`.
///
/// This function does not affect whether a test passes. If a check calls it several times, the values of the
/// last false condition are shown. The values are formatted only for a false condition. To show a sentence,
/// pass `format_args!(…)`.
#[must_use = "the invariant or the property has to return it"]
pub fn with_values(holds: bool, values: impl fmt::Debug) -> bool {
    if !holds {
        LAST.set(Some(format!("{values:?}")));
    }
    holds
}

/// Evaluates an invariant or a property. Also returns the values that it has given.
pub fn collect_values<T>(evaluate: impl FnOnce() -> T) -> (T, Option<String>) {
    LAST.set(None);
    let result = evaluate();

    (result, LAST.take())
}
