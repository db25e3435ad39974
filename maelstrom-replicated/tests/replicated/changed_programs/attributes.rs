//! The compatible changes of a stored struct, within long lists, maps, tagged enums and flattened structs.
//!
//! A write is refused exactly if the old program changes an entry in which the new program has set its new field or variant.

use std::collections::BTreeMap;

use maelstrom::{
    DurableMap,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;

use super::Program;
use crate::{
    generated::cases,
    rig::{Rig, THREE},
};

/// The length of the lists in each entry.
const LENGTHS: [usize; 3] = [1, 6, 600];

/// The old field of a leaf, and whether the new one is set.
type Content = (u64, bool);

trait Leaf: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static {
    const IS_NEW: bool;

    fn content(&self) -> Content;

    /// Changes as much as this version knows.
    fn set(&mut self, content: Content);
}

macro_rules! leaf {
    ($name:ident, $is_new:literal, $a:meta, { $($field:tt)* }, |$leaf:ident, $is_set:ident| $get:expr, $set:expr) => {
        #[derive(Default, PartialEq, Serialize, Deserialize)]
        struct $name {
            #[$a]
            a: u64,
            $($field)*
        }

        #[allow(unused_variables, reason = "not each version has a new field")]
        impl Leaf for $name {
            const IS_NEW: bool = $is_new;

            fn content(&self) -> Content {
                let $leaf = self;
                (self.a, $get)
            }

            fn set(&mut self, (a, $is_set): Content) {
                let $leaf = self;
                $leaf.a = a;
                $set
            }
        }
    };
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
enum Status {
    #[default]
    Paid,
    #[serde(other)]
    Unknown,
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
enum NewStatus {
    #[default]
    Paid,
    Refunded,
}

leaf!(Old, false, serde(alias = "first"), { status: Status }, |leaf, is_set| false, {});
leaf!(Swapped, true, serde(rename = "first", alias = "a"), { status: Status }, |leaf, is_set| false, {});
leaf!(Defaulted, true, serde(rename = "a"), { status: Status, #[serde(default)] frozen: bool },
    |leaf, is_set| leaf.frozen, leaf.frozen = is_set);
leaf!(Optional, true, serde(rename = "a"), { status: Status, limit: Option<u64> },
    |leaf, is_set| leaf.limit.is_some(), leaf.limit = is_set.then_some(0));
leaf!(Skipped, true, serde(rename = "a"),
    { status: Status, #[serde(skip)] cache: (), #[serde(default, skip_serializing_if = "Vec::is_empty")] tags: Vec<u8> },
    |leaf, is_set| !leaf.tags.is_empty(), leaf.tags = vec![0; is_set.into()]);
leaf!(Refundable, true, serde(rename = "a"), { status: NewStatus },
    |leaf, is_set| leaf.status == NewStatus::Refunded, leaf.status = if is_set { NewStatus::Refunded } else { NewStatus::Paid });

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Event<L> {
    /// A variant whose fields have the same names as the fields that the leaf types add.
    Sale {
        a: u64,
        frozen: bool,
        limit: u64,
        tags: Vec<u8>,
    },
    Refund(L),
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Document<L> {
    #[serde(flatten)]
    flat: L,
    list: Vec<L>,
    map: BTreeMap<String, L>,
    events: Vec<Event<L>>,
}

impl<L: Leaf> Document<L> {
    fn new(length: usize) -> Self {
        let event = |index| match index {
            _ if index == length * 2 / 3 => Event::Refund(L::default()),
            _ => Event::Sale { a: 1, frozen: true, limit: 1, tags: vec![1] },
        };

        Self {
            flat: L::default(),
            list: (0..length).map(|_| L::default()).collect(),
            map: (0..length.min(60)).map(|key| (key.to_string(), L::default())).collect(),
            events: (0..length).map(event).collect(),
        }
    }

    /// Returns one leaf in each kind of place.
    fn leaves(&mut self) -> [&mut L; 4] {
        let refund = self
            .events
            .iter_mut()
            .find_map(|event| if let Event::Refund(leaf) = event { Some(leaf) } else { None });
        [
            &mut self.flat,
            self.list.last_mut().unwrap(),
            self.map.values_mut().last().unwrap(),
            refund.unwrap(),
        ]
    }
}

#[derive(Default)]
struct Archive<L> {
    documents: DurableMap<usize, Document<L>>,
}

#[maelstrom::node(atomic, durable(documents))]
impl<L: Leaf> Archive<L> {
    #[rpc(reply(is_new, is_set))]
    fn set(&mut self, key: usize, place: usize, content: Content) -> (bool, bool) {
        let document = self.documents.entry(key).or_insert_with(|| Document::new(LENGTHS[key]));
        let leaf = &mut *document.leaves()[place];

        leaf.set(content);
        (L::IS_NEW, leaf.content().1)
    }

    #[rpc(reply(fields))]
    fn list(&mut self) -> BTreeMap<usize, [Content; 4]> {
        let keys: Vec<usize> = self.documents.keys().copied().collect();
        let contents = |key| (key, self.documents.get_mut(&key).unwrap().leaves().map(|leaf| leaf.content()));

        keys.into_iter().map(contents).collect()
    }
}

#[test]
fn a_compatible_change_loses_nothing_and_is_refused_only_once_its_new_field_is_set() {
    let old = Program::of::<Archive<Old>>();
    let newer = [
        Program::of::<Archive<Swapped>>(),
        Program::of::<Archive<Defaulted>>(),
        Program::of::<Archive<Optional>>(),
        Program::of::<Archive<Skipped>>(),
        Program::of::<Archive<Refundable>>(),
    ];
    let mut refusals = 0;

    for seed in cases(40) {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let new = newer[usize::try_from(seed % 5).unwrap()];
        let names = if seed.is_multiple_of(4) { &THREE[..] } else { &THREE[..1] };
        let share_of_set = if seed.is_multiple_of(3) { 0.0 } else { 0.3 };
        println!("CASE={seed}: {} on {names:?}", new.name);

        let mut rig = Rig::with_seed::<Archive<Old>>(&[], seed);
        let mut model = BTreeMap::<usize, [Content; 4]>::new();
        let mut is_old = BTreeMap::new();

        for step in 0..8 {
            for name in
                if step == 0 { names } else { std::slice::from_ref(&names[rng.random_range(0..names.len())]) }
            {
                is_old.insert(name, rng.random::<bool>());
                let program = if is_old[name] { old } else { new };
                let start = if names.len() == 1 { program.start_bare } else { program.start_member };

                assert_eq!(start(&mut rig, name, names)["type"], "init_ok");
            }
            rig.run(3_000);

            for _ in 0..3 {
                let (key, place) = (rng.random_range(0..LENGTHS.len()), rng.random_range(0..4));
                let content: Content = (rng.random::<u32>().into(), rng.random_bool(share_of_set));
                let has_new_data = model.get(&key).is_some_and(|leaves| leaves.iter().any(|leaf| leaf.1));
                let reply =
                    rig.call("n0", json!({"type": "set", "key": key, "place": place, "content": content}));

                if reply["type"] == "set_ok" {
                    assert!(reply["is_new"] == true || !has_new_data, "the old program has changed {key}");
                    model.entry(key).or_default()[place] = (content.0, reply["is_set"] == true);
                } else {
                    assert!(has_new_data && is_old.values().any(|is_old| *is_old), "{reply}");
                    assert!(reply["text"].as_str().unwrap().contains("would erase `value"), "{reply}");
                    refusals += 1;
                }
            }
            rig.run(500);
            rig.failures.retain(|failure| !failure.contains("would erase `value"));

            let data = match names {
                [name] => rig.disks[name].clone(),
                _ => (if is_old[&"n0"] { old } else { new }.data_of_member)(&rig, "n0"),
            };
            assert_eq!(new.list(&data), Some(json!(model)));
        }
    }
    assert!(refusals > 0 || cases(40).count() < 40);
}
