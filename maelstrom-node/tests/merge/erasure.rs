//! Tests that a write fails if it would erase a field that its program does not know.

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
};

use maelstrom::{
    Gossip, Node,
    engine::{Engine, EngineOptions, Output},
    gossip::{AwMap, Edit, Merge, OrMap, Register},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::Snapshot,
    testing::{TestNode, Value, json},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use test_support::time::ms;

const NODES: [&str; 2] = ["n1", "n2"];

trait Content: Clone + PartialEq + Serialize + DeserializeOwned + 'static {}

impl<T: Clone + PartialEq + Serialize + DeserializeOwned + 'static> Content for T {}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Parcel {
    #[serde(alias = "mass")]
    weight: f32,
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<Label>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_heavy: bool,
    is_paid: bool,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Label {
    text: String,
}

type Parcels<T> = BTreeMap<u8, Register<T>>;

#[derive(Merge)]
struct Depot<T: Content> {
    plain: Parcels<T>,
    add_wins: AwMap<u8, Parcels<T>>,
    removable: OrMap<u8, Parcels<T>>,
}

impl<T: Content> Default for Depot<T> {
    fn default() -> Self {
        let (plain, add_wins, removable) = Default::default();
        Self { plain, add_wins, removable }
    }
}

struct Holder<T: Content> {
    depot: Gossip<Depot<T>>,
}

#[maelstrom::node(gossip(depot(durable)))]
impl<T: Content> Holder<T> {
    #[init]
    fn new() -> Self {
        Self { depot: Gossip::default() }
    }

    fn parcels(&mut self, place: usize) -> Edit<'_, Parcels<T>> {
        match place {
            0 => self.depot.edit().plain(),
            1 => self.depot.edit().add_wins().entry(0),
            _ => self.depot.edit().removable().entry(0),
        }
    }
}

/// Overwrites a parcel in each start.
#[derive(Default)]
struct Converter {
    depot: Gossip<Depot<Parcel>>,
}

#[maelstrom::node(version = 1, gossip(depot(durable)))]
impl Converter {
    #[loaded]
    fn reset(&mut self) {
        self.depot.edit().plain().entry(0).set(Parcel::default());
    }
}

/// The newer program accepts any field.
struct Pair {
    old: TestNode<Holder<Parcel>>,
    new: TestNode<Holder<Value>>,
}

impl Pair {
    fn new() -> Self {
        Self { old: TestNode::new("n1", NODES), new: TestNode::new("n2", NODES) }
    }

    fn write_new(&mut self, place: usize, key: u8, value: Value) {
        self.new.state_mut().parcels(place).entry(key).set(value);
        self.settle();
    }

    /// Returns the text of a refusal.
    fn write_old(&mut self, place: usize, keys: &[u8]) -> Option<String> {
        let writes = keys.iter().map(|key| (*key, Parcel::default()));
        let result =
            catch_unwind(AssertUnwindSafe(|| self.old.state_mut().parcels(place).set_all(writes, [])));

        self.settle();
        result.err().map(|panic| *panic.downcast().unwrap())
    }

    fn read_new(&mut self, place: usize) -> BTreeMap<u8, Value> {
        let parcels = self.new.state_mut().parcels(place);
        parcels.get().into_iter().flatten().map(|(key, register)| (*key, json!(register))).collect()
    }

    fn settle(&mut self) {
        for _ in 0..10 {
            self.old.advance(ms(100));
            self.new.advance(ms(100));

            for message in self.old.sent() {
                self.new.send("n1", message.body.payload);
            }
            for message in self.new.sent() {
                self.old.send("n2", message.body.payload);
            }
        }
    }
}

fn refusal(member: &str) -> String {
    format!(
        "a change of the gossiped field `depot` would erase `{member}`, which this program does not know: run the program that has \
         written it, or give the type that field or variant"
    )
}

/// Returns what a newer program may write, each with the field that a `Parcel` lacks.
fn values() -> [(Value, Option<&'static str>); 10] {
    [
        (json!({"weight": 1.5, "owner": "ann"}), Some("owner")),
        (json!({"label": {"text": "a", "colour": 0}}), Some("label.colour")),
        (json!({"is_lost": false}), Some("is_lost")),
        (json!({"tags": []}), Some("tags")),
        (json!({"weight": 1.5, "owner": null}), None),
        (json!({"label": {"text": "a", "colour": null}}), None),
        (json!({"mass": 2.5}), None),
        (json!({"weight": 0.123_456_789_012}), None),
        (json!({"is_heavy": false, "is_paid": true}), None),
        (json!(Parcel::default()), None),
    ]
}

#[test]
fn a_write_is_refused_exactly_if_it_would_erase_an_unknown_member() {
    for (value, member) in values() {
        for place in 0..3 {
            let mut pair = Pair::new();
            pair.write_new(place, 0, value.clone());

            assert_eq!(pair.write_old(place, &[0]), member.map(refusal), "{value} at {place}");
        }
    }
}

#[test]
fn no_member_is_lost_and_a_refused_call_changes_nothing() {
    for seed in 0..20 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let place = random.random_range(0..3);
        let mut pair = Pair::new();
        let mut model = BTreeMap::<u8, (Value, Option<&str>)>::new();

        for _ in 0..20 {
            let key = random.random_range(0..3);

            match random.random_range(0..8) {
                0 => pair.old.restart(),
                1 if place > 0 => {
                    pair.old.state_mut().depot.edit().add_wins().clear();
                    pair.old.state_mut().depot.edit().removable().clear();

                    pair.settle();
                    model.clear();
                }
                1..5 => {
                    let value = values().choose(&mut random).unwrap().clone();
                    pair.write_new(place, key, value.0.clone());
                    model.insert(key, value);
                }
                _ => {
                    let keys = [key, key + 1];
                    let member = keys.iter().find_map(|key| model.get(key)?.1);

                    assert_eq!(pair.write_old(place, &keys), member.map(refusal), "seed {seed}");
                    if member.is_none() {
                        model.extend(keys.map(|key| (key, (json!(Parcel::default()), None))));
                    }
                }
            }

            let expected = model.iter().map(|(key, (value, _))| (*key, value.clone())).collect();
            assert_eq!(pair.read_new(place), expected, "seed {seed}");
        }
    }
}

/// Starts a program on a disk, and returns the type of its reply.
fn start<N: Node<Config = ()>>(disk: &mut Snapshot) -> Value {
    let init = json!({"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"]});
    let mut engine = Engine::<N>::new((), EngineOptions::new(0).stored(disk.clone()));
    let mut output = Output::default();

    engine.receive_str(ms(0), &json!({"src": "c1", "dest": "n1", "body": init}).to_string());
    engine.take_output(&mut output);
    disk.apply(&output.writes);

    let (_, reply) = output.messages().next().unwrap();
    serde_json::from_str::<Value>(reply).unwrap()["body"]["type"].take()
}

#[test]
fn only_a_conversion_may_erase() {
    let mut pair = Pair::new();
    pair.write_new(0, 0, json!({"owner": "ann"}));

    let mut older = Snapshot::default();
    older.apply(&pair.new.writes());
    assert_eq!(start::<Converter>(&mut older), "init_ok");

    // The start is refused if such a delta was stored under the program's own version, where no migration runs.
    let mut current = Snapshot::default();
    start::<Converter>(&mut current);
    pair.write_new(0, 0, json!({"owner": "bob"}));
    current.apply(&pair.new.writes());
    assert_eq!(start::<Converter>(&mut current), "error");
}

/// Counts a message, and then overwrites a parcel.
#[derive(Default)]
struct Receiver {
    depot: Gossip<Depot<Parcel>>,
}

#[maelstrom::node(gossip(depot(durable)))]
impl Receiver {
    #[message(reliable)]
    fn reset(&mut self, ctx: &maelstrom::Context<Self>) -> maelstrom::Result<()> {
        ctx.storage().append("reset")?;
        self.depot.edit().plain().entry(0).set(Parcel::default());
        Ok(())
    }
}

#[test]
fn a_reliable_message_that_would_erase_is_neither_acknowledged_nor_half_stored() {
    let mut pair = Pair::new();
    pair.write_new(0, 0, json!({"owner": "ann"}));
    let mut stored = Snapshot::default();
    stored.apply(&pair.new.writes());

    let mut output = Output::default();
    let init = json!({"type": "init", "msg_id": 1, "node_id": "n2", "node_ids": NODES});
    let batch = json!({"type": "$reliable", "stream": 1, "first": 0, "messages": [{"type": "reset"}]});

    // Only the first delivery stops the node.
    for is_first_start in [true, false, false] {
        let mut engine = Engine::<Receiver>::new((), EngineOptions::new(0).stored(stored.clone()));

        for (src, body) in [("c1", &init), ("n1", &batch)] {
            engine.receive_str(ms(0), &json!({"src": src, "dest": "n2", "body": body}).to_string());
            engine.take_output(&mut output);
            stored.apply(&output.writes);
        }

        assert_eq!(engine.outcome().is_some(), is_first_start);
        assert!(output.messages().all(|(_, line)| !line.contains("$reliable_ack")));
        assert!(stored.log().is_empty());
    }
    assert_eq!(stored.part("$reliable/held").keys().collect::<Vec<_>>(), ["n1"]);
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct NewerParcel {
    weight: f32,
    #[serde(default)]
    is_lost: bool,
    limit: Option<u64>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
enum Status {
    #[serde(alias = "Settled")]
    Paid,
    #[serde(other)]
    Unknown,
}

/// Lets a newer node write a value, and returns the refusal of an older one that then overwrites it.
fn overwrite<Old: Content, New: Content>(place: usize, newer: New, older: Old) -> Option<String> {
    let mut new = TestNode::<Holder<New>>::new("n2", NODES);
    new.state_mut().parcels(place).entry(0).set(newer);

    let mut old = TestNode::<Holder<Old>>::new("n1", NODES);
    for _ in 0..10 {
        old.advance(ms(100));
        new.advance(ms(100));
        old.sent().into_iter().for_each(|message| new.send("n1", message.body.payload));
        new.sent().into_iter().for_each(|message| old.send("n2", message.body.payload));
    }
    old.restart();

    let result = catch_unwind(AssertUnwindSafe(|| old.state_mut().parcels(place).entry(0).set(older)));
    result.err().map(|panic| *panic.downcast().unwrap())
}

#[test]
fn a_new_field_may_be_dropped_only_while_it_has_its_default() {
    for place in 0..3 {
        let overwrite =
            |is_lost, limit| overwrite(place, NewerParcel { weight: 1.5, is_lost, limit }, Parcel::default());

        assert_eq!(overwrite(false, None), None);
        assert_eq!(overwrite(true, None), Some(refusal("is_lost")));
        assert_eq!(overwrite(false, Some(0)), Some(refusal("limit")));
    }
}

#[test]
fn a_variant_that_is_read_as_the_fallback_is_never_overwritten() {
    for place in 0..3 {
        for (variant, is_refused) in [("Refunded", true), ("Settled", false), ("Unknown", false)] {
            assert_eq!(overwrite(place, json!(variant), Status::Paid), is_refused.then(|| refusal("value")));
        }
    }
}

#[test]
fn a_start_names_the_gossiped_values_that_it_cannot_overwrite() {
    let mut pair = Pair::new();
    for (place, value) in
        [(0, json!({"owner": "ann"})), (1, json!({"owner": "bob"})), (2, json!({"owner": null}))]
    {
        pair.write_new(place, 0, value);
    }
    let mut stored = Snapshot::default();
    stored.apply(&pair.new.writes());

    let mut engine = Engine::<Holder<Parcel>>::new((), EngineOptions::new(0).stored(stored));
    let mut output = Output::default();
    let init = json!({"type": "init", "msg_id": 1, "node_id": "n2", "node_ids": NODES});
    engine.receive_str(ms(0), &json!({"src": "c1", "dest": "n2", "body": init}).to_string());
    engine.take_output(&mut output);

    let expected = "can't change 2 entries of `depot`, because its program does not know `owner`";
    assert!(output.logs.iter().any(|line| line.text.contains(expected)), "{:?}", output.logs);
}
