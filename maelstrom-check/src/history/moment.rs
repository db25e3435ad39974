//! Identifies an entry in explanations, by its time or by its place in the file.
//!
//! A run of ours has one clock, which its report and its logs share. So its entries are named by their times. The clock of a
//! file may have any unit and origin, stand still or be missing. So an entry of a file is named by its place: by its line if no
//! other entry begins there, or else by the file's own index, or else by its number.
//!
//! No checker formats a time itself. All ask [`History::moment`].

use std::fmt;
#[cfg(feature = "edn")]
use std::sync::Arc;

use super::{History, Operation};
use crate::checker::format;

/// When an entry happened, or where it is in its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// The entry's time in a run.
    Nanoseconds(u64),
    /// The line on which it begins.
    Line(usize),
    /// The value of its field `index`.
    Index(usize),
    /// The entry's number among all entries of the file, from 1.
    Entry(usize),
}

/// Where the entries of a history are in its file.
#[derive(Debug)]
#[cfg_attr(not(feature = "edn"), allow(dead_code, reason = "only files have places"))]
pub(super) struct Places {
    /// The index of each entry of the file, and the line on which it begins.
    entries: Vec<(usize, usize)>,
    /// Whether these indices are written in the file.
    has_indices: bool,
}

impl History {
    /// Returns how explanations refer to an entry: by its time in a run, or by its location in a file.
    pub(crate) fn moment(&self, entry: &Operation) -> Moment {
        self.places.as_ref().map_or(Moment::Nanoseconds(entry.time), |places| places.of(entry.index))
    }

    /// Whether entries are named by their places in a file.
    pub(crate) fn is_of_file(&self) -> bool {
        self.places.is_some()
    }

    /// Returns ` at line 7` for an entry of a file. For a run it returns an empty string, since the report marks the entry.
    pub(crate) fn at_place(&self, entry: &Operation) -> String {
        if self.is_of_file() { format!(" at {}", self.moment(entry)) } else { String::new() }
    }

    /// Returns the subject for an error message about an entry: `operation 7`, or just `the operation` for a file, whose messages
    /// begin with the entry's location.
    #[cfg(any(feature = "kafka", feature = "lin-kv", feature = "txn"))]
    pub(crate) fn subject(&self, entry: &Operation) -> String {
        if self.is_of_file() { "the operation".to_owned() } else { format!("operation {}", entry.index) }
    }

    /// Makes this history, which is a part of `whole`, refer to its entries by the same locations.
    #[cfg(feature = "edn")]
    pub(crate) fn name_like(&mut self, whole: &Self) {
        self.places.clone_from(&whole.places);
    }

    /// Makes explanations name entries by their places, given the line on which each begins.
    #[cfg(feature = "edn")]
    pub(crate) fn set_places(&mut self, lines: &[usize], has_indices: bool) {
        let entries = self.operations.iter().zip(lines).map(|(entry, line)| (entry.index, *line)).collect();
        self.places = Some(Arc::new(Places { entries, has_indices }));
    }
}

impl Places {
    /// Returns the location of the entry with this index. It looks up the index, because an entry keeps that in any part of its
    /// history.
    fn of(&self, index: usize) -> Moment {
        let position = self.entries.partition_point(|(other, _)| *other < index);
        let line_of = |position: Option<usize>| Some(self.entries.get(position?)?.1);
        let neighbours = [position.checked_sub(1), Some(position + 1)].map(line_of);

        match line_of(Some(position)) {
            Some(line) if !neighbours.contains(&Some(line)) => Moment::Line(line),
            _ if self.has_indices => Moment::Index(index),
            _ => Moment::Entry(position + 1),
        }
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nanoseconds(ns) => f.write_str(&format::time(*ns)),
            Self::Line(line) => write!(f, "line {line}"),
            Self::Index(index) => write!(f, "index {index}"),
            Self::Entry(number) => write!(f, "entry {number}"),
        }
    }
}
