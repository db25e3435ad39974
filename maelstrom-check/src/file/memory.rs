//! Refuses a history that was read, but whose check may not fit into the memory that is left.

use std::collections::HashSet;

use super::{
    HistoryFile,
    shape::{Object, Shape, pair},
};
use crate::{Value, checker::CheckError, history::History, limits};

/// The worst-case memory that a checker needs in addition to the history, when all operations are wrong. The figures were
/// measured, and rounded up.
struct Cost {
    per_entry: usize,
    copies_of_values: usize,
    per_key: usize,
}

impl HistoryFile {
    /// Fails unless there is enough memory to check a history of this shape.
    pub(super) fn check_free_memory(&self, shape: Shape) -> Result<(), CheckError> {
        let Cost { per_entry, copies_of_values, per_key } = Cost::of(shape);
        let whole = self.history.len() * limits::ENTRY + self.bytes_of_values;

        // The history of a key is a copy of the unpacked one. So is the history in the order of its times.
        let copies = 2 * usize::from(shape.is_split()) + usize::from(self.out_of_order.is_some());
        let parts = [
            (self.history.len(), per_entry),
            (self.bytes_of_values, copies_of_values),
            (count_keys(&self.history, shape), per_key),
            (whole, copies),
        ];

        let bytes = parts.map(|(count, each)| count.saturating_mul(each));
        Ok(limits::check_free_memory(bytes.into_iter().fold(0, usize::saturating_add))?)
    }
}

impl Cost {
    fn of(shape: Shape) -> Self {
        let (per_entry, copies_of_values) = match shape.object {
            // These checkers look at one read at a time.
            Object::Set | Object::Bank => (200, 0),
            Object::Counter | Object::Generator => (150, 1),
            Object::Register | Object::Lock => (500, 1),
            Object::RegisterStore => (300, 2),
            Object::ListStore => (200, 3),
            Object::Echo => (800, 4),
            Object::Logs => (500, 7),
            Object::Queue => (250, 10),
        };

        let per_key = match shape.object {
            Object::Logs => 1_000,
            // A counterexample for each of two first values.
            Object::Register => 18_000,
            // A result of its own.
            _ => 11_000,
        };
        Self { per_entry, copies_of_values, per_key }
    }
}

fn count_keys(history: &History, shape: Shape) -> usize {
    let mut keys: HashSet<&Value> = HashSet::new();

    for (invocation, _) in history.outline().invocations() {
        if shape.has_keys {
            keys.extend(pair(&invocation.value).map(|(key, _)| key));
        } else if invocation.f == "assign" {
            keys.extend(invocation.value.as_list().unwrap_or_default());
        }
    }
    keys.len()
}
