//! The storage of a node: reads, writes for the host, and restarts.

use std::{cell::RefCell, collections::BTreeMap};

use crate::support::{Host, INIT, INIT_OK};
use maelstrom::{
    Context, Error, Result,
    engine::EngineOptions,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng, seq::IndexedRandom},
    storage::{Batch, Snapshot, Storage},
    testing::{TestNode, Value, json},
};
use proptest::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::value::to_raw_value;

/// Uses its storage as requested.
struct Keeper {
    /// The data that `#[init]` has found.
    found: Option<u64>,
    log: Vec<String>,
}

#[maelstrom::node]
impl Keeper {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Keeper { found: ctx.storage().get("total")?, log: ctx.storage().entries(..)? })
    }

    #[rpc(reply(total))]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) -> Result<u64> {
        let total = ctx.storage().get::<u64>("total")?.unwrap_or_default() + delta;
        ctx.storage().put("total", &total)?;
        Ok(total)
    }

    #[rpc]
    fn note(&mut self, ctx: &Context<Self>, text: &str) -> Result<()> {
        ctx.storage().append(text).map(drop)
    }

    #[rpc]
    fn put_and_fail(&mut self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("total", &1)?;
        Err(Error::abort("as asked"))
    }

    #[rpc]
    fn put_and_panic(&mut self, ctx: &Context<Self>) {
        ctx.storage().put("total", &1).unwrap();
        ctx.peer("n2").told("that it is 1");
        panic!("as asked")
    }

    #[rpc]
    fn only_read(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().get::<u64>("total").map(drop)
    }

    #[message]
    fn told(&mut self, text: &str) {
        self.log.push(text.to_owned());
    }

    #[shutdown]
    fn end(&mut self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().append("the end").map(drop)
    }
}

fn keeper() -> TestNode<Keeper> {
    TestNode::new("n1", ["n1", "n2"])
}

/// Returns the node's writes since the last call.
fn written(node: &mut TestNode<Keeper>) -> String {
    node.writes().to_string()
}

// The map.

#[test]
fn a_stored_value_can_be_read() {
    let node = keeper();
    let storage = node.storage();
    assert_eq!(storage.get::<u64>("term").unwrap(), None);
    storage.put("term", &3).unwrap();
    assert_eq!(storage.get::<u64>("term").unwrap(), Some(3));
    storage.put("term", &4).unwrap();
    assert_eq!(storage.get::<u64>("term").unwrap(), Some(4));
}

#[test]
fn a_stored_null_is_not_an_absent_key() {
    let node = keeper();
    node.storage().put("vote", &None::<u64>).unwrap();
    assert_eq!(node.storage().get::<Option<u64>>("vote").unwrap(), Some(None));
    assert!(node.storage().contains("vote"));
}

#[test]
fn keys_are_any_strings_and_listed_in_order() {
    let node = keeper();
    let keys = ["", "\n", " ", "\"quoted\"", "a", "ключ", "🦀"];
    for (i, key) in keys.iter().rev().enumerate() {
        node.storage().put(key, &i).unwrap();
    }
    assert_eq!(node.storage().keys(), keys);
    for (i, key) in keys.iter().rev().enumerate() {
        assert_eq!(node.storage().get::<usize>(key).unwrap(), Some(i));
    }
}

#[test]
fn a_removed_key_does_not_exist() {
    let node = keeper();
    node.storage().put("term", &3).unwrap();
    assert!(node.storage().remove("term"));
    assert!(!node.storage().remove("term"));
    assert_eq!(node.storage().get::<u64>("term").unwrap(), None);
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Unit,
    Tuple(u8, String),
    Fields { map: BTreeMap<u64, Option<bool>>, wide: u128, small: f64 },
}

#[test]
fn values_of_all_kinds_can_be_read_back() {
    let node = keeper();
    let shapes = vec![
        Shape::Unit,
        Shape::Tuple(7, "line\nbreak \u{2028} \"quotes\" 🦀".to_owned()),
        Shape::Fields { map: [(1, None), (2, Some(true))].into(), wide: u128::MAX, small: 0.1 + 0.2 },
    ];
    node.storage().put("shapes", &shapes).unwrap();
    assert_eq!(node.storage().get::<Vec<Shape>>("shapes").unwrap().unwrap(), shapes);
}

#[test]
fn a_value_of_many_megabytes_can_be_read_back() {
    let mut node = keeper();
    let long = "long ".repeat(2 << 20);
    node.storage().put("long", &long).unwrap();
    node.restart();
    assert_eq!(node.storage().get::<String>("long").unwrap().unwrap(), long);
}

#[test]
fn a_raw_value_with_newlines_is_stored_on_one_line() {
    let mut node = keeper();
    let raw: Box<serde_json::value::RawValue> = serde_json::from_str("{\n\"a\":\r\n1}").unwrap();
    node.storage().put("raw", &raw).unwrap();
    let written = written(&mut node);
    assert!(!written.contains('\n'), "{written}");
    assert_eq!(node.storage().get::<serde_json::Value>("raw").unwrap().unwrap(), json!({"a": 1}));
}

#[test]
fn a_value_that_cannot_be_serialized_is_not_written() {
    let mut node = keeper();
    node.storage().put("pairs", &1).unwrap();
    written(&mut node);
    let pairs: BTreeMap<(u8, u8), u8> = [((1, 2), 3)].into();
    let error = node.storage().put("pairs", &pairs).unwrap_err();
    assert!(
        error.to_string().starts_with("crash (13): storing \"pairs\": JSON error: key must be a string"),
        "{error}"
    );
    let error = node.storage().append(&pairs).unwrap_err();
    assert!(
        error.to_string().starts_with("crash (13): storing a log entry: JSON error: key must be a string"),
        "{error}"
    );
    assert_eq!(written(&mut node), "[]");
    assert_eq!(node.storage().get::<u8>("pairs").unwrap(), Some(1));
    assert_eq!(node.storage().log_len(), 0);
}

#[test]
fn reading_as_another_type_is_an_error_that_names_the_key() {
    let node = keeper();
    node.storage().put("term", "three").unwrap();
    let error = node.storage().get::<u64>("term").unwrap_err();
    assert!(
        error.text().starts_with("reading \"term\" from the storage: JSON error: invalid type"),
        "{error}"
    );
    node.storage().append("three").unwrap();
    for error in [node.storage().entry::<u64>(0).map(drop), node.storage().entries::<u64>(..).map(drop)] {
        let error = error.unwrap_err();
        assert!(error.text().starts_with("reading entry 0 of the stored log: JSON error"), "{error}");
    }
}

/// Writes a value in each way. Returns whether that was accepted. If so, it has to be read back, and if not, nothing may be written.
fn is_stored(value: &impl Serialize) -> bool {
    let mut node = keeper();
    node.writes();

    let storage = node.storage();
    let results = [
        storage.put("key", value),
        storage.append(value).map(drop),
        storage.part("part").map::<u8, _>("map").put(&1, &value),
    ];
    if results.iter().all(Result::is_err) {
        assert!(node.writes().is_empty());
        return false;
    }

    let expected = Some(json!(value));
    assert_eq!(storage.get("key").unwrap(), expected);
    assert_eq!(storage.entry(0).unwrap(), expected);
    assert_eq!(storage.part("part").map::<u8, _>("map").get(&1).unwrap(), expected);
    true
}

#[test]
fn a_value_is_stored_exactly_if_it_can_be_read_back() {
    const TEXTS: [&str; 6] = ["[[{{", "]]}}", "\"[", "\\", "\\\"{", "é\n["];

    for seed in 0..60 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let levels = random.random_range(125..131);

        let value = (0..levels).fold(json!(1), |inner, _| {
            let text = *TEXTS.choose(&mut random).unwrap();
            if random.random() {
                Value::from(vec![text.into(), inner])
            } else {
                Value::from_iter([(text, inner)])
            }
        });
        assert_eq!(is_stored(&value), levels <= 127, "seed {seed}");
        assert_eq!(is_stored(&to_raw_value(&value).unwrap()), levels <= 127, "seed {seed}");
    }
    assert!(is_stored(&vec![[0]; 1_000]));
}

#[test]
fn values_that_would_be_read_as_others_are_refused() {
    // A client can send it, as long as the key is not the first.
    let wrapper: Value = serde_json::from_str(r#"{"a":1,"$serde_json::private::RawValue":2}"#).unwrap();
    let is_readable = serde_json::from_str::<Value>(&wrapper.to_string()).is_ok();

    assert_eq!(is_stored(&wrapper), is_readable);
    assert!(is_stored(&wrapper.to_string()));
    assert!(!is_stored(&Value::from_iter([("$serde_json::private::RawValue", 2)])));
    assert!(!is_stored(&[f64::NAN]));
    assert!(!is_stored(&f32::INFINITY));
    assert!(!is_stored(&Some(None::<u8>)));
}

thread_local! {
    static NODE: RefCell<Option<TestNode<Keeper>>> = const { RefCell::new(None) };
}

/// Uses the storage during serialization.
struct Meddler;

fn meddle() {
    NODE.with_borrow(|node| node.as_ref().unwrap().storage().append("meddled").unwrap());
}

impl Serialize for Meddler {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        meddle();
        serializer.serialize_unit()
    }
}

impl<'de> Deserialize<'de> for Meddler {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        meddle();
        <()>::deserialize(deserializer).map(|()| Meddler)
    }
}

#[test]
fn a_value_may_use_the_storage_during_serialization() {
    NODE.set(Some(keeper()));
    NODE.with_borrow(|node| {
        let storage = node.as_ref().unwrap().storage();
        storage.put("meddler", &Meddler).unwrap();
        storage.get::<Meddler>("meddler").unwrap().unwrap();
        assert_eq!(storage.append(&Meddler).unwrap(), 3);
        assert_eq!(storage.log_len(), 4);
    });
}

// The log.

#[test]
fn log_entries_have_indices_from_zero() {
    let node = keeper();
    for (index, text) in ["a", "b", "c"].into_iter().enumerate() {
        assert_eq!(node.storage().append(text).unwrap(), index as u64);
    }
    assert_eq!(node.storage().log_len(), 3);
    assert_eq!(node.storage().entry::<String>(1).unwrap().unwrap(), "b");
    assert_eq!(node.storage().entry::<String>(3).unwrap(), None);
    assert_eq!(node.storage().entry::<String>(u64::MAX).unwrap(), None);
}

#[test]
fn a_range_returns_the_existing_entries() {
    let node = keeper();
    for entry in 0..5 {
        node.storage().append(&entry).unwrap();
    }
    let storage = node.storage();
    assert_eq!(storage.entries::<u64>(..).unwrap(), [0, 1, 2, 3, 4]);
    assert_eq!(storage.entries::<u64>(3..).unwrap(), [3, 4]);
    assert_eq!(storage.entries::<u64>(1..3).unwrap(), [1, 2]);
    assert_eq!(storage.entries::<u64>(1..=3).unwrap(), [1, 2, 3]);
    assert_eq!(storage.entries::<u64>(4..100).unwrap(), [4]);
    assert_eq!(storage.entries::<u64>(..=u64::MAX).unwrap().len(), 5);
    assert!(storage.entries::<u64>(5..).unwrap().is_empty());
    assert!(storage.entries::<u64>(9..).unwrap().is_empty());
    #[allow(clippy::reversed_empty_ranges)]
    let reversed = storage.entries::<u64>(3..1).unwrap();
    assert!(reversed.is_empty());
}

#[test]
fn after_truncation_the_next_entry_follows_the_remaining_ones() {
    let node = keeper();
    for text in ["a", "b", "c"] {
        node.storage().append(text).unwrap();
    }
    node.storage().truncate(1);
    assert_eq!(node.storage().append("d").unwrap(), 1);
    assert_eq!(node.storage().entries::<String>(..).unwrap(), ["a", "d"]);
}

// Writes for the host.

#[test]
fn the_writes_of_a_handler_are_in_the_same_output_as_its_messages() {
    let mut host = Host::<Keeper>::ready();
    let sent = host.body(r#"{"type":"add","delta":5,"msg_id":2}"#);
    assert!(sent[0].contains(r#""type":"add_ok","total":5"#), "{sent:?}");
    assert_eq!(host.output.writes.to_string(), r#"[["put","total",5]]"#);
}

#[test]
fn the_writes_of_several_steps_are_one_batch_in_order() {
    let mut host = Host::<Keeper>::ready();
    for body in
        [r#"{"type":"add","delta":5}"#, r#"{"type":"note","text":"a"}"#, r#"{"type":"add","delta":2}"#]
    {
        let line = format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#);
        host.engine.receive(host.now, line.as_bytes());
    }
    host.take();
    assert_eq!(host.output.writes.to_string(), r#"[["put","total",5],["append","a"],["put","total",7]]"#);
    host.take();
    assert!(host.output.writes.is_empty());
}

#[test]
fn a_node_that_only_reads_writes_nothing() {
    let mut host = Host::<Keeper>::ready();
    host.body(r#"{"type":"only_read","msg_id":2}"#);
    assert!(host.output.writes.is_empty());
}

#[test]
fn operations_without_an_effect_write_nothing() {
    let mut node = keeper();
    node.storage().put("term", &3).unwrap();
    node.storage().append("a").unwrap();
    assert_eq!(written(&mut node), r#"[["put","term",3],["append","a"]]"#);
    node.storage().put("term", &3).unwrap();
    node.storage().remove("vote");
    node.storage().truncate(1);
    node.storage().truncate(7);
    assert_eq!(written(&mut node), "[]");
}

#[test]
fn writes_before_an_error_remain() {
    let mut node = keeper();
    node.request(json!({"type": "put_and_fail"})).unwrap_err();
    assert_eq!(written(&mut node), r#"[["put","total",1]]"#);
    assert_eq!(node.storage().get::<u64>("total").unwrap(), Some(1));
}

#[test]
fn writes_and_messages_before_a_panic_remain() {
    let mut node = keeper().allow_failures();
    node.request(json!({"type": "put_and_panic"})).unwrap_err();
    assert_eq!(node.failures().len(), 1);
    assert_eq!(node.sent()[0].body.payload["text"], "that it is 1");
    assert_eq!(written(&mut node), r#"[["put","total",1]]"#);
    node.restart();
    assert_eq!(node.state().found, Some(1));
}

#[test]
fn shutdown_may_store_data() {
    let mut node = keeper();
    node.shutdown().unwrap();
    node.restart();
    assert_eq!(node.state().log, ["the end"]);
}

// Restarts.

#[test]
fn init_finds_the_restored_data() {
    let mut snapshot = Snapshot::default();
    snapshot.apply(&r#"[["put","total",40],["append","a"],["append","b"]]"#.parse().unwrap());
    let mut host = Host::<Keeper>::with_options(EngineOptions::new(0).stored(snapshot));
    assert_eq!(host.line(INIT), [INIT_OK]);
    assert!(host.output.writes.is_empty(), "restored data must not be written again");
    assert_eq!(host.engine.state().unwrap().found, Some(40));
    assert_eq!(host.engine.state().unwrap().log, ["a", "b"]);
    assert!(host.body(r#"{"type":"add","delta":2,"msg_id":2}"#)[0].contains(r#""total":42"#));
}

#[test]
fn a_restarted_node_has_only_its_storage() {
    let mut node = keeper();
    node.request(json!({"type": "add", "delta": 5})).unwrap();
    node.request(json!({"type": "note", "text": "stored"})).unwrap();
    node.send("n2", json!({"type": "told", "text": "not stored"}));
    assert_eq!(node.state().log, ["not stored"]);
    node.restart();
    assert_eq!(node.state().found, Some(5));
    assert_eq!(node.state().log, ["stored"]);
    assert_eq!(node.context("n2").node_ids(), ["n1", "n2"]);
    assert_eq!(node.request(json!({"type": "add", "delta": 1})).unwrap()["total"], 6);
}

#[test]
fn a_restarted_node_generates_other_ids() {
    let mut node = keeper();
    let before = node.context("c1").ulid();
    node.restart();
    assert_ne!(node.context("c1").ulid(), before);
}

#[test]
fn after_a_restart_the_wall_clock_continues_and_the_time_is_zero() {
    let mut node = keeper();
    node.advance(std::time::Duration::from_secs(5));
    let unix_time = node.context("c1").unix_time();
    node.restart();
    assert_eq!(node.now(), std::time::Duration::ZERO);
    assert_eq!(node.context("c1").unix_time(), unix_time);
}

// Records as text.

#[test]
fn invalid_batches_are_errors() {
    for text in [
        "",
        "{}",
        "[[]]",
        r#"[["put","key"]]"#,
        r#"[["put",1,2]]"#,
        r#"[["truncate",-1]]"#,
        r#"[["truncate","1"]]"#,
        r#"[["drop","key"]]"#,
        r#"[["append",1]"#,
        r#"[["append",1]] "x""#,
    ] {
        assert!(text.parse::<Batch>().is_err(), "{text}");
    }
}

/// An operation on a storage.
#[derive(Clone, Debug)]
enum Operation {
    Put(String, serde_json::Value),
    Remove(String),
    Append(serde_json::Value),
    Truncate(u64),
    /// Ends the batch, and restarts the node with its host's data.
    Restart,
}

fn operation() -> impl Strategy<Value = Operation> {
    let value = prop_oneof![
        Just(serde_json::Value::Null),
        any::<i64>().prop_map(serde_json::Value::from),
        any::<String>().prop_map(serde_json::Value::from),
        prop::collection::btree_map(
            any::<String>(),
            any::<f64>().prop_filter("finite", |f| f.is_finite()),
            0..3
        )
        .prop_map(|map| json!(map)),
    ];
    prop_oneof![
        4 => ("[a-c]|.*", value.clone()).prop_map(|(key, value)| Operation::Put(key, value)),
        2 => "[a-c]".prop_map(Operation::Remove),
        4 => value.prop_map(Operation::Append),
        1 => (0..8_u64).prop_map(Operation::Truncate),
        1 => Just(Operation::Restart),
    ]
}

/// Applies an operation to a storage and to its model.
fn operate(
    storage: Storage<'_>,
    (map, log): (&mut BTreeMap<String, serde_json::Value>, &mut Vec<serde_json::Value>),
    operation: Operation,
) {
    match operation {
        Operation::Put(key, value) => {
            storage.put(&key, &value).unwrap();
            map.insert(key, value);
        }
        Operation::Remove(key) => assert_eq!(storage.remove(&key), map.remove(&key).is_some()),
        Operation::Append(value) => {
            assert_eq!(storage.append(&value).unwrap(), log.len() as u64);
            log.push(value);
        }
        Operation::Truncate(len) => {
            storage.truncate(len);
            log.truncate(usize::try_from(len).unwrap());
        }
        Operation::Restart => {}
    }
}

/// A node that does not use its storage.
#[derive(Default)]
struct Blank;

#[maelstrom::node]
impl Blank {
    #[rpc]
    fn ping(&self) {}
}

proptest! {
    #[test]
    fn a_storage_behaves_like_a_map_and_a_vector_over_restarts(
        operations in prop::collection::vec(operation(), 0..60),
    ) {
        let (mut map, mut log) = (BTreeMap::new(), Vec::new());
        let mut host = Host::<Blank>::ready();
        let mut durable = Snapshot::default();
        for operation in operations {
            if matches!(operation, Operation::Restart) {
                host.take();
                // As text, which must be parsed to the same records.
                durable.apply(&host.output.writes.to_string().parse().unwrap());
                let restored: Batch = durable.to_batch().to_string().parse().unwrap();
                let mut snapshot = Snapshot::default();
                snapshot.apply(&restored);
                prop_assert_eq!(&snapshot, &durable);
                host = Host::with_options(EngineOptions::new(0).stored(snapshot));
            }
            operate(host.engine.storage(), (&mut map, &mut log), operation);
            let storage = host.engine.storage();
            prop_assert_eq!(storage.keys(), map.keys().cloned().collect::<Vec<_>>());
            for (key, value) in &map {
                prop_assert_eq!(&storage.get::<serde_json::Value>(key).unwrap().unwrap(), value);
            }
            prop_assert_eq!(storage.log_len(), log.len() as u64);
            prop_assert_eq!(&storage.entries::<serde_json::Value>(..).unwrap(), &log);
        }
    }
}
