//! Tests that well-formed deltas which no replica would produce cause no panic, and break no CRDT law.

use std::fmt::Debug;

use maelstrom::gossip::{AwMap, Counter, Edit, GrowCounter, Merge, OrMap, OrSet, Register, check_laws};
use rand::{RngExt, rngs::ChaCha8Rng};
use serde_json::{Value, json};

fn number(rng: &mut ChaCha8Rng) -> u64 {
    [0, 1, 2, 3, 5, u64::MAX - 1, u64::MAX][rng.random_range(0..7)]
}

fn amount(rng: &mut ChaCha8Rng) -> i64 {
    [i64::MIN, -1, 0, 1, i64::MAX][rng.random_range(0..5)]
}

fn replica(rng: &mut ChaCha8Rng) -> Value {
    json!([if rng.random() { "n1" } else { "n2" }, 0])
}

fn dot(rng: &mut ChaCha8Rng) -> Value {
    json!([replica(rng), number(rng)])
}

fn ranges(rng: &mut ChaCha8Rng) -> Value {
    (0..rng.random_range(0..5) / 2).map(|_| json!([replica(rng), number(rng), number(rng)])).collect()
}

/// Mixes forged deltas with ordinary edits.
fn check<T: Merge + PartialEq + Debug>(
    forge: fn(&mut ChaCha8Rng) -> Value,
    edit: fn(Edit<'_, T>, &mut ChaCha8Rng),
) {
    check_laws(|mut state: Edit<'_, T>, rng| {
        if rng.random() {
            state.apply(serde_json::from_value(forge(rng)).unwrap());
        } else {
            edit(state, rng);
        }
    })
    .unwrap();
}

#[test]
fn counters_stop_at_their_limits() {
    check::<Counter>(
        |rng| json!([replica(rng), number(rng), amount(rng)]),
        |mut counter, rng| counter.add(amount(rng)),
    );
    check::<GrowCounter>(dot, |mut counter, rng| counter.add(number(rng)));

    let (mut counter, mut growing) = (Counter::default(), GrowCounter::default());
    for node in ["n1", "n2"] {
        counter.merge(serde_json::from_value(json!([[node, 0], 1, i64::MIN])).unwrap());
        growing.merge(serde_json::from_value(json!([[node, 0], u64::MAX])).unwrap());
    }
    assert_eq!((counter.value(), growing.value()), (i64::MIN, u64::MAX));
}

#[test]
fn a_register_takes_any_stamp() {
    check::<Register<u64>>(
        |rng| json!([[number(rng), replica(rng)], number(rng)]),
        |mut register, rng| register.set(number(rng)),
    );
}

#[test]
fn a_set_takes_any_dots() {
    check::<OrSet<u64>>(
        |rng| json!([[number(rng), dot(rng)], ranges(rng)]),
        |mut set, rng| {
            set.insert(number(rng));
            set.remove(&number(rng));
        },
    );
}

#[test]
fn a_map_takes_any_dots() {
    check::<OrMap<u64, GrowCounter>>(
        |rng| json!([[number(rng) % 2, dot(rng), dot(rng)], ranges(rng)]),
        |mut map, rng| {
            map.remove(&number(rng));
            map.entry(number(rng) % 2).add(number(rng));
        },
    );
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_add_wins_map_takes_any_dots_and_tallies() {
    check::<AwMap<u64, GrowCounter>>(
        |rng| {
            let tally = rng.random_bool(0.8).then(|| (number(rng), amount(rng)));
            let undone = rng.random_bool(0.8).then(|| (dot(rng), (number(rng), amount(rng))));
            json!([ranges(rng), [number(rng) % 2, dot(rng), dot(rng), tally], undone])
        },
        |mut map, rng| {
            map.remove(&number(rng));
            map.entry(number(rng) % 2).add(number(rng));
        },
    );
}
