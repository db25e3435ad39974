//! Tests of maps whose keys can't be JSON object keys: `Pairs` encodes them, and without it every error suggests it.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use maelstrom::{
    Context, Error, Gossip, Pairs, Result,
    gossip::check_laws,
    testing::{TestNode, json},
};
use proptest::{collection::btree_map, prelude::*};
use serde::{Deserialize, Serialize, Serializer, ser::SerializeMap};

use super::{Idle, Key, key, start};

type Plain = BTreeMap<Key, u8>;
type Cells = BTreeMap<(u8, u8), u8>;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Nested {
    #[serde(with = "maelstrom::pairs")]
    hashed: HashMap<Key, Option<Pairs<Plain>>>,
}

/// Serde reads it from a copy.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Tagged {
    Board { cells: Pairs<Cells> },
}

#[derive(Default)]
struct Mirror {
    kept: Pairs<Plain>,
}

#[maelstrom::node]
impl Mirror {
    #[rpc(reply(map))]
    fn wrapped(&mut self, map: Pairs<Plain>) -> &Pairs<Plain> {
        self.kept = map;
        &self.kept
    }

    #[rpc]
    fn flat(&self, #[field(with = maelstrom::pairs)] map: Plain) -> Pairs<Plain> {
        map.into()
    }

    #[rpc(reply(map))]
    fn borrowed(&self, #[field(with = maelstrom::pairs)] map: &Plain) -> Pairs<Plain> {
        map.clone().into()
    }

    #[rpc]
    fn nested(&self, value: Nested) -> Nested {
        value
    }

    #[rpc(reply(map))]
    fn lent(&self) -> Pairs<&Plain> {
        Pairs::new(&self.kept)
    }
}

proptest! {
    #[test]
    fn parameters_and_replies_arrive_equal(map in btree_map(key(), any::<u8>(), 0..6)) {
        let hashed = map.keys().map(|key| (key.clone(), Some(map.clone().into()))).collect();
        let nested = Nested { hashed };
        let mut node = start::<Mirror>();

        node.run(async |mirror| {
            assert_eq!(*mirror.wrapped(map.clone().into()).await?, map);
            assert_eq!(*mirror.flat(map.clone()).await?, map);
            assert_eq!(*mirror.borrowed(&map).await?, map);
            assert_eq!(mirror.nested(nested.clone()).await?, nested);
            Ok::<_, Error>(())
        })?;
    }

    #[test]
    fn a_stored_map_is_the_list_of_its_pairs(map in btree_map(key(), any::<u8>(), 0..6)) {
        let mut node = start::<Idle>();
        node.storage().put("map", &Pairs::new(&map))?;
        node.restart();

        prop_assert_eq!(node.storage().get::<Vec<(Key, u8)>>("map")?, Some(Vec::from_iter(map.clone())));
        prop_assert_eq!(node.storage().get::<Pairs<Plain>>("map")?, Some(map.into()));
    }
}

#[test]
fn a_reply_can_borrow_the_map() {
    let mut node = start::<Mirror>();
    node.state_mut().kept.insert(Key::List(vec![true]), 7);

    assert_eq!(node.request(json!({"type": "lent"})).unwrap()["map"], json!([[{"List": [true]}, 7]]));
}

#[test]
fn what_the_plain_map_has_written_is_read() {
    assert_eq!(*serde_json::from_str::<Pairs<Cells>>("{}").unwrap(), Cells::new());
    assert_eq!(*serde_json::from_str::<Pairs<BTreeMap<u8, u8>>>(r#"{"1":2}"#).unwrap(), [(1, 2)].into());
}

#[test]
fn pairs_are_read_within_a_tagged_enum() {
    let board = Tagged::Board { cells: cells().into() };

    assert_eq!(serde_json::from_value::<Tagged>(json!(board)).unwrap(), board);
}

#[test]
fn a_key_may_be_written_apart_from_its_value() {
    struct Apart;

    impl Serialize for Apart {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            let mut map = serializer.serialize_map(None)?;
            map.serialize_key(&(1, 2))?;
            map.serialize_value(&3)?;
            map.end()
        }
    }

    assert_eq!(json!(Pairs::new(Apart)), json!([[[1, 2], 3]]));
}

#[test]
fn what_json_would_change_is_still_refused() {
    let node = start::<Idle>();
    let refusal = |result: Result<()>| result.unwrap_err().text().to_owned();

    let not_a_number = Pairs::new(BTreeMap::from([((1, 2), f64::NAN)]));
    assert!(refusal(node.storage().put("map", &not_a_number)).contains("cannot carry the number NaN"));
    assert!(refusal(node.storage().put("map", &Pairs::new([cells()]))).contains("encodes only a map"));
}

// Without `Pairs`.

#[derive(Debug, Serialize, Deserialize)]
struct Occupied(Cells);

impl From<Occupied> for Error {
    fn from(_: Occupied) -> Self {
        Error::abort("occupied")
    }
}

#[derive(Default)]
struct Forgetful {
    boards: Gossip<BTreeSet<Cells>>,
}

#[maelstrom::node(gossip(boards))]
impl Forgetful {
    #[rpc]
    fn take(&self, _cells: Cells) {}

    #[rpc]
    fn take_encoded(&self, #[field(serialize_with = Serialize::serialize)] _cells: Cells) {}

    #[rpc]
    fn take_flat(&self, #[field(flatten)] _cells: Cells) {}

    #[message]
    fn note(&self, _cells: Cells) {}

    #[message(reliable)]
    fn note_reliably(&self, _cells: Cells) {}

    #[rpc(reply(cells))]
    fn named(&self) -> Vec<Cells> {
        vec![cells()]
    }

    #[rpc]
    fn flat(&self) -> Cells {
        cells()
    }

    #[rpc(typed_error)]
    fn fail(&self) -> Result<(), Occupied> {
        Err(Occupied(cells()))
    }

    #[rpc]
    fn share(&mut self) {
        self.boards.insert(cells());
    }
}

#[derive(Default)]
struct ServiceUser;

#[maelstrom::node]
impl ServiceUser {
    #[rpc]
    async fn write_value(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("key", cells()).await
    }

    #[rpc]
    async fn read_key(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().read(cells()).await
    }
}

fn cells() -> Cells {
    [((1, 2), 3)].into()
}

fn forgetful() -> TestNode<Forgetful> {
    start().allow_failures()
}

#[track_caller]
fn assert_names_pairs(error: impl ToString) {
    let text = error.to_string();
    let remedy = "key must be a string, not a `(u8, u8)`: wrap the map in `maelstrom::Pairs`";

    assert!(text.contains(remedy), "{text}");
}

#[test]
fn the_error_of_a_call_names_pairs() {
    forgetful().run(async |node| {
        assert_names_pairs(node.take(cells()).await.unwrap_err());
        assert_names_pairs(node.take_encoded(cells()).await.unwrap_err());
        assert_names_pairs(node.take_flat(cells()).await.unwrap_err());
    });
}

#[test]
fn the_failure_of_a_message_names_pairs() {
    let mut node = forgetful();

    node.context("n1").peer("n2").note(cells());
    assert_names_pairs(node.logs().concat());

    assert_names_pairs(node.context("n1").peer("n2").note_reliably(cells()).unwrap_err());
}

#[test]
fn the_error_in_place_of_a_reply_names_pairs() {
    for kind in ["named", "flat", "fail"] {
        assert_names_pairs(forgetful().request(json!({"type": kind})).unwrap_err());
    }
}

#[test]
fn the_error_of_the_storage_names_pairs() {
    let node = start::<Idle>();
    let storage = node.storage();

    assert_names_pairs(storage.put("cells", &cells()).unwrap_err());
    assert_names_pairs(storage.append(&cells()).unwrap_err());
    assert_names_pairs(storage.map::<u8, Cells>("boards").put(&1, &cells()).unwrap_err());
    assert_names_pairs(storage.map::<Cells, u8>("scores").put(&cells(), &1).unwrap_err());
}

#[test]
fn the_error_of_a_service_names_pairs() {
    for kind in ["write_value", "read_key"] {
        let mut node = start::<ServiceUser>().allow_failures();
        assert_names_pairs(node.request(json!({"type": kind})).unwrap_err());
    }
}

#[test]
fn the_errors_of_gossip_name_pairs() {
    let mut node = forgetful();
    let _ = node.request(json!({"type": "share"}));
    assert_names_pairs(node.failures().remove(0));

    assert_names_pairs(check_laws::<BTreeSet<Cells>>(|mut set, _| set.extend([cells()])).unwrap_err());
    check_laws::<BTreeSet<Pairs<Cells>>>(|mut set, _| set.extend([cells().into()])).unwrap();
}
