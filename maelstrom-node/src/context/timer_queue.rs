//! Values in the order in which they are due.
//!
//! A `BTreeMap` of the values would do. But each type of node would compile its own, a third of all its generated code. So the
//! tree holds only the numbers of slots, and is compiled once.

use std::{collections::BTreeMap, time::Duration};

/// When a timer is due, and its id, by which timers for the same time are ordered.
pub(super) type Key = (Duration, u64);

pub(super) struct TimerQueue<T> {
    pub(super) keys: Keys,
    slots: Vec<Option<T>>,
}

/// The keys of a queue, each with the slot of its value.
#[derive(Default)]
pub(super) struct Keys {
    slots: BTreeMap<Key, usize>,
    free_slots: Vec<usize>,
}

impl<T> TimerQueue<T> {
    /// Adds a value, whose key is new.
    pub(super) fn insert(&mut self, key: Key, value: T) {
        match self.slots.get_mut(self.keys.insert(key)) {
            Some(slot) => *slot = Some(value),
            None => self.slots.push(Some(value)),
        }
    }

    pub(super) fn remove(&mut self, key: Key) -> Option<T> {
        self.slots[self.keys.remove(key)?].take()
    }

    /// Calls `visit` with each value and when it is due, the earliest first.
    pub(super) fn for_each(&self, visit: &mut dyn FnMut(Duration, &T)) {
        self.keys.for_each(&mut |due, slot| {
            visit(due, self.slots[slot].as_ref().expect("the slot of a key has a value"));
        });
    }
}

impl<T> Default for TimerQueue<T> {
    fn default() -> Self {
        Self { keys: Keys::default(), slots: Vec::new() }
    }
}

impl Keys {
    pub(super) fn deadline(&self) -> Option<Duration> {
        self.slots.first_key_value().map(|(key, _)| key.0)
    }

    pub(super) fn list_deadlines(&self, deadlines: &mut Vec<Duration>) {
        deadlines.extend(self.slots.keys().map(|(due, _)| *due));
    }

    /// Returns the first key that is due, among those with an id below `max_id`.
    pub(super) fn first_due(&self, now: Duration, max_id: u64) -> Option<Key> {
        self.slots.keys().take_while(|key| key.0 <= now).find(|key| key.1 < max_id).copied()
    }

    pub(super) fn contains(&self, key: Key) -> bool {
        self.slots.contains_key(&key)
    }

    /// Returns the number of keys before this one.
    pub(super) fn position(&self, key: Key) -> Option<usize> {
        self.slots.keys().position(|other| *other == key)
    }

    /// Returns a free slot for the key, or else the one after the last.
    fn insert(&mut self, key: Key) -> usize {
        let slot = self.free_slots.pop().unwrap_or(self.slots.len());
        self.slots.insert(key, slot);
        slot
    }

    fn remove(&mut self, key: Key) -> Option<usize> {
        let slot = self.slots.remove(&key)?;
        self.free_slots.push(slot);
        Some(slot)
    }

    fn for_each(&self, visit: &mut dyn FnMut(Duration, usize)) {
        for ((due, _), slot) in &self.slots {
            visit(*due, *slot);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};

    use super::*;

    proptest! {
        #[test]
        fn it_behaves_like_an_ordered_map(keys in vec((0..4_u64, 0..4_u64), 0..100)) {
            let mut queue = TimerQueue::default();
            let mut map = BTreeMap::new();

            // A key that comes again is removed.
            for (value, (seconds, id)) in keys.into_iter().enumerate() {
                let key = (Duration::from_secs(seconds), id);
                let removed = queue.remove(key);
                prop_assert_eq!(removed, map.remove(&key));

                if removed.is_none() {
                    queue.insert(key, value);
                    map.insert(key, value);
                }
            }

            let mut values = Vec::new();
            queue.for_each(&mut |_, value| values.push(*value));
            prop_assert_eq!(values, map.into_values().collect::<Vec<_>>());
            prop_assert!(queue.slots.len() <= 16, "slots are used again");
        }
    }
}
