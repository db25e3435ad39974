//! Compares the CRDTs with simple specifications, which keep every operation and what its replica had seen.
//!
//! A history delivers single operations in any order, or a whole state, and restarts replicas. After each step, the value of a replica has
//! to be the one that the specification gives for the operations that this replica knows.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::gossip::{Counter, GrowCounter, Merge, OrMap, OrSet, Register, Replica};
use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};
use serde::Serialize;
use serde_json::{Value, json};

use super::support::{Site, through_json};

/// The operations that a replica knows, by their numbers in the history.
type Known<'h, O> = BTreeMap<usize, &'h O>;

/// `operate` edits a replica and describes that operation. `expected` gives a replica's value, as JSON.
fn compare<T: Merge + Serialize, O>(
    operate: impl Fn(&mut Site<T>, &Known<'_, O>, &mut ChaCha8Rng) -> O,
    expected: impl Fn(&Known<'_, O>) -> Value,
) {
    for seed in 0..300 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut sites = ["n1", "n2", "n3"].map(Site::<T>::new);
        let mut seen: [BTreeSet<usize>; 3] = Default::default();
        let mut history: Vec<(O, Vec<T::Delta>)> = Vec::new();

        for step in 1..60 {
            let (here, there) = (rng.random_range(0..3), rng.random_range(0..3));

            match rng.random_range(0..20) {
                0..9 => {
                    sites[here].clock = Duration::from_micros(rng.random_range(0..20));
                    let operation = operate(&mut sites[here], &known(&history, &seen[here]), rng);
                    seen[here].insert(history.len());
                    history.push((operation, std::mem::take(&mut sites[here].deltas)));
                }
                9..16 if !history.is_empty() => {
                    let number = rng.random_range(0..history.len());
                    for delta in &history[number].1 {
                        sites[here].state.merge(through_json(delta));
                    }
                    seen[here].insert(number);
                }
                19 => {
                    sites[here] = Site::in_life(sites[here].replica.node(), step);
                    seen[here].clear();
                }
                _ => {
                    if let Ok([site, other]) = sites.get_disjoint_mut([here, there]) {
                        site.learn_from(other);
                        seen[here] = &seen[here] | &seen[there];
                    }
                }
            }

            let value = json!(sites[here].state);
            assert_eq!(value, expected(&known(&history, &seen[here])), "seed {seed}, step {step}");
        }
    }
}

fn known<'h, O, D>(history: &'h [(O, D)], seen: &BTreeSet<usize>) -> Known<'h, O> {
    seen.iter().map(|&number| (number, &history[number].0)).collect()
}

/// What a replica has added. A delta of a counter tells of its replica's earlier additions too.
struct Addition {
    author: Replica,
    sum_so_far: i64,
}

impl Addition {
    fn after<'h>(earlier: impl Iterator<Item = &'h Self>, author: &Replica, amount: i64) -> Self {
        let last_own = earlier.filter(|addition| addition.author == *author).last();
        Self {
            author: author.clone(),
            sum_so_far: last_own.map_or(0, |addition| addition.sum_so_far) + amount,
        }
    }

    fn total<'h>(additions: impl Iterator<Item = &'h Self>) -> i64 {
        let latest: BTreeMap<_, _> =
            additions.map(|addition| (&addition.author, addition.sum_so_far)).collect();
        latest.values().sum()
    }
}

fn amount(rng: &mut ChaCha8Rng) -> i64 {
    [-3, -1, 1, 5][rng.random_range(0..4)]
}

#[test]
fn a_counter_is_the_sum_of_what_was_added() {
    let total = |known: &Known<'_, Addition>| json!(Addition::total(known.values().copied()));

    compare::<Counter, _>(
        |site, known, rng| {
            let amount = amount(rng);
            site.edit().add(amount);
            Addition::after(known.values().copied(), &site.replica, amount)
        },
        total,
    );
    compare::<GrowCounter, _>(
        |site, known, rng| {
            let amount = amount(rng);
            site.edit().add(amount.unsigned_abs());
            Addition::after(known.values().copied(), &site.replica, amount.abs())
        },
        total,
    );
}

#[test]
fn a_register_has_the_write_with_the_latest_hybrid_time() {
    compare::<Register<u32>, (u128, Replica, u32)>(
        |site, known, rng| {
            let value = rng.random();
            site.edit().set(value);
            assert_eq!(site.state.get(), Some(&value));

            let time = known.values().map(|(time, ..)| time + 1).fold(site.clock.as_micros(), u128::max);
            (time, site.replica.clone(), value)
        },
        |known| json!(known.values().max().map(|(.., value)| value)),
    );
}

/// An insertion or a removal. Both undo the insertions of their element that were in effect at their replica.
struct SetOperation {
    inserted: Option<u8>,
    undone: Vec<usize>,
}

fn insertions_in_effect(known: &Known<'_, SetOperation>) -> Vec<(usize, u8)> {
    let undone: BTreeSet<_> = known.values().flat_map(|operation| &operation.undone).collect();
    let remaining = known.iter().filter(|(number, _)| !undone.contains(number));
    remaining.filter_map(|(&number, operation)| Some((number, operation.inserted?))).collect()
}

#[test]
fn a_set_has_the_insertions_that_no_removal_has_seen() {
    compare::<OrSet<u8>, _>(
        |site, known, rng| {
            let element = rng.random_range(0..3);
            let of_element = insertions_in_effect(known).into_iter().filter(|&(_, other)| other == element);
            let undone: Vec<_> = of_element.map(|(number, _)| number).collect();

            let inserted = rng.random_bool(0.6).then_some(element);
            let was_present =
                if inserted.is_some() { !site.edit().insert(element) } else { site.edit().remove(&element) };
            assert_eq!(was_present, !undone.is_empty());
            SetOperation { inserted, undone }
        },
        |known| {
            json!(insertions_in_effect(known).iter().map(|(_, element)| element).collect::<BTreeSet<_>>())
        },
    );
}

/// The creator of an entry, and how many operations it knew then.
type Entry = (Replica, usize);

enum MapOperation {
    Add { key: u8, entry: Entry, addition: Addition },
    Remove(Vec<Entry>),
}

/// The additions to each entry of a key that no removal has ended.
fn entries_of<'h>(wanted: u8, known: &Known<'h, MapOperation>) -> BTreeMap<Entry, Vec<&'h Addition>> {
    let mut entries = BTreeMap::<_, Vec<_>>::new();
    let mut ended = Vec::new();

    for operation in known.values() {
        match operation {
            MapOperation::Add { key, entry, addition } if *key == wanted => {
                entries.entry(entry.clone()).or_default().push(addition);
            }
            MapOperation::Add { .. } => {}
            MapOperation::Remove(seen) => ended.extend(seen),
        }
    }

    entries.retain(|entry, _| !ended.contains(&entry));
    entries
}

#[test]
fn a_map_has_what_was_added_to_the_entries_that_no_removal_has_seen() {
    compare::<OrMap<u8, Counter>, _>(
        |site, known, rng| {
            let key = rng.random_range(0..2);
            let entries = entries_of(key, known);
            if rng.random_ratio(1, 4) {
                assert_eq!(site.edit().remove(&key), !entries.is_empty());
                return MapOperation::Remove(entries.into_keys().collect());
            }

            let amount = amount(rng);
            site.edit().entry(key).add(amount);

            let own = entries.keys().find(|(creator, _)| *creator == site.replica);
            let entry = own.or(entries.keys().next()).cloned().unwrap_or((site.replica.clone(), known.len()));
            let addition =
                Addition::after(entries.get(&entry).into_iter().flatten().copied(), &site.replica, amount);
            MapOperation::Add { key, entry, addition }
        },
        |known| {
            let mut sums = BTreeMap::new();
            for key in 0..2 {
                for additions in entries_of(key, known).into_values() {
                    *sums.entry(key).or_insert(0) += Addition::total(additions.into_iter());
                }
            }
            json!(sums)
        },
    );
}

#[test]
fn replicas_that_take_turns_behave_like_one_map_of_sets() {
    for seed in 0..100 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut sites = ["n1", "n2", "n3"].map(Site::<OrMap<u8, OrSet<u8>>>::new);
        let mut plain = BTreeMap::<u8, BTreeSet<u8>>::new();

        for _ in 0..60 {
            let (key, element) = (rng.random_range(0..2), rng.random_range(0..3));
            let site = &mut sites[rng.random_range(0..3)];

            let (result, expected) = match rng.random_range(0..6) {
                0 => (site.edit().remove(&key), plain.remove(&key).is_some()),
                1 | 2 => (
                    site.edit().entry(key).remove(&element),
                    plain.get_mut(&key).is_some_and(|set| set.remove(&element)),
                ),
                _ => (site.edit().entry(key).insert(element), plain.entry(key).or_default().insert(element)),
            };
            assert_eq!(result, expected, "seed {seed}");

            for delta in site.deltas.split_off(0) {
                for site in &mut sites {
                    site.state.merge(delta.clone());
                    assert_eq!(json!(site.state), json!(plain), "seed {seed}");
                }
            }
        }
    }
}
