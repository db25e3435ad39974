//! The values that a property attaches to a violation, to explain why it does not hold.

use maelstrom::driver_api::collect_values;

use crate::harness::checker::format;

/// The maximum length of the text of a property's values, in characters.
const MAX_CHARS: usize = 1_000;

/// Lets a property show values instead of the states of the nodes, in every `always…` and `eventually…` method and in every mode.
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
pub use maelstrom::with_values;

/// Evaluates a property. Also returns the values that it has given.
pub(super) fn collect<T>(evaluate: impl FnOnce() -> T) -> (T, Option<String>) {
    let (result, values) = collect_values(evaluate);

    (result, values.map(|values| format!("values: {}", format::truncated(&values, MAX_CHARS))))
}
