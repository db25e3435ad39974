//! Compact storage for long lists of integers, in space that grows with the differences between the lists.
//!
//! A read of a set returns what an earlier read of that node did, with a few elements inserted: at the end if the node keeps
//! a list, in between if it keeps a tree or a hash table. Such a series of lists is stored as its last list, and for each
//! element the first list that has it. A list in a new order begins a new series, at two or four bytes for an element.
//!
//! The packing is hidden inside `History`, which builds a `Vec` on demand. It can't be part of `Value::List`, because
//! that variant holds a public `Vec`, which two reads can't share. Stored files are not packed, because `jq` and
//! Maelstrom's tools read them line by line.

use std::{
    collections::{HashMap, VecDeque},
    mem,
};

use super::Process;
use crate::Value;

/// The minimum length of a list that is packed.
const MIN_LENGTH: usize = 32;
/// The number of recently used series that a new list is compared with, besides the last series of its process.
const MAX_RECENT: usize = 64;

/// Lists, each known by the position of its entry in a history.
#[derive(Clone, Debug, Default)]
pub(super) struct PackedLists {
    /// The lists, in the order of their positions.
    lists: Vec<List>,
    series: Vec<Series>,
    /// The series of each process's last list. It is never iterated.
    by_process: HashMap<Process, usize>,
    /// The series that were used last, the latest first. A new process may go on where another has ended.
    recent: VecDeque<usize>,
}

#[derive(Clone, Copy, Debug)]
struct List {
    position: usize,
    series: usize,
    version: Version,
}

/// The number of a list in its series, from 0.
type Version = u16;

/// A sequence of lists, each of which contains all elements of the previous one in the same order.
#[derive(Clone, Debug)]
struct Series {
    /// The elements of the last list.
    elements: Integers,
    /// The first list that has each element. Empty while there is only one list.
    since: Vec<Version>,
    last: Version,
    /// The maximum length of the last list: twice that of the first. It is limited because unpacking any list takes a pass over
    /// the last.
    max_length: usize,
}

/// Integers, in the smallest type that holds them all.
#[derive(Clone, Debug)]
enum Integers {
    Narrow(Box<[u16]>),
    Wide(Box<[u32]>),
}

/// Takes the elements of a value that is worth packing, and leaves `null`. That is a long list of integers from 0 to 2³² − 1.
#[inline]
pub(super) fn take_packable(value: &mut Value) -> Option<Vec<u32>> {
    let values = value.as_list().filter(|values| values.len() >= MIN_LENGTH)?;

    let mut elements = Vec::with_capacity(values.len());
    for value in values {
        elements.push(value.as_i64()?.try_into().ok()?);
    }

    // Small integers own no memory, so this leaks nothing. It saves a call of the destructor for each element.
    if let Value::List(values) = mem::take(value) {
        values.into_iter().for_each(mem::forget);
    }
    Some(elements)
}

impl PackedLists {
    /// Adds the list that a process has read. Its position is after all others.
    pub(super) fn push(&mut self, position: usize, process: Process, elements: &[u32]) {
        let mut candidates = self.by_process.get(&process).into_iter().chain(&self.recent).copied();
        let series = candidates.find(|series| self.series[*series].extend(elements)).unwrap_or_else(|| {
            self.series.push(Series::new(elements));
            self.series.len() - 1
        });

        self.by_process.insert(process, series);
        self.recent.retain(|recent| *recent != series);
        self.recent.push_front(series);
        self.recent.truncate(MAX_RECENT);

        self.lists.push(List { position, series, version: self.series[series].last });
    }

    /// Returns the list at a position, if there is one.
    pub(super) fn get(&self, position: usize) -> Option<Value> {
        self.integers(position).map(Value::from)
    }

    /// Returns the elements of the list at a position, if there is one.
    pub(super) fn integers(&self, position: usize) -> Option<Vec<u32>> {
        let found = self.lists.binary_search_by_key(&position, |list| list.position).ok()?;
        let List { series, version, .. } = self.lists[found];

        Some(self.series[series].get(version))
    }

    /// The size of all lists, in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.lists) + self.series.iter().map(Series::bytes).sum::<usize>()
    }
}

impl Series {
    fn new(elements: &[u32]) -> Self {
        Self { elements: Integers::new(elements), since: Vec::new(), last: 0, max_length: 2 * elements.len() }
    }

    /// Appends a list to the series, if it contains all elements of the last list in the same order. Returns whether it was
    /// accepted.
    fn extend(&mut self, list: &[u32]) -> bool {
        if list.len() > self.max_length || self.last == Version::MAX {
            return false;
        }

        let inserted = match &self.elements {
            Integers::Narrow(elements) => insertions(elements, list),
            Integers::Wide(elements) => insertions(elements, list),
        };
        let Some(inserted) = inserted else { return false };
        if inserted.is_empty() {
            return true;
        }

        self.last += 1;
        self.since.resize(list.len() - inserted.len(), 0);

        let mut since = Vec::with_capacity(list.len());
        let mut rest = self.since.as_slice();
        for place in inserted {
            let (before, after) = rest.split_at(place - since.len());
            since.extend_from_slice(before);
            since.push(self.last);
            rest = after;
        }
        since.extend_from_slice(rest);

        self.since = since;
        self.elements = Integers::new(list);
        true
    }

    fn get(&self, version: Version) -> Vec<u32> {
        let mut elements: Vec<u32> = match &self.elements {
            Integers::Narrow(elements) => elements.iter().copied().map(u32::from).collect(),
            Integers::Wide(elements) => elements.to_vec(),
        };

        if version != self.last {
            let mut since = self.since.iter();
            elements.retain(|_| since.next().is_some_and(|since| *since <= version));
        }
        elements
    }

    fn bytes(&self) -> usize {
        let elements = match &self.elements {
            Integers::Narrow(elements) => size_of_val(&**elements),
            Integers::Wide(elements) => size_of_val(&**elements),
        };
        size_of::<Self>() + elements + size_of_val(&*self.since)
    }
}

impl Integers {
    #[expect(clippy::cast_possible_truncation, reason = "all of them fit")]
    fn new(integers: &[u32]) -> Self {
        // Unlike `max`, a bitwise or is vectorised on every processor.
        if integers.iter().fold(0, |bits, integer| bits | integer) > u16::MAX.into() {
            return Self::Wide(integers.into());
        }
        Self::Narrow(integers.iter().map(|integer| *integer as u16).collect())
    }
}

/// Returns the places in `new` of the elements that were inserted into `old`, or `None` if it has changed in another way.
fn insertions<T: Copy + Into<u32>>(old: &[T], new: &[u32]) -> Option<Vec<usize>> {
    let count = new.len().checked_sub(old.len())?;
    let mut places = Vec::new();
    let mut place = 0;

    loop {
        let pairs = old[place - places.len()..].iter().zip(&new[place..]);
        place += pairs.take_while(|(kept, element)| (**kept).into() == **element).count();

        if place == new.len() {
            return Some(places);
        }
        if places.len() == count {
            return None;
        }
        places.push(place);
        place += 1;
    }
}
