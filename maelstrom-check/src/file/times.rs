//! The times and places of a file's entries. Checkers go by the order of entries, so times that contradict it are ambiguous.

use std::collections::HashMap;

use super::HistoryFile;
use crate::history::{History, Moment, Operation, Process, ReadError};

impl HistoryFile {
    /// Fails if the time of a process goes backwards, which can't happen in a real recording.
    pub(super) fn check_times_of_processes(&self) -> Result<(), ReadError> {
        if self.out_of_order.is_none() {
            return Ok(());
        }

        let mut last: HashMap<Process, usize> = HashMap::new();
        for (position, operation) in self.history.outline().client_operations() {
            let Some(earlier) = last.insert(operation.process, position) else { continue };

            let before = self.history.outline().operations()[earlier].time;
            if operation.time < before {
                let Operation { process, time, .. } = operation;
                let line = self.lines[earlier];
                let mut text =
                    format!("the time of {process} goes back to {time}, from {before} on line {line}");
                if self.history.other_half(position) != Some(earlier) {
                    text.push_str("; does the file have two histories?");
                }
                return Err(ReadError::new(self.lines[position], &text));
            }
        }
        Ok(())
    }

    /// Returns the history with times that are suitable for a diagram. If the file's own times are not, each entry's location in
    /// the file is used as its time in ms, and the kind of location is returned too: `line`, `index` or `entry`.
    #[doc(hidden)]
    pub fn timeline(&self) -> (History, Option<&'static str>) {
        const MS: u64 = 1_000_000;

        let mut history = self.history.clone();
        if self.has_clock_of_run() {
            return (history, None);
        }

        let operations = self.history.outline().operations();
        let (unit, places): (_, Vec<usize>) = if self.lines.is_sorted_by(|a, b| a < b) {
            ("line", self.lines.clone())
        } else if self.has_indices {
            ("index", operations.iter().map(|operation| operation.index).collect())
        } else {
            ("entry", (1..=operations.len()).collect())
        };

        for (operation, place) in history.outline_mut().iter_mut().zip(places) {
            operation.time = MS.saturating_mul(place as u64);
        }
        (history, Some(unit))
    }

    /// Whether the times are plausible as nanoseconds since the start of a test. Times from a counter or a calendar clock are
    /// not, and a diagram would show them all at one point.
    fn has_clock_of_run(&self) -> bool {
        /// The smallest interval that a diagram can show, in ns.
        const RESOLUTION: u64 = 1_000;
        /// The maximum time of the first entry, as a multiple of the history's duration.
        const MAX_OFFSET: u64 = 1_000;

        let times = || self.history.outline().client_operations().map(|(_, operation)| operation.time);
        let Some((first, last)) = times().min().zip(times().max()) else { return false };
        let length = last - first;

        self.has_times && length / RESOLUTION >= times().count() as u64 && first / MAX_OFFSET <= length
    }

    /// Makes explanations refer to entries by their location in the file. If some entries lack a time, sets all times to 0, so
    /// that no latencies are computed from the rest.
    pub(super) fn name_entries_by_places(&mut self) {
        self.history.set_places(&self.lines, self.has_indices);

        if !self.has_times {
            self.history.outline_mut().iter_mut().for_each(|operation| operation.time = 0);
        }
    }

    /// Formats the location of an entry: `line 7`, or `line 1, index 6` if the line has other entries as well.
    pub(super) fn place(&self, position: usize) -> String {
        match self.history.moment(&self.history.outline().operations()[position]) {
            line @ Moment::Line(_) => line.to_string(),
            within => format!("line {}, {within}", self.lines[position]),
        }
    }
}

/// Returns the place by which explanations name each entry of a file.
pub fn places(file: &HistoryFile) -> Vec<Moment> {
    let mut history = file.history.clone();
    history.set_places(&file.lines, file.has_indices);

    history.outline().operations().iter().map(|entry| history.moment(entry)).collect()
}

/// Returns a history with its entries sorted by time. The entries of each process must already be in that order.
pub(super) fn sorted(history: History) -> History {
    let mut operations = history.into_operations();
    operations.sort_unstable_by_key(|operation| (operation.time, operation.index));

    let mut sorted = History::with_capacity(operations.len());
    for (index, operation) in operations.into_iter().enumerate() {
        sorted.push(Operation { index, ..operation }).expect("the entries of each process keep their order");
    }
    sorted
}
