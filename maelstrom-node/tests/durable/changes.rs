//! Every way to change a field, written once for durable and for plain types.

use std::{cmp::Ordering, collections::BTreeMap};

use maelstrom::rand::{RngExt, rngs::ChaCha8Rng};
use serde::{Deserialize, Serialize};

/// Equal keys can be written differently, like names that ignore their case.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Key {
    number: u8,
    spelling: bool,
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number.cmp(&other.number)
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for Key {}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Change {
    /// An arm of [`apply`].
    pub(crate) way: u8,
    /// Whether it is for the second map or value.
    pub(crate) is_second: bool,
    pub(crate) key: Key,
    pub(crate) value: u32,
}

impl Change {
    const WAYS: u8 = 35;

    pub(crate) fn draw(rng: &mut ChaCha8Rng) -> Self {
        // Most ways remove something.
        let way = if rng.random_bool(0.4) { 0 } else { rng.random_range(0..Self::WAYS) };
        // These numbers sort differently as text than as numbers.
        let key = Key { number: rng.random_range(7..13), spelling: rng.random() };

        Self { way, is_second: rng.random(), key, value: rng.random_range(0..4) }
    }
}

/// A `Box` is dereferenced like a `Durable`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Plain {
    pub(crate) left: BTreeMap<Key, u32>,
    pub(crate) right: BTreeMap<Key, u32>,
    pub(crate) one: Box<u32>,
    pub(crate) two: Box<u32>,
}

/// Gives a plain map the method of a durable one.
pub(crate) trait RemoveWhere {
    fn remove_where(&mut self, condition: impl Fn(&Key, &u32) -> bool);
}

impl RemoveWhere for BTreeMap<Key, u32> {
    fn remove_where(&mut self, condition: impl Fn(&Key, &u32) -> bool) {
        self.retain(|key, value| !condition(key, value));
    }
}

/// Applies changes to a struct with the fields of [`Plain`].
macro_rules! apply {
    ($fields:expr, $changes:expr) => {
        for &Change { way, is_second, key, value } in $changes {
            use std::{collections::btree_map::Entry, mem};

            let fields = &mut *$fields;
            let (map, other_map, number, other_number) = if is_second {
                (&mut fields.right, &mut fields.left, &mut fields.two, &mut fields.one)
            } else {
                (&mut fields.left, &mut fields.right, &mut fields.one, &mut fields.two)
            };

            match way {
                0 => _ = map.insert(key, value),
                1 => _ = map.remove(&key),
                2 => _ = map.remove_entry(&key),
                3 => *map.entry(key).or_default() += value,
                4 => _ = map.entry(key).and_modify(|old| *old += value),
                5 => match map.entry(key) {
                    Entry::Occupied(entry) => _ = entry.remove(),
                    Entry::Vacant(entry) => _ = entry.insert(value),
                },
                6 => _ = map.get_mut(&key).map(|old| *old = value),
                7 => _ = map.pop_first(),
                8 => _ = map.pop_last(),
                9 => _ = map.first_entry().map(|mut entry| entry.insert(value)),
                10 => _ = map.last_entry().map(|mut entry| entry.insert(value)),
                11 => map.retain(|_, old| mem::replace(old, value) % 3 != 0),
                12 => map.clear(),
                13 => other_map.extend(map.split_off(&key)),
                14 => {
                    map.append(&mut [(key, value)].into_iter().filter(|_| !map.contains_key(&key)).collect())
                }
                15 => map.iter_mut().take(2).for_each(|(_, old)| *old += value),
                16 => _ = map.values_mut().nth_back(1).map(|old| *old = value),
                17 => map.range_mut(key..).rev().for_each(|(_, old)| *old += value),
                18 => IntoIterator::into_iter(map).for_each(|(_, old)| *old += value),
                19 => *map = [(key, value)].into(),
                20 => *map = other_map.iter().map(|(key, old)| (*key, old + value)).collect(),
                21 => map.clone_from(other_map),
                22 => mem::swap(map, other_map),
                23 => *other_map = mem::take(map),
                24 => other_map.extend(mem::take(map)),
                25 => {
                    let mut taken = mem::take(map);
                    taken.insert(key, value);
                    *map = taken;
                }
                26 => {
                    let backup = map.clone();
                    map.insert(key, value);
                    *map = backup;
                }
                27 => _ = map.remove(&key).map(|old| map.insert(key, old)),
                28 => **number += value,
                29 => *number = value.into(),
                30 => mem::swap(number, other_number),
                31 => mem::swap(&mut **number, &mut **other_number),
                32 => *other_number = mem::take(number),
                33 => number.clone_from(other_number),
                34 => map.remove_where(|_, old| old % 4 == value),
                _ => unreachable!(),
            }
        }
    };
}

/// Shows all that a handler can see of such a struct, including the spelling of keys.
macro_rules! shown {
    ($fields:expr) => {
        format!("{:?}", (&$fields.left, &$fields.right, &$fields.one, &$fields.two))
    };
}

pub(crate) use apply;
pub(crate) use shown;
