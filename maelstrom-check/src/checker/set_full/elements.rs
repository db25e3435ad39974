//! The elements of a set, each with the reads that decide its outcome.

use std::{borrow::Cow, cmp::Reverse, mem};

use super::unexpected::UnexpectedReads;
use crate::{
    Value,
    checker::{CheckError, Options, compact::CompactSort, format, numbering::Numbering},
    history::{History, Kind},
};

/// An element that was added. Operations are given by their positions in the history.
#[derive(Clone, Copy, Debug)]
pub(super) struct Element<'h> {
    pub(super) value: &'h Value,
    /// The invocation of the last add. As in Maelstrom, nothing before it counts.
    added: usize,
    /// The first completion that shows that the element exists: a successful add, or a read that contains it.
    pub(super) known: Option<usize>,
    /// The invocation of the last read that contains it.
    pub(super) last_present: Option<usize>,
    /// The invocation of the last read that does not contain the element.
    pub(super) last_absent: Option<usize>,
    /// The invocation of the first add.
    first_added: usize,
    /// How many adds did not fail.
    adds_not_failed: usize,
    /// The completion of the read in which the checker has last found it, or `usize::MAX`.
    seen_in: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Stable,
    Lost,
    NeverRead,
    /// Missing from the last read of a run that was interrupted before its final reads.
    NotYetRead,
}

impl Element<'_> {
    /// Returns the outcome, by the last read and by all final reads after the element was known.
    pub(super) fn outcome(&self, history: &History, options: &Options) -> Outcome {
        let is_missing = self.known < self.last_absent && self.known.is_some();
        let is_final = self.last_absent.is_some_and(|read| history.outline().operations()[read].is_final);
        match self.outcome_by_last_read() {
            Outcome::Lost if options.interrupted && !is_final => Outcome::NotYetRead,
            _ if is_missing && is_final && !options.compat => Outcome::Lost,
            outcome => outcome,
        }
    }

    /// Returns the time in ms from when the element became known until the read at position `last` began.
    pub(super) fn latency(&self, history: &History, last: Option<usize>) -> u64 {
        let time = |position: usize| history.outline().operations()[position].time;
        let end = last.map_or(0, |last| time(last) + 1);
        end.saturating_sub(self.known.map_or(0, time)) / 1_000_000
    }
}

/// A successful read, by the positions of its entries.
#[derive(Clone, Copy, Debug)]
struct Read {
    invoked: usize,
    completed: usize,
}

#[derive(Debug, Default)]
pub(super) struct Elements<'h> {
    numbering: Numbering<'h>,
    pub(super) by_number: Vec<Element<'h>>,
}

impl<'h> Elements<'h> {
    /// Finds the elements of a history. Fails if a read did not return a list.
    pub(super) fn find(add: &str, history: &'h History) -> Result<(Self, UnexpectedReads), CheckError> {
        let mut elements = Self::default();
        let mut reads = Vec::new();
        for (position, operation) in history.outline().client_operations() {
            if operation.f == add {
                elements.add(position, operation.kind, &operation.value);
            } else if let ("read", Kind::Ok, Some(invoked)) =
                (operation.f.as_str(), operation.kind, history.other_half(position))
            {
                if !matches!(operation.value, Value::Null | Value::List(_)) {
                    let process = history.describe_process(operation.process);
                    let text =
                        format!("{process} read {}, which is not a list", format::value(&operation.value));
                    return Err(CheckError::malformed(operation.index, text));
                }
                reads.push(Read { invoked, completed: position });
            }
        }
        reads.compact_sort_by_key(|read| Reverse(read.invoked));
        let unexpected = elements.add_reads(history, &reads);
        Ok((elements, unexpected))
    }

    fn add(&mut self, position: usize, kind: Kind, value: &'h Value) {
        let number = self.numbering.number(value);
        if number == self.by_number.len() {
            self.by_number.push(Element {
                value,
                added: position,
                known: None,
                last_present: None,
                last_absent: None,
                first_added: position,
                adds_not_failed: 0,
                seen_in: usize::MAX,
            });
        }
        let element = &mut self.by_number[number];
        match kind {
            Kind::Invoke => {
                element.added = position;
                element.known = None;
                element.adds_not_failed += 1;
            }
            Kind::Ok => element.known = element.known.or(Some(position)),
            Kind::Fail => element.adds_not_failed = element.adds_not_failed.saturating_sub(1),
            Kind::Info => {}
        }
    }

    /// Processes the reads, which are sorted from the last invoked to the first.
    ///
    /// So the first read that lacks an element is its last absent one, and later reads need not look for the element.
    /// Elements without such a read are listed, those that were added last first. A read visits those that were added before
    /// it completed, and each is either in the read, or absent and removed. So the cost is the size of the reads plus the
    /// number of elements, not their product.
    fn add_reads(&mut self, history: &History, reads: &[Read]) -> UnexpectedReads {
        let mut unexpected = UnexpectedReads::default();
        let mut not_absent: Vec<usize> = (0..self.by_number.len()).collect();
        not_absent.compact_sort_by_key(|element| Reverse(self.by_number[*element].added));

        for &read in reads {
            let present = if let Some(integers) = history.packed_integers(read.completed) {
                self.mark_present(read, &integers, &mut unexpected)
            } else {
                let value = &history.outline().operations()[read.completed].value;
                self.mark_present(read, value.as_list().unwrap_or_default(), &mut unexpected)
            };

            // Absent elements are usually recent ones, which come first. So the search ends early.
            let later = not_absent.partition_point(|element| self.by_number[*element].added > read.completed);
            let count = not_absent.len() - later - present;
            let is_absent = |element: &mut usize| self.by_number[*element].seen_in != read.completed;

            for absent in Vec::from_iter(not_absent.extract_if(later.., is_absent).take(count)) {
                self.by_number[absent].last_absent = Some(read.invoked);
            }
        }
        unexpected
    }

    /// Marks the elements that a read has returned. Returns how many of them were added before it completed, and have no
    /// absent read so far.
    fn mark_present(
        &mut self,
        read: Read,
        returned: &[impl ReadElement],
        unexpected: &mut UnexpectedReads,
    ) -> usize {
        let Read { invoked, completed } = read;
        let elements = self.by_number.as_mut_slice();
        let (mut present, mut has_duplicates) = (0, false);

        for value in returned {
            let Some(found) = value.number(&self.numbering) else {
                unexpected.not_added.add(completed, &value.to_value());
                continue;
            };
            let element = &mut elements[found];
            if mem::replace(&mut element.seen_in, completed) == completed {
                has_duplicates = true;
                continue;
            }

            if completed > element.added {
                element.last_present.get_or_insert(invoked);
                if element.known.is_none_or(|known| completed < known) {
                    element.known = Some(completed);
                }
                present += usize::from(element.last_absent.is_none());
            } else if element.first_added > completed {
                unexpected.not_added.add(completed, &value.to_value());
                continue;
            }
            if element.adds_not_failed == 0 {
                unexpected.add_failed.add(completed, &value.to_value());
            }
        }

        if has_duplicates {
            unexpected.duplicates.push(completed);
        }
        present
    }
}

/// An element of a read as the history stores it: a value, or an integer of a packed list.
trait ReadElement {
    fn number(&self, numbering: &Numbering<'_>) -> Option<usize>;

    fn to_value(&self) -> Cow<'_, Value>;
}

impl ReadElement for Value {
    fn number(&self, numbering: &Numbering<'_>) -> Option<usize> {
        numbering.get(self)
    }

    fn to_value(&self) -> Cow<'_, Value> {
        Cow::Borrowed(self)
    }
}

impl ReadElement for u32 {
    fn number(&self, numbering: &Numbering<'_>) -> Option<usize> {
        numbering.get_integer(*self)
    }

    fn to_value(&self) -> Cow<'_, Value> {
        Cow::Owned((*self).into())
    }
}
