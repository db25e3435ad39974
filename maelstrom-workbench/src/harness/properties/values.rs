//! The values by which a property says why it does not hold.

use std::{cell::Cell, fmt};

use crate::harness::checker::format;

/// The length of their text, in characters.
const MAX_CHARS: usize = 1_000;

thread_local! {
    static LAST: Cell<Option<String>> = const { Cell::new(None) };
}

/// Returns `holds`. If that is false, and the property that calls this fails, its failure shows the `values` instead
/// of the states of the nodes.
///
/// It works in every `always…` and `eventually…` method and in every mode, and changes no verdict. Of several
/// false conditions in one evaluation, the last one is shown. The values are formatted only for a false condition.
/// For a sentence, pass `format_args!(…)`.
///
/// ```
/// use maelstrom_workbench::{Simulation, with_values};
///
/// #[derive(Default)]
/// struct Account(i64);
///
/// #[maelstrom::node]
/// impl Account {
///     #[rpc]
///     fn charge(&mut self) {
///         self.0 -= 3;
///     }
/// }
///
/// let run = Simulation::<Account>::without_model()
///     .load(|node, _| node.charge().into())
///     .always("no debts", |nodes| nodes.iter().all(|node| with_values(node.0 >= 0, node.0)))
///     .run_seed(0);
/// assert!(run.explanations()[0].ends_with("values: -3"));
/// ```
#[must_use = "the property has to return it"]
pub fn with_values(holds: bool, values: impl fmt::Debug) -> bool {
    if !holds {
        LAST.set(Some(format::truncated(&format!("{values:?}"), MAX_CHARS)));
    }
    holds
}

/// Evaluates a property. Also returns the values that it has given.
pub(super) fn collect<T>(evaluate: impl FnOnce() -> T) -> (T, Option<String>) {
    LAST.set(None);
    let result = evaluate();

    (result, LAST.take().map(|values| format!("values: {values}")))
}
