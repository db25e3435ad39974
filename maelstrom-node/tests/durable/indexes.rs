//! Secondary indexes, compared with a scan of the map.

#![allow(clippy::ptr_arg, clippy::trivially_copy_pass_by_ref, reason = "an index takes `&K` and `&V`")]

use std::{
    cell::{Cell, RefCell},
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    fmt::Debug,
    mem,
    num::NonZeroUsize,
    time::Duration,
};

use maelstrom::{
    DurableMap, Error, Part, Result,
    driver_api::{AnyEngine, UnstartedNode},
    engine::EngineOptions,
    index::Indexed,
    storage::Snapshot,
    storage::Storage,
    testing::{TestNode, json},
};
use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

use crate::support::Machine;

type Map = DurableMap<u8, String>;

thread_local! {
    static CALLS: Cell<u64> = const { Cell::new(0) };
}

fn text(_: &u8, text: &String) -> [String; 1] {
    CALLS.set(CALLS.get() + 1);
    assert_ne!(text, "poison");
    [text.clone()]
}

fn letters(_: &u8, text: &String) -> Vec<u8> {
    text.bytes().collect()
}

/// An index function with the same signature as `letters`.
fn residue(key: &u8, _: &String) -> Vec<u8> {
    vec![key % 3]
}

fn unlisted(key: &u8, text: &String) -> Option<(usize, u8)> {
    text.find('a').map(|position| (position, *key))
}

struct Dice(ChaCha8Rng);

impl Dice {
    fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    fn below(&mut self, end: u8) -> u8 {
        self.0.random_range(0..end)
    }

    fn text(&mut self) -> String {
        (0..self.below(4)).map(|_| char::from(b'a' + self.below(3))).collect()
    }
}

fn compare<T: Ord + Clone + Debug + 'static, R: IntoIterator<Item = T>>(
    map: &Map,
    terms: impl Fn(&u8, &String) -> R + Copy + 'static,
    probe: T,
) {
    let scan: BTreeSet<_> =
        map.iter().flat_map(|(key, value)| terms(key, value).into_iter().map(|term| (term, *key))).collect();
    let all = || scan.iter().map(|(term, key)| (term, key));
    let with = |term| all().filter(move |(other, _)| *other == term).map(|(_, key)| key);
    let counts: BTreeMap<_, _> = all().map(|(term, _)| (term, with(term).count())).collect();
    let index = map.by(terms);

    assert!(index.range::<T, _>(..).eq(all()), "stale: {index:?} of {map:?}");
    assert!(index.range(..=&probe).rev().eq(all().rev().filter(|(term, _)| **term <= probe)), "stale range");
    assert!(index.get(&probe).eq(with(&probe)) && index.first(&probe) == with(&probe).next(), "stale keys");
    assert_eq!(index.is_unique(), counts.len() == scan.len(), "stale uniqueness");
    assert!(index.counts().eq(counts), "stale counts");
}

fn compare_one(map: &Map, dice: &mut Dice) {
    match dice.below(4) {
        0 => compare(map, text, dice.text()),
        1 => compare(map, letters, b'a' + dice.below(4)),
        2 => compare(map, residue, dice.below(4)),
        _ => compare(map, unlisted, (1, dice.below(12))),
    }
}

/// Terms that are equal can differ in their case.
#[derive(Clone, Debug)]
struct Caseless(String);

impl Ord for Caseless {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.to_lowercase().cmp(&other.0.to_lowercase())
    }
}

impl PartialOrd for Caseless {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Caseless {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Caseless {}

fn caseless_letters(_: &u8, text: &String) -> Vec<Caseless> {
    text.chars().map(|letter| Caseless(letter.into())).collect()
}

#[test]
fn the_spelling_of_a_term_does_not_depend_on_earlier_writes() {
    let spellings =
        |map: &Map| map.by(caseless_letters).counts().map(|(term, _)| term.0.clone()).collect::<Vec<_>>();
    let dice = &mut Dice::new(0);
    let mut map = Map::default();

    for _ in 0..2_000 {
        let text = (0..dice.below(4)).map(|_| char::from(b"aAbB"[usize::from(dice.below(4))])).collect();
        if dice.below(3) == 0 {
            map.remove(&dice.below(5));
        } else {
            map.insert(dice.below(5), text);
        }

        let rebuilt: Map = map.iter().map(|(key, text)| (*key, text.clone())).collect();
        assert_eq!(spellings(&map), spellings(&rebuilt), "{map:?}");
    }
}

#[derive(Clone, Debug, Default)]
struct Catalog {
    map: Map,
    other: Map,
    /// NaN fails the save after the maps have been saved.
    last: maelstrom::Durable<f64>,
}

#[maelstrom::node(atomic, durable(map(index(text, letters, residue)), other, last))]
impl Catalog {
    #[rpc]
    fn play(&mut self, seed: u64, end: u8) -> Result<()> {
        let dice = &mut Dice::new(seed);
        for _ in 0..=dice.below(5) {
            self.change(dice);
            if dice.below(2) == 0 {
                compare_one(&self.map, dice);
            }
        }
        match end {
            0 => return Err(Error::abort("on purpose")),
            1 => *self.last = f64::NAN,
            2 => self.put(1, "poison".into()),
            _ => {}
        }
        Ok(())
    }

    #[rpc]
    fn put(&mut self, key: u8, value: String) {
        self.map.insert(key, value);
    }

    fn change(&mut self, dice: &mut Dice) {
        let (map, key, new) = (&mut self.map, dice.below(12), dice.text());
        let set = |value: &mut String| value.clone_from(&new);

        match dice.below(36) {
            0 => _ = map.get_mut(&key).map(set),
            1 => set(map.entry(key).or_default()),
            2 => _ = map.remove(&key),
            3 => _ = map.pop_first(),
            4 => _ = map.pop_last(),
            5 => _ = map.first_entry().map(|entry| set(entry.into_mut())),
            6 => map.remove_where(|_, value| *value == new),
            7 => map.retain(|_, value| value.pop().is_some()),
            8 => self.other.append(&mut map.split_off(&key)),
            9 => map.values_mut().rev().step_by(2).for_each(set),
            10 => map.range_mut(key..).for_each(|(_, value)| set(value)),
            11 => map.into_iter().take(2).for_each(|(_, value)| set(value)),
            12 => map.clear(),
            13 => *map = (0..key).map(|key| (key, dice.text())).collect(),
            14 => mem::swap(map, &mut self.other),
            15 => self.other = mem::take(map),
            16 => map.clone_from(&self.other),
            17 => *map = serde_json::from_value(json!(self.other)).unwrap(),
            18 => map.extend((key..12).map(|key| (key, dice.text()))),
            19 => *self = self.clone(),
            20 => {
                if let Entry::Occupied(entry) = map.entry(key) {
                    entry.remove();
                }
            }
            21 => {
                let mut clone = map.clone();
                compare_one(&clone, dice);
                clone.insert(key, new);
                compare_one(&clone, dice);
            }
            _ => _ = map.insert(key, new),
        }
    }
}

#[test]
fn a_map_outside_a_node_agrees_with_a_scan() {
    for run in 0..50 {
        let mut plain = Catalog::default();
        (0..100).for_each(|step| plain.play(100 * run + step, 9).unwrap());
    }
}

#[test]
fn a_field_agrees_with_a_scan_after_undos_and_restarts() {
    let dice = &mut Dice::new(1);
    let mut machine = Machine::started::<Catalog>(&Snapshot::default());

    for seed in 0..5000 {
        let (end, before) = (dice.below(8), BTreeMap::clone(&machine.node::<Catalog>().map));
        machine.receive(json!({"type": "play", "seed": seed, "end": end}));
        let reply = machine.flush().remove(0);
        assert!(
            !reply.to_string().contains("stale") && (reply["type"] == "error") == (end < 3),
            "{seed}: {reply}"
        );

        if dice.below(20) == 0 {
            machine = Machine::new::<Catalog>(&machine.disk, NonZeroUsize::new(dice.below(4).into()));
            while machine.flush().is_empty() {
                assert!(machine.tick());
            }
        }
        let node = machine.node::<Catalog>();
        assert!(end >= 3 || *node.map == before);
        compare_one(&node.map, dice);
        compare_one(&node.other, dice);
    }
}

#[derive(Default)]
struct Plain {
    map: Map,
    other: Map,
    last: maelstrom::Durable<f64>,
}

#[maelstrom::node(atomic, durable(map, other, last))]
impl Plain {
    #[rpc]
    fn put(&mut self, key: u8, value: String) {
        self.map.insert(key, value);
    }
}

fn filled<N: maelstrom::Node<Config = ()>>(value: &str) -> Snapshot {
    let mut machine = Machine::started::<N>(&Snapshot::default());
    for key in 0..100 {
        machine.receive(json!({"type": "put", "key": key, "value": value}));
        machine.flush();
    }
    machine.disk
}

#[test]
fn it_is_not_stored_and_is_built_in_the_slices_of_a_start() {
    let disk = filled::<Plain>("a");
    assert_eq!(disk, filled::<Catalog>("a"));

    CALLS.set(0);
    let mut machine = Machine::new::<Catalog>(&disk, NonZeroUsize::new(10));
    let mut calls = vec![CALLS.take()];
    while machine.flush().is_empty() {
        machine.tick();
        calls.push(CALLS.take());
    }
    assert!(calls.iter().all(|calls| *calls <= 20) && calls.iter().sum::<u64>() == 100, "{calls:?}");
    assert_eq!(machine.disk, disk);
    assert_eq!((machine.node::<Catalog>().map.by(text).get("a").len(), CALLS.take()), (100, 0));

    machine.receive(json!({"type": "put", "key": 1, "value": "b"}));
    assert_eq!(CALLS.take(), 1);

    // A panic costs one call, and undoing it another.
    machine.receive(json!({"type": "put", "key": 1, "value": "poison"}));
    assert_eq!(CALLS.take(), 2);
}

#[test]
fn a_panic_over_stored_data_fails_the_start() {
    let refusal = crate::support::refusal::<Catalog>(&filled::<Plain>("poison"));
    assert!(refusal.contains("the index `durable::indexes::text` of `map` panics at the key 0"), "{refusal}");
}

#[test]
fn a_look_up_changes_no_fingerprint() {
    let options = EngineOptions::new(0).stored(filled::<Plain>("a")).fingerprints(false);
    let mut engine = AnyEngine::new(UnstartedNode::new::<Catalog>(()), options);
    let init = json!({"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"]});
    engine.receive_str(Duration::ZERO, &json!({"src": "c1", "dest": "n1", "body": init}).to_string());

    let fingerprint = || engine.fingerprint(engine.state_hash().unwrap()).unwrap();
    let before = fingerprint();
    engine.node().unwrap().downcast_ref::<Catalog>().unwrap().map.by(unlisted);
    assert_eq!(fingerprint(), before);
}

#[derive(Default)]
struct Converted {
    map: Map,
}

#[maelstrom::node(not_atomic, version = 1, convert(1 = Self::convert), durable(map(index(text))))]
impl Converted {
    fn convert(storage: Storage<'_>) -> maelstrom::Result<()> {
        let map = storage.map::<u8, String>("map");
        storage.remove("last");

        map.range(..).try_for_each(|entry| {
            let (key, value) = entry?;
            map.put(&key, &value.replace("poison", "a"))
        })
    }

    #[loaded]
    fn change(&mut self) {
        assert_eq!(self.map.by(text).get("a").len(), self.map.len());
        self.map.values_mut().for_each(|value| value.push('b'));
        assert_eq!(self.map.by(text).first("a"), None);
    }

    #[rpc]
    fn put(&mut self, value: String) {
        self.map.insert(0, value);
    }
}

#[test]
fn it_follows_a_conversion() {
    let machine = Machine::started::<Converted>(&filled::<Plain>("poison"));
    assert_eq!(machine.node::<Converted>().map.by(text).get("ab").len(), 100);
}

type Change = fn(&mut Map);

/// What a `#[loaded]` does to a map, and how many entries it touches one by one.
const CHANGES: [(Change, u64); 5] = [
    (|_| {}, 0),
    (|map| _ = map.insert(7, "b".to_owned()), 1),
    (|map| map.retain(|key, _| key % 3 > 0), 0),
    (|map| map.values_mut().for_each(|value| value.push('b')), 100),
    (|map| *map = (0..77).map(|key| (key, "c".to_owned())).collect(), 0),
];

thread_local! {
    static CHANGE: Cell<Change> = const { Cell::new(CHANGES[0].0) };
}

macro_rules! changed_at_start {
    ($node:ident, $part:ident, $version:tt) => {
        #[derive(Default)]
        struct $part {
            map: Map,
        }

        #[maelstrom::node(not_atomic, version = $version, durable(map(index(text, residue))))]
        impl $part {
            #[loaded]
            fn change(&mut self) {
                CHANGE.get()(&mut self.map);
            }

            #[rpc]
            fn ping() {}
        }

        #[derive(Default)]
        struct $node {
            map: Map,
            part: Part<$part>,
        }

        #[maelstrom::node(not_atomic, version = $version, durable(map(index(residue, text))), parts(part: $part))]
        impl $node {
            #[loaded]
            fn change(&mut self) {
                CHANGE.get()(&mut self.map);
            }

            #[rpc]
            fn put(&mut self, key: u8, value: String) {
                self.map.insert(key, value.clone());
                self.part.borrow_mut().map.insert(key, value);
            }
        }
    };
}
changed_at_start!(Unconverted, UnconvertedPart, 0);
changed_at_start!(Upgraded, UpgradedPart, 1);

/// Starts a node in slices, and returns it with the most terms that one step has computed.
fn start_in_slices<N: maelstrom::Node<Config = ()>>(disk: &Snapshot, slice: usize) -> (Machine, u64) {
    CALLS.set(0);
    let mut machine = Machine::new::<N>(disk, NonZeroUsize::new(slice));
    let mut most = CALLS.take();

    while machine.flush().is_empty() {
        assert!(machine.tick());
        most = most.max(CALLS.take());
    }
    (machine, most)
}

#[test]
fn it_is_built_in_slices_whatever_a_start_converts_or_changes() {
    let disk = filled::<Unconverted>("a");

    for (number, (change, touched)) in CHANGES.into_iter().enumerate() {
        CHANGE.set(change);

        for slice in [1, 2, 7, 10] {
            // One step may load a slice, end one map's indexes and begin the next map's.
            let limit = 3 * slice as u64;

            // The indexes exist before `#[loaded]`, so they take up at once what it touches in both maps.
            let (machine, most) = start_in_slices::<Unconverted>(&disk, slice);
            assert!(most <= limit + 2 * touched, "change {number}, slices of {slice}: {most}");
            assert_eq!(machine.disk, Machine::started::<Unconverted>(&disk).disk);

            let (machine, most) = start_in_slices::<Upgraded>(&disk, slice);
            assert!(most <= limit + 2 * touched, "change {number}, slices of {slice}: {most}");

            let node = machine.node::<Upgraded>();
            for map in [&node.map, &node.part.borrow().map] {
                assert_eq!(
                    (map.by(text).counts().map(|(_, count)| count).sum(), CALLS.take()),
                    (map.len(), 0)
                );
                compare(map, text, "a".to_owned());
                compare(map, residue, 0);
                CALLS.set(0);
            }
            assert_eq!(machine.disk, Machine::started::<Upgraded>(&disk).disk);
        }
    }
}

#[test]
fn a_panic_in_a_later_slice_stores_nothing_of_the_conversion() {
    let disk = filled::<Unconverted>("a");
    CHANGE.set(|map| _ = map.insert(99, "poison".to_owned()));

    let (machine, _) = start_in_slices::<Upgraded>(&disk, 10);
    assert!(matches!(machine.engine.outcome(), Some(Err(_))));
    assert_eq!(machine.disk, disk);
}

#[test]
fn a_node_that_is_not_atomic_stores_no_entry_whose_function_panics() {
    let mut machine = Machine::started::<Converted>(&Snapshot::default());
    let before = machine.disk.clone();

    machine.receive(json!({"type": "put", "value": "poison"}));
    assert_eq!(machine.flush()[0]["code"], 13);
    assert!(machine.engine.outcome().is_some());
    assert_eq!(machine.disk, before);
}

#[derive(Default)]
struct Shared<const N: u8> {
    map: RefCell<Map>,
}

#[maelstrom::node(not_atomic, durable(map(index(Self::residue))))]
impl<const N: u8> Shared<N> {
    fn residue(key: &u8, _: &String) -> [u8; 1] {
        [key % N]
    }

    #[rpc(reply(count))]
    #[allow(clippy::unused_async, reason = "it makes the node shared")]
    async fn add(&self, key: u8) -> usize {
        self.map.borrow_mut().insert(key, String::new());
        self.map.borrow().by(Self::residue).get(&0).len()
    }
}

#[test]
fn a_generic_node_shares_it() {
    let mut node = TestNode::<Shared<2>>::new("n1", ["n1"]);
    assert_eq!([2, 3, 4].map(|key| node.run(async |node| node.add(key).await).unwrap()), [1, 1, 2]);
}

#[test]
fn the_map_keeps_its_type_properties() {
    fn covariant<'a>(map: DurableMap<&'static str, &'static str>) -> DurableMap<&'a str, &'a str> {
        map
    }
    fn unpin<K, V>(map: DurableMap<K, V>) -> impl Unpin {
        map
    }
    unpin(Map::new());

    let mut map = covariant(DurableMap::new());
    let dropped_first = String::new();
    map.insert(&dropped_first, &dropped_first);
    assert_eq!(size_of::<Map>(), 96);
}

fn impure(_: &u8, _: &String) -> [u64; 1] {
    [CALLS.get()]
}

#[derive(Default)]
struct Impure {
    map: Map,
}

#[maelstrom::node(atomic, durable(map(index(impure))))]
impl Impure {
    #[rpc]
    fn put(&mut self, key: u8) {
        CALLS.set(key.into());
        self.map.insert(key, String::new());
    }
}

#[test]
#[should_panic(
    expected = "`map`: the index `durable::indexes::impure` returns other terms than before at the key 1"
)]
fn a_test_notices_an_impure_function() {
    let mut node = TestNode::<Impure>::new("n1", ["n1"]);
    for key in [1, 2] {
        _ = node.run(async |node| node.put(key).await);
    }
}

mod own_method {
    #[allow(clippy::wildcard_imports)]
    use maelstrom::*;

    trait Scaled {
        fn by(&self, factor: usize) -> usize;
    }

    impl Scaled for DurableMap<u8, u8> {
        fn by(&self, factor: usize) -> usize {
            self.len() * factor
        }
    }

    #[test]
    fn a_method_of_the_same_name_keeps_its_meaning() {
        assert_eq!(DurableMap::from([(1, 1)]).by(7), 7);
    }
}
