//! A priority queue of messages, ordered by their arrival and then by their sending.

use std::{cmp::Ordering, collections::BinaryHeap};

use super::InFlight;
use crate::base::history::nanos::nanos;

/// Messages in the order of their arrival.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    heap: BinaryHeap<Entry>,
    /// A slab of the messages, so that the heap moves only small entries.
    slots: Vec<Option<InFlight>>,
    free_slots: Vec<usize>,
}

#[derive(Debug)]
struct Entry {
    /// The time of arrival in nanoseconds, and then the id. The heap compares one integer without a branch, unlike a tuple.
    key: u128,
    slot: usize,
}

impl Arrivals {
    #[inline]
    pub(super) fn push(&mut self, message: InFlight) {
        let key = u128::from(nanos(message.at)) << 64 | u128::from(message.id);
        let slot = self.free_slots.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });

        self.slots[slot] = Some(message);
        self.heap.push(Entry { key, slot });
    }

    #[inline]
    pub(super) fn first(&self) -> Option<&InFlight> {
        self.slots[self.heap.peek()?.slot].as_ref()
    }

    #[inline]
    pub(super) fn pop_first(&mut self) -> Option<InFlight> {
        let Entry { slot, .. } = self.heap.pop()?;
        self.free_slots.push(slot);
        self.slots[slot].take()
    }

    /// Returns all messages, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &InFlight> {
        self.heap.iter().filter_map(|entry| self.slots[entry.slot].as_ref())
    }
}

/// The entry with the least key is the greatest, so that the heap returns it first.
impl Ord for Entry {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        other.key.cmp(&self.key)
    }
}

impl PartialOrd for Entry {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl Eq for Entry {}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, time::Duration};

    use super::*;
    use crate::{base::random::Streams, harness::network::Address};

    #[test]
    fn messages_leave_by_their_time_and_then_by_their_id() {
        let mut random = Streams::new(0).stream("test");
        let mut arrivals = Arrivals::default();
        let mut expected = BTreeSet::new();

        for _ in 0..2_000 {
            if random.below(5) < 2 {
                let first = arrivals.first().map(|message| (message.at, message.id));
                assert_eq!(arrivals.pop_first().map(|message| (message.at, message.id)), first);
                assert_eq!(first, expected.pop_first());
                continue;
            }

            let at = Duration::new(random.one_of(&[0, 1, 1 << 33]), random.one_of(&[0, 1, 999_999_999]));
            let id = random.below(u64::MAX);

            arrivals.push(InFlight {
                at,
                id,
                src: Address(0),
                dest: Address(1),
                line: "".into(),
                restarts: 0,
            });
            expected.insert((at, id));
        }

        let left: BTreeSet<_> = arrivals.iter().map(|message| (message.at, message.id)).collect();
        assert_eq!(left, expected);
    }
}
