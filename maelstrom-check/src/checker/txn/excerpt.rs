//! Shows the part of a long list that an explanation is about.

use super::{Seen, Transactions};
use crate::checker::format;

/// The length up to which a list is shown whole.
const MAX_WHOLE: usize = 8;
/// How many elements are shown before the one that matters.
const CONTEXT: usize = 2;

/// A `focus` that selects the last element of a list, whatever its length.
pub(super) const END: usize = usize::MAX;

impl Transactions<'_> {
    /// Formats the result of a read, of which the element at the place `focus` matters.
    pub(super) fn show_read(&self, seen: Seen, focus: usize) -> String {
        match seen {
            Seen::List { .. } => self.show_list(self.elements_of(&seen), focus),
            Seen::Null | Seen::Value(_) => format::value(&self.seen(seen)),
        }
    }

    /// Formats a list. A long one from a file is cut to the elements up to the place `focus`: `[…,40,41,42,…]`.
    pub(super) fn show_list(&self, list: &[u32], focus: usize) -> String {
        let whole = format::value(&self.values(list));
        let is_long = list.len() > MAX_WHOLE || whole.ends_with('…');
        if !is_long || !self.history.is_of_file() {
            return whole;
        }

        let focus = focus.min(list.len() - 1);
        let first = focus.saturating_sub(CONTEXT);
        let [before, after] =
            [first > 0, focus + 1 < list.len()].map(|is_cut| is_cut.then(|| "…".to_owned()));

        let shown = list[first..=focus].iter().map(|element| format::value(self.value(*element)));
        let parts: Vec<String> = before.into_iter().chain(shown).chain(after).collect();
        format!("[{}]", parts.join(","))
    }
}

/// Returns the first place at which two lists differ, or at which one ends.
pub(super) fn first_difference<'l>(
    one: impl IntoIterator<Item = &'l u32>,
    other: impl IntoIterator<Item = &'l u32>,
) -> usize {
    one.into_iter().zip(other).take_while(|(one, other)| one == other).count()
}
