//! Random edits of nested types, each with a plain description of what it does.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};

use maelstrom::gossip::{AwMap, Counter, Edit, GrowCounter, Max, Merge, OrMap, OrSet, Register};
use rand::{RngExt, rngs::ChaCha8Rng};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// The path to a nested value, such as `/1/tags/2`.
pub(crate) type Path = String;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Action {
    Add(i64),
    /// An element has the value 1.
    Write(i64),
    Remove,
}

pub(crate) trait Drawn: Merge + Serialize + DeserializeOwned + PartialEq + Debug {
    /// Makes one change. What it writes is the time, so later values are greater.
    fn change(edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action);
}

#[derive(Debug, Default, PartialEq, Merge, Serialize, Deserialize)]
pub(crate) struct Record {
    count: Counter,
    tags: OrSet<u8>,
    notes: AwMap<u8, Register<i64>>,
}

/// A user's own type.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Latest(i64);

impl Merge for Latest {
    type Delta = i64;

    fn merge(&mut self, time: i64) -> bool {
        let is_later = time > self.0;
        self.0 = self.0.max(time);
        is_later
    }

    fn deltas(&self) -> impl Iterator<Item = i64> {
        [self.0].into_iter()
    }
}

impl Drawn for Counter {
    fn change(mut edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        let amount = [-3, -1, 1, 5][rng.random_range(0..4)];
        edit.add(amount);
        (Path::new(), Action::Add(amount))
    }
}

impl Drawn for GrowCounter {
    fn change(mut edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        let amount: u8 = rng.random_range(1..9);
        edit.add(amount.into());
        (Path::new(), Action::Add(amount.into()))
    }
}

impl Drawn for BTreeSet<u8> {
    fn change(mut edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        let element = rng.random_range(0..3);
        edit.insert(element);
        (format!("/{element}"), Action::Write(1))
    }
}

impl Drawn for OrSet<u8> {
    fn change(mut edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        let element = rng.random_range(0..3);
        let was_present = edit.get().is_some_and(|set| set.contains(&element));

        if rng.random_ratio(1, 3) {
            assert_eq!(edit.remove(&element), was_present);
            return (format!("/{element}"), Action::Remove);
        }
        assert_eq!(edit.insert(element), !was_present);
        (format!("/{element}"), Action::Write(1))
    }
}

impl<V: Drawn> Drawn for BTreeMap<u8, V> {
    fn change(edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        let key = rng.random_range(0..2);
        under(&key.to_string(), edit.entry(key), rng)
    }
}

impl Drawn for Record {
    fn change(edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
        match rng.random_range(0..3) {
            0 => under("count", edit.count(), rng),
            1 => under("tags", edit.tags(), rng),
            _ => under("notes", edit.notes(), rng),
        }
    }
}

macro_rules! draw_writes {
    ($leaf:ty, $write:ident) => {
        impl Drawn for $leaf {
            fn change(mut edit: Edit<'_, Self>, _: &mut ChaCha8Rng) -> (Path, Action) {
                let time = edit.unix_time().as_millis().try_into().unwrap();
                edit.$write(time);
                (Path::new(), Action::Write(time))
            }
        }
    };
}

draw_writes!(Register<i64>, set);
draw_writes!(Max<i64>, record);
draw_writes!(Latest, apply);

macro_rules! draw_keys {
    ($map:ident) => {
        impl<V: Drawn> Drawn for $map<u8, V> {
            fn change(mut edit: Edit<'_, Self>, rng: &mut ChaCha8Rng) -> (Path, Action) {
                let key = rng.random_range(0..2);
                if rng.random_ratio(4, 5) {
                    return under(&key.to_string(), edit.entry(key), rng);
                }

                let was_present = edit.get().is_some_and(|map| map.contains_key(&key));
                assert_eq!(edit.remove(&key), was_present);
                (format!("/{key}"), Action::Remove)
            }
        }
    };
}

draw_keys!(AwMap);
draw_keys!(OrMap);

/// Returns the elements and the numbers in a value, but for zeros.
pub(crate) fn content(value: &impl Serialize) -> BTreeMap<Path, i64> {
    match json!(value) {
        Value::Array(elements) => elements.iter().map(|element| (format!("/{element}"), 1)).collect(),
        Value::Object(values) => values
            .iter()
            .flat_map(|(key, value)| {
                content(value).into_iter().map(move |(path, number)| (format!("/{key}{path}"), number))
            })
            .collect(),
        leaf => leaf
            .as_i64()
            .filter(|&number| number != 0)
            .map(|number| (Path::new(), number))
            .into_iter()
            .collect(),
    }
}

fn under<V: Drawn>(key: &str, edit: Edit<'_, V>, rng: &mut ChaCha8Rng) -> (Path, Action) {
    let (path, action) = V::change(edit, rng);
    (format!("/{key}{path}"), action)
}
