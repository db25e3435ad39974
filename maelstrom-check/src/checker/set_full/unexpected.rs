//! Detects reads of elements that should not be in the set, which Maelstrom's checker misses.

use std::collections::{HashMap, HashSet};

use crate::{
    Quirk, Value,
    checker::{Evidence, Warning, format},
    history::{History, Kind},
    limits::fits_into_memory,
};

/// The memory of an element in a hash table that is growing, including space for a short text.
const BYTES_PER_ELEMENT: usize = 8 * size_of::<Value>();

/// Reads with unexpected elements, by kind.
#[derive(Debug, Default)]
pub(super) struct UnexpectedReads {
    /// The completions of reads that have an element more than once.
    pub(super) duplicates: Vec<usize>,
    /// Elements that were not added before the read.
    pub(super) not_added: UnexpectedElements,
    /// Elements whose adds failed.
    pub(super) add_failed: UnexpectedElements,
}

/// The elements that are unexpected for one reason. Each is kept once, however often it is read.
#[derive(Debug, Default)]
pub(super) struct UnexpectedElements {
    /// The one that was read first, with the position of that completion.
    first: Option<(usize, Value)>,
    all: HashSet<Value>,
}

/// A warning about one kind of unexpected reads, with the evidence for the first case.
pub(super) type Finding = (Warning, Evidence);

impl UnexpectedReads {
    /// Returns the reads of elements that were never added, or whose adds failed.
    pub(super) fn errors(&self, history: &History) -> Vec<Finding> {
        let not_added = |value: &Value| {
            let is_added_later = history.outline().client_operations().any(|(_, operation)| {
                operation.kind == Kind::Invoke && operation.f != "read" && operation.value == *value
            });
            if is_added_later { ", which no client had added yet," } else { ", which no client added," }
        };
        let not_added = self.not_added.describe(history, not_added);
        let add_failed = self.add_failed.describe(history, |_| ", whose add failed,");
        not_added.into_iter().chain(add_failed).collect()
    }

    /// Returns the reads that have an element more than once, which a node may do on purpose.
    pub(super) fn duplicates(&self, history: &History) -> Option<Warning> {
        let read = *self.duplicates.iter().min()?;
        let entry = history.entry(read);
        let (value, times) = most_frequent(entry.value.as_list()?);
        let what = format!(" occurs {times} times in what");
        Some(finding(history, read, value, &what, self.duplicates.len()).0)
    }
}

impl UnexpectedElements {
    /// Adds an element of the read that was completed at this position.
    pub(super) fn add(&mut self, read: usize, value: &Value) {
        if self.first.as_ref().is_none_or(|(first, _)| read < *first) {
            self.first = Some((read, value.clone()));
        }

        // The verdict needs only the first, so the count may stop short.
        if !self.all.contains(value) && fits_into_memory(self.all.len() * BYTES_PER_ELEMENT) {
            self.all.insert(value.clone());
        }
    }

    /// Describes the element that was read first, and counts the different ones.
    fn describe(&self, history: &History, what: impl Fn(&Value) -> &'static str) -> Option<Finding> {
        let (read, value) = self.first.as_ref()?;
        Some(finding(history, *read, value, what(value), self.all.len()))
    }
}

/// Builds the finding for an unexpected value in a read: `value 7, which no client added, was read by process 2 at 10 ms`.
fn finding(history: &History, read: usize, value: &Value, what: &str, count: usize) -> Finding {
    let read = &history.outline().operations()[read];
    let (process, at) = (history.describe_process(read.process), history.moment(read));
    let text = format!("value {}{what} was read by {process} at {at}", format::value(value));
    let headline = format!("wrong read of value {}", format::value(value));
    (
        Warning::new(Quirk::BlindSetChecker, text, count),
        Evidence::of([read.index]).about(value).titled(headline).of_anomaly("unexpected"),
    )
}

/// Returns the most frequent value and its count. In a tie, returns the value that comes first.
fn most_frequent(values: &[Value]) -> (&Value, usize) {
    let mut counts: HashMap<&Value, usize> = HashMap::new();
    for value in values {
        *counts.entry(value).or_default() += 1;
    }
    let most = counts.values().copied().max().unwrap_or_default();
    let value = values.iter().find(|value| counts[value] == most).expect("a read with duplicates has values");
    (value, most)
}
