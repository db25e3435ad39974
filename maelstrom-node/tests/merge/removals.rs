//! Tests that a removal brings nothing back, and `on_change` can tell what it has removed.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::gossip::{AwMap, Counter, Max, OrMap, OrSet, Register};
use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::SliceRandom};

use super::{
    drawn::{Drawn, Latest, Record, RecordEdit, content},
    support::{Site, json, through_json},
};

/// Three replicas create a key, and one of them changes what all have written. Then the first entries end one by one.
fn assert_nothing_returns<V: Drawn>() {
    for seed in 0..100 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut clock = (1..).map(Duration::from_millis);
        let mut sites = ["n1", "n2", "n3"].map(Site::<OrMap<u8, V>>::new);

        for site in &mut sites {
            for time in clock.by_ref().take(3) {
                site.clock = time;
                V::change(site.edit().entry(0), rng);
            }
        }

        let mut editor = Site::new(["n1", "n2", "n3", "n4"][rng.random_range(0..4)]);
        for site in &sites {
            editor.learn_from(site);
        }

        let mut changed = Vec::new();
        for time in clock.take(5) {
            editor.clock = time;
            changed.push(format!("/0{}", V::change(editor.edit().entry(0), rng).0));
        }
        let before = content(&editor.state);

        sites.shuffle(rng);
        for site in &mut sites {
            site.edit().remove(&0);
            editor.learn_from(site);

            for (path, value) in content(&editor.state) {
                if changed.iter().any(|changed| path.starts_with(changed)) {
                    assert_eq!(Some(&value), before.get(&path), "seed {seed}: {path}");
                }
            }
        }
    }
}

#[test]
fn the_end_of_an_entry_undoes_no_removal_and_no_write() {
    assert_nothing_returns::<OrSet<u8>>();
    assert_nothing_returns::<Register<i64>>();
    assert_nothing_returns::<Latest>();
    assert_nothing_returns::<BTreeMap<u8, Max<i64>>>();
}

#[test]
fn the_end_of_an_entry_brings_nothing_back_in_a_nested_map() {
    assert_nothing_returns::<OrMap<u8, OrSet<u8>>>();
    assert_nothing_returns::<OrMap<u8, OrMap<u8, Register<i64>>>>();
    assert_nothing_returns::<AwMap<u8, OrSet<u8>>>();
    assert_nothing_returns::<AwMap<u8, Register<i64>>>();
}

#[test]
fn a_subtraction_ends_with_the_counter_that_it_takes_from() {
    let [mut first, mut second] = ["n1", "n2"].map(Site::<OrMap<u8, OrMap<u8, Counter>>>::new);
    first.edit().entry(0).entry(1).add(1);
    second.edit().entry(0).entry(2).add(1);
    second.learn_from(&first);
    second.edit().entry(0).entry(1).add(-1);
    first.edit().remove(&0);
    second.learn_from(&first);
    assert_eq!(json(&second.state), r#"{"0":{"2":1}}"#);

    let [mut first, mut second] = ["n1", "n2"].map(Site::<OrMap<u8, Record>>::new);
    first.edit().entry(0).count().add(1);
    second.edit().entry(0).tags().insert(2);
    second.learn_from(&first);
    second.edit().entry(0).count().add(-1);
    first.edit().remove(&0);
    second.learn_from(&first);
    assert_eq!(json(&second.state), r#"{"0":{"count":0,"tags":[2],"notes":{}}}"#);
}

/// Compares what each delta names with what is `present` before it and not after it.
fn assert_named<T: Drawn, N: Ord>(present: fn(&T) -> BTreeSet<N>, removed_by: fn(&T::Delta) -> Vec<N>) {
    let mut removals = 0;

    for seed in 0..30 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut sites = ["n1", "n2", "n3"].map(Site::<T>::new);

        for _ in 0..30 {
            let site = &mut sites[rng.random_range(0..3)];
            T::change(site.edit(), rng);
            let mut deltas =
                if rng.random() { site.deltas.split_off(0) } else { site.state.deltas().collect() };
            deltas.shuffle(rng);

            let state = &mut sites[rng.random_range(0..3)].state;
            for sent in deltas {
                let mut delta = through_json(&sent);
                state.annotate(&mut delta);
                assert_eq!(json(&delta), json(&sent));

                let (before, names) = (present(state), removed_by(&delta));
                state.merge(delta);
                assert!(before.difference(&present(state)).eq(&names), "seed {seed}");
                removals += names.len();
            }
        }
    }
    assert!(removals > 0);
}

#[test]
fn an_annotated_delta_names_the_keys_and_elements_that_it_removes() {
    assert_named::<OrSet<u8>, _>(
        |set| set.iter().copied().collect(),
        |delta| delta.removed().copied().collect(),
    );
    assert_named::<OrMap<u8, Counter>, _>(
        |map| map.iter().map(|(&key, _)| key).collect(),
        |delta| delta.removed().copied().collect(),
    );
    assert_named::<AwMap<u8, Record>, _>(
        |map| map.iter().map(|(&key, _)| key).collect(),
        |delta| delta.removed().copied().collect(),
    );
}

#[test]
fn an_annotated_delta_names_nested_elements() {
    assert_named::<BTreeMap<u8, OrSet<u8>>, _>(
        |map| content(map).into_keys().collect(),
        |(key, set)| set.removed().map(|element| format!("/{key}/{element}")).collect(),
    );
    assert_named::<AwMap<u8, OrSet<u8>>, _>(
        |map| content(map).into_keys().collect(),
        |delta| {
            delta.removed_within().map(|(key, set)| format!("/{key}/{}", set.inserted().unwrap())).collect()
        },
    );
}
