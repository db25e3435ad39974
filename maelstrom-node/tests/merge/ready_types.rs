//! Tests that each built-in CRDT obeys the laws, and does what its documentation says.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    time::Duration,
};

use maelstrom::gossip::{
    AwMap, Counter, Edit, GrowCounter, Max, Merge, Min, OrMap, OrSet, Register, check_laws,
};
use rand::{RngExt, rngs::ChaCha8Rng};

use super::support::{Site, json, through_json};

fn small(rng: &mut ChaCha8Rng) -> u8 {
    rng.random_range(0..3)
}

fn edit_counter(mut counter: Edit<'_, Counter>, rng: &mut ChaCha8Rng) {
    counter.add(rng.random_range(-2..3));
}

fn edit_register(mut register: Edit<'_, Register<u8>>, rng: &mut ChaCha8Rng) {
    register.set(small(rng));
}

fn edit_or_set(mut set: Edit<'_, OrSet<u8>>, rng: &mut ChaCha8Rng) {
    let element = small(rng);
    if rng.random() {
        set.insert(element);
    } else {
        set.remove(&element);
    }
}

fn in_or_map<V: Merge>(
    edit_value: impl Fn(Edit<'_, V>, &mut ChaCha8Rng),
) -> impl Fn(Edit<'_, OrMap<u8, V>>, &mut ChaCha8Rng) {
    move |mut map, rng| {
        let key = rng.random_range(0..2);
        if rng.random_ratio(1, 4) {
            map.remove(&key);
        } else {
            edit_value(map.entry(key), rng);
        }
    }
}

#[test]
fn sets_obey_the_laws() {
    check_laws(|mut set: Edit<'_, BTreeSet<u8>>, rng| set.extend([small(rng), small(rng)])).unwrap();
    check_laws(edit_or_set).unwrap();
}

#[test]
fn extremes_obey_the_laws() {
    check_laws(|mut max: Edit<'_, Max<u8>>, rng| _ = max.record(rng.random())).unwrap();
    check_laws(|mut min: Edit<'_, Min<u8>>, rng| _ = min.record(rng.random())).unwrap();
}

#[test]
fn counters_obey_the_laws() {
    check_laws(edit_counter).unwrap();
    check_laws(|mut counter: Edit<'_, GrowCounter>, rng| counter.add(small(rng).into())).unwrap();
}

#[test]
fn a_register_obeys_the_laws_also_if_values_share_a_stamp() {
    check_laws(edit_register).unwrap();
    check_laws(|mut register: Edit<'_, Register<f64>>, rng| {
        let stamp = register.stamp_after(None);
        register.set_at(stamp.clone(), rng.random());
        register.set_at(stamp, rng.random());
    })
    .unwrap();
}

#[test]
fn a_map_obeys_the_laws_also_with_keys_that_json_objects_lack() {
    check_laws(|map: Edit<'_, BTreeMap<(u8, bool), GrowCounter>>, rng| {
        map.entry((small(rng), true)).add(small(rng).into());
    })
    .unwrap();
}

#[test]
fn maps_with_removal_obey_the_laws() {
    check_laws(in_or_map(edit_counter)).unwrap();
    check_laws(in_or_map(edit_register)).unwrap();
    check_laws(in_or_map(edit_or_set)).unwrap();
    check_laws(in_or_map(in_or_map(edit_counter))).unwrap();
}

#[test]
fn extremes_keep_their_end_of_the_order() {
    let (mut max, mut min) = (Site::<Max<i8>>::new("n1"), Site::<Min<i8>>::new("n1"));
    assert_eq!(json(&max.state), "null");

    assert_eq!([-2, -1, -3].map(|value| max.edit().record(value)), [true, true, false]);
    assert_eq!([2, 1, 3].map(|value| min.edit().record(value)), [true, true, false]);
    assert_eq!((max.state.get(), min.state.get()), (Some(&-1), Some(&1)));
}

#[test]
fn writes_with_one_stamp_come_after_what_they_read_and_overwrite() {
    let [mut ahead, mut behind] = ["n2", "n1"].map(Site::<BTreeMap<u8, Register<u8>>>::new);
    for (key, seconds) in [(1, 5), (2, 7), (3, 9)] {
        ahead.clock = Duration::from_secs(seconds);
        ahead.edit().entry(key).set(0);
    }
    behind.learn_from(&ahead);

    let first = behind.edit().set_all([(1, 9), (2, 9), (1, 4)], None);
    assert_eq!(json(&behind.state), r#"{"1":4,"2":9,"3":0}"#);
    assert_eq!([behind.state[&1].stamp(), behind.state[&2].stamp()], [Some(&first); 2]);

    let read = behind.state[&3].stamp().cloned().unwrap();
    assert!(first < read);
    assert!(behind.edit().set_all([(1, 5)], [read.clone()]) > read);
}

#[test]
fn an_insertion_wins_over_a_concurrent_removal() {
    let [mut inserter, mut remover] = ["n1", "n2"].map(Site::<OrSet<String>>::new);
    assert!(inserter.edit().insert("milk".into()));
    remover.learn_from(&inserter);

    assert!(!inserter.edit().insert("milk".into()));
    assert!(remover.edit().remove("milk"));
    remover.learn_from(&inserter);

    assert_eq!(json(&remover.state), r#"["milk"]"#);
}

#[test]
fn a_key_that_is_added_again_starts_empty() {
    let [mut first, mut late] = ["n1", "n2"].map(Site::<OrMap<u8, Counter>>::new);
    first.edit().entry(1).add(5);
    late.learn_from(&first);

    assert!(first.edit().remove(&1));
    first.edit().entry(1).add(1);
    late.edit().entry(1).add(100);
    late.learn_from(&first);

    assert_eq!(json(&late.state), r#"{"1":1}"#);
}

#[test]
fn a_restarted_node_creates_a_key_that_it_had_removed() {
    let mut before = Site::<OrMap<u8, Counter>>::new("n1");
    before.edit().entry(1).add(5);
    before.edit().remove(&1);

    let mut after = Site::<OrMap<u8, Counter>>::in_life("n1", 1);
    after.edit().entry(1).add(2);
    after.learn_from(&before);

    assert_eq!(json(&after.state), r#"{"1":2}"#);
}

#[test]
fn removals_leave_one_range() {
    let (mut set, mut map) = (Site::<OrSet<u32>>::new("n1"), Site::<OrMap<u32, Max<u8>>>::new("n1"));
    for key in 0..10_000 {
        set.edit().insert(key);
        map.edit().entry(key).record(7);
    }

    // Far from the order of insertion.
    for key in (0..10_000).map(|index| index * 7_919 % 10_000).filter(|&key| key != 9_999) {
        set.edit().remove(&key);
        map.edit().remove(&key);
    }

    assert_eq!(
        format!("{:?}", set.state),
        "OrSet { elements: {9999: {n1#0:10000}}, removed: [n1#0:1..=9999] }"
    );
    assert_eq!(
        format!("{:?}", map.state),
        "OrMap { keys: {9999: {n1#0:10000: Max(Some(7))}}, removed: [n1#0:1..=9999] }"
    );
}

#[test]
fn repeated_changes_do_not_pile_up() {
    let (mut set, mut map) = (Site::<OrSet<u8>>::new("n1"), Site::<OrMap<u8, Counter>>::new("n1"));
    for _ in 0..1_000 {
        set.edit().insert(1);
        map.edit().entry(1).add(1);
    }

    assert_eq!((set.state.deltas().count(), map.state.deltas().count()), (2, 1));
}

#[test]
fn the_deltas_of_a_fragmented_set_are_small() {
    let mut set = Site::<OrSet<u32>>::new("n1");
    set.edit().extend(0..1_000);
    for element in (0..1_000).step_by(2) {
        set.edit().remove(&element);
    }

    assert!(set.state.deltas().all(|delta| json(&delta).len() < 32));
}

/// Nodes of different releases exchange deltas, and store them.
#[test]
fn deltas_keep_their_form() {
    fn form<T: Merge>(change: impl Fn(&mut Site<T>)) -> String {
        let mut site = Site::in_life("n1", 7);
        change(&mut site);
        json(&site.deltas)
    }

    assert_eq!(form::<BTreeSet<u8>>(|site| site.edit().extend([4])), "[4]");
    assert_eq!(form::<GrowCounter>(|site| site.edit().add(4)), r#"[[["n1",7],4]]"#);
    assert_eq!(form::<Counter>(|site| site.edit().add(-4)), r#"[[["n1",7],1,-4]]"#);
    assert_eq!(
        form::<BTreeMap<u8, Register<u8>>>(|site| site.edit().entry(3).set(4)),
        r#"[[3,[[0,["n1",7]],4]]]"#
    );
    assert_eq!(
        form::<OrSet<u8>>(|site| site.edit().extend([4, 4])),
        r#"[[[4,[["n1",7],1]],[]],[[4,[["n1",7],2]],[]],[null,[[["n1",7],1,1]]]]"#
    );
    assert_eq!(
        form::<OrMap<u8, Max<u8>>>(|site| _ = site.edit().entry(3).record(4)),
        r#"[[[3,[["n1",7],1],4],[]]]"#
    );
}

/// Stored data can have this form.
#[test]
fn an_insertion_may_carry_the_removal_of_what_it_replaces() {
    let text = r#"[[[4,[["n1",7],1]],[]],[[4,[["n1",7],2]],[[["n1",7],1,1]]]]"#;
    let mut set = OrSet::<u8>::default();
    for delta in serde_json::from_str::<Vec<_>>(text).unwrap() {
        set.merge(delta);
    }

    let mut site = Site::<OrSet<u8>>::in_life("n1", 7);
    site.edit().extend([4, 4]);
    assert_eq!(set, site.state);
}

#[test]
fn replicas_agree_on_values_without_a_fixed_order() {
    let mut writer = Site::<AwMap<u8, Register<HashSet<u8>>>>::new("n1");
    let stamp = writer.edit().stamp_after([]);
    writer.edit().entry(0).set_at(stamp.clone(), (0..9).collect());

    let mut rival = Site::<AwMap<u8, Register<HashSet<u8>>>>::new("n2");
    rival.edit().entry(0).set_at(stamp, (1..9).collect());
    writer.learn_from(&rival);

    for _ in 0..20 {
        let mut reader = Site::new("n3");
        reader.learn_from(&writer);

        assert_eq!(reader.state, writer.state);
        assert!(!reader.state.merge(through_json(&writer.deltas[0])));
    }
}
