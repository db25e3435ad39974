//! `AwMap` against its rule: a removal undoes the operations that its replica has seen, and no others.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::gossip::{
    AwMap, Counter, GrowCounter, Max, Merge, Min, OrMap, OrSet, Register, Replica, check_laws,
};
use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::SliceRandom};

use super::{
    drawn::{Action, Drawn, Latest, Path, Record, content},
    support::{Site, json, through_json},
};

/// The numbers of operations.
type Seen = BTreeSet<usize>;

struct Operation {
    author: Replica,
    path: Path,
    action: Action,
    seen: Seen,
}

fn assert_specified<V: Drawn>(map: &AwMap<u8, V>, history: &[Operation], known: &Seen, seed: u64) {
    let mut expected = BTreeMap::new();

    for &number in known {
        let Operation { path, action, .. } = &history[number];
        let is_undone = known.iter().map(|&other| &history[other]).any(|other| {
            !matches!(other.action, Action::Add(_))
                && path.starts_with(&other.path)
                && other.seen.contains(&number)
        });

        match *action {
            Action::Add(amount) if !is_undone => *expected.entry(path.clone()).or_default() += amount,
            Action::Write(value) if !is_undone => _ = expected.insert(path.clone(), value),
            _ => {}
        }
    }

    let keys: BTreeSet<u8> = expected.keys().map(|path| path[1..2].parse().unwrap()).collect();
    assert!(map.iter().map(|(key, _)| key).eq(&keys), "seed {seed}: {map:?}");

    expected.retain(|_, number| *number != 0);
    assert_eq!(content(map), expected, "seed {seed}");
}

/// Returns the operations that one tells of. An addition includes its author's earlier ones.
fn told_by(number: usize, history: &[Operation]) -> impl Iterator<Item = usize> {
    let Operation { author, path, action, .. } = &history[number];
    let first = if matches!(action, Action::Add(_)) { 0 } else { number };
    (first..=number)
        .filter(move |&earlier| history[earlier].author == *author && history[earlier].path == *path)
}

/// Merges all deltas twice, in any order, and in batches that are joined first.
fn merged_in_disorder<T: Merge>(deltas: &[T::Delta], rng: &mut ChaCha8Rng) -> T {
    let mut deltas = [deltas, deltas].concat();
    deltas.shuffle(rng);

    let mut all = Site::<T>::new("all");
    for batch in deltas.chunks(rng.random_range(1..8)) {
        let mut joined = Site::<T>::new("batch");
        for delta in batch {
            joined.state.merge(delta.clone());
        }
        all.learn_from(&joined);
    }
    all.state
}

fn compare<V: Drawn>() {
    for seed in 0..40 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut sites = ["n1", "n2", "n3"].map(Site::<AwMap<u8, V>>::new);
        let mut seen: [Seen; 3] = Default::default();
        let (mut history, mut deltas) = (Vec::new(), Vec::new());

        // A replica with gaps can know a part of an operation, so then only the end is specified.
        let has_gaps = seed % 2 == 0;

        for step in 1..50 {
            let (here, there) = (rng.random_range(0..3), rng.random_range(0..3));
            let site = &mut sites[here];

            match rng.random_range(0..20) {
                0..11 => {
                    site.clock = Duration::from_millis(step);
                    let (path, action) = Drawn::change(site.edit(), rng);
                    history.push(Operation {
                        author: site.replica.clone(),
                        path,
                        action,
                        seen: seen[here].clone(),
                    });
                    seen[here].insert(deltas.len());
                    deltas.push(site.deltas.split_off(0));
                }
                11..17 if has_gaps && !history.is_empty() => {
                    let number = rng.random_range(0..history.len());
                    for delta in &deltas[number] {
                        site.state.merge(through_json(delta));
                    }
                    seen[here].extend(told_by(number, &history));
                }
                19 => {
                    *site = Site::in_life(site.replica.node(), step);
                    seen[here].clear();
                }
                _ => {
                    if let Ok([site, other]) = sites.get_disjoint_mut([here, there]) {
                        site.learn_from(other);
                        seen[here] = &seen[here] | &seen[there];
                    }
                }
            }

            if !has_gaps {
                assert_specified(&sites[here].state, &history, &seen[here], seed);
            }
        }

        let [end, other]: [AwMap<u8, V>; 2] = [(); 2].map(|()| merged_in_disorder(&deltas.concat(), rng));
        assert_specified(&end, &history, &(0..history.len()).collect(), seed);
        assert_eq!(end, other);
        assert_eq!(json(&end.deltas().collect::<Vec<_>>()), json(&other.deltas().collect::<Vec<_>>()));
        assert_eq!(json(&through_json(&end)), json(&end));
    }
}

#[test]
fn counters_keep_the_unseen_additions() {
    compare::<Counter>();
    compare::<GrowCounter>();
}

#[test]
fn sets_keep_the_unseen_insertions() {
    compare::<OrSet<u8>>();
    compare::<BTreeSet<u8>>();
}

#[test]
fn other_leaves_keep_the_unseen_writes() {
    compare::<Register<i64>>();
    compare::<Max<i64>>();
    compare::<Latest>();
}

#[test]
fn structs_follow_the_rule_field_by_field() {
    compare::<Record>();
    compare::<BTreeMap<u8, Record>>();
}

#[test]
fn nested_maps_follow_the_rule_at_each_depth() {
    compare::<AwMap<u8, Counter>>();
    compare::<OrMap<u8, AwMap<u8, Record>>>();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_nested_maps_obey_the_laws() {
    fn check<T: Drawn>() {
        check_laws(|edit, rng| _ = T::change(edit, rng)).unwrap();
    }

    check::<AwMap<u8, Counter>>();
    check::<AwMap<u8, OrMap<u8, Record>>>();
    check::<OrMap<u8, AwMap<u8, Record>>>();
}

#[test]
fn an_element_survives_while_its_key_is_removed_and_made_again() {
    let [mut adder, mut remover] = ["n1", "n2"].map(Site::<AwMap<u8, OrSet<char>>>::new);
    adder.edit().entry(1).insert('X');
    remover.learn_from(&adder);

    adder.edit().entry(1).insert('Y');
    remover.edit().remove(&1);
    remover.edit().entry(1).insert('Z');
    remover.learn_from(&adder);

    assert_eq!(json(&remover.state), r#"{"1":["Y","Z"]}"#);
}

#[test]
fn updates_do_not_pile_up() {
    let rng = &mut ChaCha8Rng::seed_from_u64(0);
    let mut records = Site::<AwMap<u8, Record>>::new("n1");
    let mut first_seen = Site::<AwMap<u8, Min<u32>>>::new("n1");

    for time in 0..2_000 {
        Record::change(records.edit().entry(1), rng);
        first_seen.edit().entry(1).record(time);
    }

    // Six leaves, and the ranges around them.
    assert!(records.state.deltas().count() <= 13);
    assert_eq!(first_seen.state.deltas().count(), 1);
}

#[test]
fn counters_that_another_replica_removes_do_not_pile_up() {
    let [mut adder, mut remover] = ["n1", "n2"].map(Site::<AwMap<u32, Counter>>::new);
    for key in 0..500 {
        adder.edit().entry(key).add(1);
        remover.learn_from(&adder);
        remover.edit().clear();
        adder.learn_from(&remover);
    }

    assert_eq!(
        json(&adder.state.deltas().collect::<Vec<_>>()),
        r#"[[[],null,[[["n1",0],500],[1,1]]],[[],[499,[["n1",0],500],[["n1",0],1,1],[1,1]],null],[[[["n1",0],1,499]],null,null]]"#
    );
}
