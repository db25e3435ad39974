//! Sets aside the few results of a history that do not match its shape, so that they don't hide a bug in the
//! others.
//!
//! Their operations get an unknown outcome. That says less than any result, so what is still invalid was so before.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    form::pair,
    mismatch::{Mismatch, Problem},
    table::{Object, Shape, Success},
};
use crate::{
    Value,
    history::{History, Kind},
};

/// The positions of the completions whose results do not match the history's shape.
pub(super) struct OddResults {
    shape: Shape,
    positions: BTreeSet<usize>,
}

impl OddResults {
    /// Finds the results that do not match the shape. Returns `None` if they are more than half of all successes, or if a
    /// mismatch leaves open what an operation was meant to do.
    pub(super) fn find(shape: Shape, history: &History) -> Option<Self> {
        let positions =
            shape.mismatches(history).map(|it| is_only_result(shape, history, it).then_some(it.position));
        let mut positions: BTreeSet<usize> = positions.collect::<Option<_>>()?;

        let successes = || history.outline().client_operations().filter(|(_, it)| it.kind == Kind::Ok);
        if 2 * positions.len() > successes().count() {
            return None;
        }

        // A poll goes on where the one before it has ended.
        if shape.object == Object::Logs {
            let mut astray = BTreeSet::new();

            for (position, entry) in successes().filter(|(_, it)| it.f != "send") {
                if positions.contains(&position) || astray.contains(&entry.process) {
                    astray.insert(entry.process);
                    positions.insert(position);
                }
            }
        }
        Some(Self { shape, positions })
    }

    /// Whether one of the mismatching results may have contained values that the other reads lack: it is a poll, or the last read
    /// of its key.
    pub(super) fn may_have_missing_values(&self, history: &History) -> bool {
        let mut last_reads = BTreeMap::new();

        for (position, entry) in history.outline().client_operations().filter(|(_, it)| it.kind == Kind::Ok) {
            let is_odd = self.positions.contains(&position);
            if is_odd && entry.f == "poll" {
                return true;
            }

            if let Some(invoked) = history.other_half(position).filter(|_| entry.f == "read") {
                let arguments = &history.outline().operations()[invoked].value;
                let key = pair(arguments).map(|(key, _)| key).filter(|_| self.shape.has_keys);

                let last = last_reads.entry(key).or_insert((invoked, is_odd));
                *last = (invoked, is_odd).max(*last);
            }
        }
        last_reads.values().any(|(_, is_odd)| *is_odd)
    }

    pub(super) fn set_aside(self, history: &mut History) {
        for position in self.positions {
            let invoked = history.other_half(position).expect("a completion has an invocation");

            let may_be_packed = history.outline().operations()[position].value.is_null();
            let entries = if may_be_packed { history.operations_mut() } else { history.outline_mut() };
            entries[position].kind = Kind::Info;
            entries[position].value = entries[invoked].value.clone();
        }
    }
}

fn is_only_result(shape: Shape, history: &History, mismatch: Mismatch) -> bool {
    let entries = history.outline().operations();
    let entry = &entries[mismatch.position];

    match (mismatch.problem, shape.function(&entry.f).map(|function| function.success)) {
        // A write may have written what it completes with, unless that is a mere word such as `:done`.
        (Problem::Differs(invoked), Some(Success::Repeats)) => {
            let is_word = |value: &Value| matches!(value, Value::Bool(_) | Value::String(_));
            is_word(&entry.value) && !is_word(&entries[invoked].value)
        }
        _ => entry.kind == Kind::Ok,
    }
}
