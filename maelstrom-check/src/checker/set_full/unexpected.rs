//! Reads of elements that should not be there, which Maelstrom's checker does not see.

use std::collections::{HashMap, HashSet};

use super::elements::Read;
use crate::{
    Quirk, Value,
    checker::{Evidence, Warning, format},
    history::{History, Kind},
};

/// Reads with unexpected elements, by kind.
#[derive(Debug, Default)]
pub(super) struct UnexpectedReads<'h> {
    /// Reads that have an element more than once.
    pub(super) duplicates: Vec<Read<'h>>,
    /// Elements that were not added before the read, with the position of its completion.
    pub(super) not_added: Vec<(usize, &'h Value)>,
    /// Elements whose adds failed.
    pub(super) add_failed: Vec<(usize, &'h Value)>,
}

/// A warning about one kind of unexpected reads, with the evidence for the first case.
pub(super) type Finding = (Warning, Evidence);

impl UnexpectedReads<'_> {
    /// Returns the reads of elements that were never added, or whose adds failed.
    pub(super) fn errors(&self, history: &History) -> Vec<Finding> {
        let not_added = |value: &Value| {
            let is_added_later = history.client_operations().any(|(_, operation)| {
                operation.kind == Kind::Invoke && operation.f != "read" && operation.value == *value
            });
            if is_added_later { ", which no client had added yet," } else { ", which no client added," }
        };
        let not_added = first(history, &self.not_added, not_added);
        let add_failed = first(history, &self.add_failed, |_| ", whose add failed,");
        not_added.into_iter().chain(add_failed).collect()
    }

    /// Returns the reads that have an element more than once, which a node may do on purpose.
    pub(super) fn duplicates(&self, history: &History) -> Option<Warning> {
        let read = self.duplicates.iter().min_by_key(|read| read.completed)?;
        let (value, times) = most_frequent(read.values);
        let what = format!(" occurs {times} times in what");
        Some(finding(history, read.completed, value, &what, self.duplicates.len()).0)
    }
}

/// Describes the element that was read first, and counts the different ones.
fn first(
    history: &History,
    reads: &[(usize, &Value)],
    what: impl Fn(&Value) -> &'static str,
) -> Option<Finding> {
    let (read, value) = *reads.iter().min_by_key(|(read, _)| *read)?;
    let count = reads.iter().map(|(_, value)| *value).collect::<HashSet<_>>().len();
    Some(finding(history, read, value, what(value), count))
}

/// `value 7, which no client added, was read by process 2 at 10 ms`.
fn finding(history: &History, read: usize, value: &Value, what: &str, count: usize) -> Finding {
    let read = &history.operations()[read];
    let (process, at) = (history.describe_process(read.process), format::time(read.time));
    let text = format!("value {}{what} was read by {process} at {at}", format::value(value));
    (Warning::new(Quirk::BlindSetChecker, text, count), Evidence::of([read.index]).about(value))
}

/// Returns the most frequent value, the first of several, and its count.
fn most_frequent(values: &[Value]) -> (&Value, usize) {
    let mut counts: HashMap<&Value, usize> = HashMap::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    let most = counts.values().copied().max().unwrap_or_default();
    let value = values.iter().find(|value| counts[value] == most).expect("a read with duplicates has values");
    (value, most)
}
