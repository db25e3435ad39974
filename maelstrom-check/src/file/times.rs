//! The times of a file's entries. Checkers go by the order of entries, so times that contradict it are ambiguous.

use std::collections::HashMap;

use super::HistoryFile;
use crate::history::{History, Moment, Operation, Process, ReadError};

impl HistoryFile {
    /// Fails if the time of a process goes back, which no recorder's does.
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

    /// Returns the history with times that a picture can have. Without its own, each entry gets its place in the file in ms, and
    /// the name of that place is returned too: `line` or `operation`.
    #[doc(hidden)]
    pub fn timeline(&self) -> (History, Option<&'static str>) {
        const MS: u64 = 1_000_000;

        let mut history = self.history.clone();
        if self.has_times {
            return (history, None);
        }

        let has_own_lines = self.has_own_lines();
        for (operation, line) in history.outline_mut().iter_mut().zip(&self.lines) {
            let place = if has_own_lines { *line } else { operation.index };
            operation.time = MS.saturating_mul(place as u64);
        }
        (history, Some(if has_own_lines { "line" } else { "operation" }))
    }

    fn has_own_lines(&self) -> bool {
        self.lines.is_sorted_by(|a, b| a < b)
    }

    /// Gives each entry its place for a time, so that explanations say where it is.
    pub(super) fn use_places_as_times(&mut self) {
        let has_own_lines = self.has_own_lines();

        for (operation, line) in self.history.outline_mut().iter_mut().zip(&self.lines) {
            let place = if has_own_lines {
                Moment::Line(*line as u64)
            } else {
                Moment::Index(operation.index as u64)
            };
            operation.time = place.to_time();
        }
    }
}

/// Returns a history with its entries in the order of their times. Those of each process must be in it already.
pub(super) fn sorted(history: History) -> History {
    let mut operations = history.into_operations();
    operations.sort_unstable_by_key(|operation| (operation.time, operation.index));

    let mut sorted = History::with_capacity(operations.len());
    for (index, operation) in operations.into_iter().enumerate() {
        sorted.push(Operation { index, ..operation }).expect("the entries of each process keep their order");
    }
    sorted
}
