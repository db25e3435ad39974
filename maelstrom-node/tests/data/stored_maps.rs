//! Tests that typed maps in the storage behave like a `BTreeMap`, and write only what changes.

use std::{
    cell::Cell,
    cmp::Ordering,
    collections::BTreeMap,
    ops::{Bound, RangeBounds},
    panic::{AssertUnwindSafe, catch_unwind},
};

use maelstrom::{
    Context, Part, Result,
    storage::{Batch, Map, Snapshot},
    testing::{TestNode, json},
};
use proptest::{collection::vec, prelude::*, sample::select};
use serde::{Deserialize, Deserializer, Serialize};

use super::{Idle, Key, key, start};

/// The part and the name of maps. Some names begin with others.
const MAPS: [Address; 4] = [("", "a"), ("", "a\"/"), ("inner", "a"), ("inner", "")];

type Address = (&'static str, &'static str);

#[derive(Clone, Debug)]
enum Step {
    Put(Key, u8),
    Remove(Key),
    Get(Key),
    /// The bounds, and for each step whether it is from the back.
    Range((Bound<Key>, Bound<Key>), Vec<bool>),
    /// Uses the map's name as a key of the plain map.
    PutPlain,
    Restart,
}

/// A node, what its maps should have, and a disk that gets its writes as text.
struct Rig {
    node: TestNode<Idle>,
    models: BTreeMap<Address, BTreeMap<Key, u8>>,
    disk: Snapshot,
}

fn step() -> impl Strategy<Value = Step> {
    let bound = || {
        prop_oneof![key().prop_map(Bound::Included), key().prop_map(Bound::Excluded), Just(Bound::Unbounded)]
    };

    prop_oneof![
        8 => (key(), 0..3_u8).prop_map(|(key, value)| Step::Put(key, value)),
        4 => key().prop_map(Step::Remove),
        2 => key().prop_map(Step::Get),
        4 => ((bound(), bound()), vec(any::<bool>(), 12)).prop_map(|(keys, ends)| Step::Range(keys, ends)),
        1 => Just(Step::PutPlain),
        1 => Just(Step::Restart),
    ]
}

impl Rig {
    fn take(&mut self, (part, name): Address, step: Step) -> Result<()> {
        let storage = self.node.storage().part(part);
        let map = storage.map::<Key, u8>(name);
        let model = self.models.entry((part, name)).or_default();
        let mut is_change = false;

        match step {
            Step::Put(key, value) => {
                map.put(&key, &value)?;
                is_change = model.insert(key, value) != Some(value);
            }
            Step::Remove(key) => {
                is_change = model.remove(&key).is_some();
                assert_eq!(map.remove(&key)?, is_change);
            }
            Step::Get(key) => {
                assert_eq!(map.get(&key)?.as_ref(), model.get(&key));
                assert_eq!(map.contains(&key)?, model.contains_key(&key));
                assert_eq!((map.len()?, map.is_empty()?), (model.len(), model.is_empty()));
            }
            Step::Range(keys, ends) => assert_same_range(&map, model, keys, &ends)?,
            Step::PutPlain => {
                is_change = !storage.contains(name);
                storage.put(name, "plain")?;
            }
            Step::Restart => self.node.restart(),
        }

        let writes: Batch = self.node.writes().to_string().parse()?;
        assert_eq!(writes.records().len(), usize::from(is_change), "{writes}");
        self.disk.apply(&writes);
        Ok(())
    }

    fn assert_all_is_stored(&self) -> Result<()> {
        let mut compacted = Snapshot::default();
        compacted.apply(&self.disk.to_batch());

        for (&(part, name), model) in &self.models {
            let storage = self.node.storage().part(part);
            let entries: Vec<_> = storage.map::<Key, u8>(name).range(..).collect::<Result<_>>()?;

            assert_eq!(entries, Vec::from_iter(model.clone()));
            assert_eq!(&compacted.part(part).map::<Key, u8>(name)?, model);
            assert!(storage.keys().iter().all(|key| MAPS.contains(&(part, key))), "{:?}", storage.keys());
        }
        Ok(())
    }
}

fn assert_same_range(
    map: &Map<'_, Key, u8>,
    model: &BTreeMap<Key, u8>,
    keys: (Bound<Key>, Bound<Key>),
    ends: &[bool],
) -> Result<()> {
    let mut range = map.range(keys.clone());
    let mut expected = model.clone().into_iter().filter(|(key, _)| keys.contains(key));

    for &is_from_back in ends {
        if is_from_back {
            assert_eq!(range.next_back().transpose()?, expected.next_back());
        } else {
            assert_eq!(range.next().transpose()?, expected.next());
        }
    }
    Ok(())
}

proptest! {
    #[test]
    fn a_map_is_a_btree_map_that_survives_restarts(steps in vec((select(&MAPS[..]), step()), 0..150)) {
        let mut rig = Rig { node: start(), models: BTreeMap::new(), disk: Snapshot::default() };

        for (address, step) in steps {
            rig.take(address, step)?;
        }
        rig.assert_all_is_stored()?;
    }
}

#[test]
fn an_entry_is_one_ordinary_record() -> Result<()> {
    let mut node = start::<Idle>();
    node.storage().map::<(u8, u8), char>("cells").put(&(4, 0), &'K')?;

    assert_eq!(node.writes().to_string(), r#"[["put","$map/\"cells\"/[4,0]","K"]]"#);
    Ok(())
}

#[test]
fn a_write_past_the_map_is_seen_by_it() -> Result<()> {
    let node = start::<Idle>();
    let map = node.storage().map::<u8, u8>("a");
    map.put(&1, &1)?;

    node.storage().put("$map/\"a\"/2", &2)?;
    assert_eq!(map.get(&2)?, Some(2));

    node.storage().remove("$map/\"a\"/1");
    assert_eq!(map.get(&1)?, None);
    Ok(())
}

#[test]
fn a_map_may_change_while_it_is_iterated() -> Result<()> {
    let node = start::<Idle>();
    let map = node.storage().map::<String, u8>("names");
    for name in ["a", "b", "c"] {
        map.put(name, &0)?;
    }

    let mut seen = String::new();
    for entry in map.range(..) {
        let (name, _) = entry?;
        map.remove(&name)?;
        map.remove("b")?;
        seen += &name;
    }

    assert_eq!((&*seen, map.len()?), ("ac", 0));
    Ok(())
}

#[derive(Default)]
struct Tally;

#[maelstrom::node]
impl Tally {
    #[rpc(reply(count))]
    fn count(&self, ctx: &Context<Self>, cell: (u8, u8)) -> Result<u64> {
        let counts = ctx.storage().map::<(u8, u8), u64>("counts");
        let count = counts.get(&cell)?.unwrap_or_default() + 1;

        counts.put(&cell, &count)?;
        Ok(count)
    }
}

#[derive(Default)]
struct Owner {
    tally: Part<Tally>,
}

#[maelstrom::node(parts(tally: Tally))]
impl Owner {}

#[test]
fn a_part_has_its_own_maps() -> Result<()> {
    let mut node = start::<Owner>();
    let count = json!({"type": "count", "cell": [1, 2]});

    node.request(&count)?;
    node.restart();

    assert_eq!(node.request(&count)?["count"], 2);
    assert_eq!(node.storage().part("tally").map::<(u8, u8), u64>("counts").get(&(1, 2))?, Some(2));
    assert!(node.storage().map::<(u8, u8), u64>("counts").is_empty()?);
    Ok(())
}

thread_local! {
    static DECODED: Cell<usize> = const { Cell::new(0) };
}

/// A key that counts how often it is read, and whose comparison panics at 0.
#[derive(Clone, PartialEq, Eq, Serialize)]
struct Touchy(u32);

impl<'de> Deserialize<'de> for Touchy {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        DECODED.set(DECODED.get() + 1);
        u32::deserialize(deserializer).map(Self)
    }
}

impl Ord for Touchy {
    fn cmp(&self, other: &Self) -> Ordering {
        assert_ne!(self.0.min(other.0), 0, "as asked");
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for Touchy {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[test]
fn each_key_is_read_once_in_a_life() -> Result<()> {
    let mut node = start::<Idle>();

    for life in 1..=2 {
        for key in (1..=100).map(Touchy) {
            let storage = node.storage().part("inner");
            storage.map::<Touchy, u8>("a").put(&key, &life)?;
            storage.map::<u8, u8>("b").put(&life, &life)?;
            storage.put("plain", &key)?;
        }
        assert_eq!(DECODED.take(), 100);
        node.restart();
    }
    Ok(())
}

#[test]
fn a_map_outlives_a_panic_of_its_key() -> Result<()> {
    let node = start::<Idle>();
    let map = node.storage().map::<Touchy, u8>("a");
    map.put(&Touchy(1), &1)?;

    assert!(catch_unwind(AssertUnwindSafe(|| map.put(&Touchy(0), &0))).is_err());
    assert_eq!((map.get(&Touchy(1))?, map.len()?), (Some(1), 1));
    Ok(())
}
