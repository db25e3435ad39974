//! Detects values that have been reordered or swapped within a record.
//!
//! JSON has one kind of list, so the field's type is asked what a list is. A set reads as equal in any order, and a tuple or an array
//! can't be read with an element less.

use serde_json::Value;

use super::same_data::without_defaults;

/// Reads two records as a field's type, and returns whether they are equal. Returns `None` if one can't be read.
pub(super) type Compare<'c> = &'c mut dyn FnMut(&str, &str) -> Option<bool>;

/// The ways in which values can have moved, in ascending order of severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Move {
    /// The elements of a list were reordered. The node may not care about their order.
    WithinList,
    WithinTuple,
}

/// Returns the most serious move between two records that have the [same data](super::same_data).
pub(super) fn find(old: &Value, new: &Value, compare: Compare<'_>) -> Option<Move> {
    Search { record: new, compare }.at("", old, new)
}

struct Search<'s> {
    record: &'s Value,
    compare: Compare<'s>,
}

impl Search<'_> {
    fn at(&mut self, pointer: &str, old: &Value, new: &Value) -> Option<Move> {
        match (old, new) {
            _ if old == new => None,
            (Value::Object(old), Value::Object(new)) => {
                let moves = old.iter().filter_map(|(name, old)| {
                    let step = name.replace('~', "~0").replace('/', "~1");
                    self.at(&format!("{pointer}/{step}"), old, new.get(name)?)
                });
                moves.max()
            }
            (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
                self.in_list(pointer, old, new)
            }
            _ => None,
        }
    }

    fn in_list(&mut self, pointer: &str, old: &[Value], new: &[Value]) -> Option<Move> {
        if self.is_equal_with(pointer, old)? {
            return None;
        }

        let pairs = old.iter().zip(new);
        if pairs.clone().all(|(old, new)| without_defaults(old.clone()) == without_defaults(new.clone())) {
            let moves = pairs
                .enumerate()
                .filter_map(|(index, (old, new))| self.at(&format!("{pointer}/{index}"), old, new));
            return moves.max();
        }

        let has_fixed_length = self.is_equal_with(pointer, &new[..new.len() - 1]).is_none();
        Some(if has_fixed_length { Move::WithinTuple } else { Move::WithinList })
    }

    /// Returns whether the record, read as the field's type, stays equal if the list at the JSON pointer `pointer` is replaced by
    /// `list`. Returns `None` if the two can't be compared.
    fn is_equal_with(&mut self, pointer: &str, list: &[Value]) -> Option<bool> {
        let mut copy = self.record.clone();
        *copy.pointer_mut(pointer)? = list.into();

        (self.compare)(&self.record.to_string(), &copy.to_string())
    }
}
