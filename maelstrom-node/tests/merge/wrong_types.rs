//! Tests that `check_laws` finds a violation of each law, and needs few deltas to show it.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    sync::atomic::{AtomicU64, Ordering},
};

use maelstrom::{
    NodeId,
    gossip::{BrokenLaw, Edit, Law, Merge, check_laws},
};
use rand::{RngExt, rngs::ChaCha8Rng};

/// Declares a type around a state, with the bodies of `merge` and `deltas`.
macro_rules! mergeable {
    ($name:ident($inner:ty), $delta_type:ty, |$state:ident, $delta:pat_param| $merge:expr, $deltas:expr) => {
        #[derive(Debug, Default, PartialEq)]
        struct $name($inner);

        impl Merge for $name {
            type Delta = $delta_type;

            fn merge(&mut self, $delta: Self::Delta) -> bool {
                let $state = &mut self.0;
                $merge
            }

            fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
                let $state = &self.0;
                $deltas
            }
        }
    };
}

fn broken<T: Merge + PartialEq + Debug>(draw: fn(&mut ChaCha8Rng) -> T::Delta) -> BrokenLaw {
    check_laws(|mut state: Edit<'_, T>, rng| _ = state.apply(draw(rng))).unwrap_err()
}

fn small(rng: &mut ChaCha8Rng) -> u32 {
    rng.random_range(1..5)
}

#[track_caller]
fn assert_breaks(broken: &BrokenLaw, law: Law, deltas: usize) {
    assert_eq!((broken.law(), broken.deltas().len()), (law, deltas), "{broken}");
}

#[test]
fn a_state_that_depends_on_more_than_its_deltas_is_found() {
    static CLOCK: AtomicU64 = AtomicU64::new(0);
    mergeable!(
        Arrivals(BTreeMap<u32, u64>),
        u32,
        |map, key| map.insert(key, CLOCK.fetch_add(1, Ordering::Relaxed)).is_none(),
        map.keys().copied()
    );

    assert_breaks(&broken::<Arrivals>(small), Law::Determinism, 1);
}

#[test]
fn deltas_that_json_cannot_carry_are_found() {
    let unwritable =
        broken::<BTreeSet<BTreeMap<(u32, u32), u32>>>(|rng| BTreeMap::from([((1, 2), small(rng))]));
    assert_breaks(&unwritable, Law::Json, 1);
    assert!(
        unwritable.to_string().contains("delta 1 can't be written: key must be a string"),
        "{unwritable}"
    );

    assert_breaks(&broken::<BTreeSet<Option<()>>>(|_| Some(())), Law::Json, 1);

    mergeable!(
        Floats(BTreeSet<u64>),
        f64,
        |set, float| set.insert(float.to_bits()),
        set.iter().copied().map(f64::from_bits)
    );
    assert_breaks(&broken::<Floats>(|_| f64::INFINITY), Law::Json, 1);
}

#[test]
fn a_sum_of_deltas_is_found() {
    mergeable!(
        Sum(u32),
        u32,
        |sum, amount| {
            *sum += amount;
            amount > 0
        },
        [*sum].into_iter()
    );

    assert_eq!(
        broken::<Sum>(|_| 2).to_string(),
        "broken law: merging a delta again changes nothing\n  delta 1: 2\nthe state: Sum(2)\nwith each delta merged twice: Sum(4)"
    );
}

#[test]
fn a_removal_without_a_tombstone_is_found() {
    mergeable!(
        Forgetful(BTreeSet<u32>),
        (bool, u32),
        |set, (is_insertion, element)| if is_insertion { set.insert(element) } else { set.remove(&element) },
        set.iter().map(|&element| (true, element))
    );

    assert_breaks(&broken::<Forgetful>(|rng| (rng.random(), small(rng))), Law::Commutativity, 2);
}

#[test]
fn a_register_that_ignores_ties_of_clocks_is_found() {
    mergeable!(
        Tied((u128, u32)),
        (u128, u32),
        |present, write| {
            let is_later = write.0 > present.0;
            *present = if is_later { write } else { *present };
            is_later
        },
        [*present].into_iter()
    );

    let write = |mut tied: Edit<'_, Tied>, rng: &mut ChaCha8Rng| {
        _ = tied.apply((tied.unix_time().as_millis(), small(rng)));
    };
    assert_breaks(&check_laws(write).unwrap_err(), Law::Commutativity, 2);
}

#[test]
fn numbers_that_a_restarted_node_uses_again_are_found() {
    mergeable!(
        Logs(BTreeMap<(NodeId, usize), u32>),
        ((NodeId, usize), u32),
        |logs, (place, value)| logs.insert(place, value) != Some(value),
        logs.clone().into_iter()
    );

    let append = |mut logs: Edit<'_, Logs>, rng: &mut ChaCha8Rng| {
        let node = logs.replica().node().clone();
        let own = logs.get().unwrap().0.keys().filter(|(author, _)| *author == node);
        let next = own.map(|(_, number)| number + 1).max().unwrap_or(0);
        logs.apply(((node, next), small(rng)));
    };
    assert_breaks(&check_laws(append).unwrap_err(), Law::Commutativity, 2);
}

#[test]
fn a_wrong_result_of_merge_is_found() {
    mergeable!(
        Always(BTreeSet<u32>),
        u32,
        |set, element| set.insert(element) || !set.is_empty(),
        set.iter().copied()
    );
    mergeable!(
        OnlyFirst(BTreeSet<u32>),
        u32,
        |set, element| set.insert(element) && set.len() == 1,
        set.iter().copied()
    );

    assert_breaks(&broken::<Always>(small), Law::Change, 1);
    assert_breaks(&broken::<OnlyFirst>(small), Law::Change, 2);
}

#[test]
fn deltas_that_leave_out_tombstones_are_found() {
    mergeable!(
        TwoPhases(BTreeSet<(bool, u32)>),
        (bool, u32),
        |set, delta| set.insert(delta),
        set.iter().copied().filter(|(is_insertion, _)| *is_insertion)
    );

    assert_breaks(&broken::<TwoPhases>(|rng| (rng.random(), small(rng))), Law::Rebuilding, 1);
}

#[test]
#[should_panic = "has never applied a delta"]
fn a_check_without_changes_is_refused() {
    check_laws(|_: Edit<'_, BTreeSet<u32>>, _| {}).unwrap();
}
