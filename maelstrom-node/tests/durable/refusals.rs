//! Tests that a change which can't be tracked or stored is never acknowledged.

use std::{cell::RefCell, mem, time::Duration};

use maelstrom::{Context, Durable, DurableMap, Part, Result, storage::Snapshot, testing::TestNode};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value, json};

use crate::support::{Machine, refusal};

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Lossy {
    #[serde(skip)]
    hidden: u8,
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
struct Awkward {
    ratio: f64,
    json: Option<Value>,
    lossy: Lossy,
    #[serde(serialize_with = "explode")]
    explodes: bool,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it")]
fn explode<S: Serializer>(explodes: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    assert!(!explodes, "boom");
    serializer.serialize_bool(false)
}

#[derive(Default)]
struct Careless {
    count: Durable<u64>,
    value: Durable<Awkward>,
    map: DurableMap<Lossy, f64>,
    spare: Option<Durable<u64>>,
}

#[maelstrom::node(not_atomic, durable(count, value, map))]
impl Careless {
    #[rpc]
    fn change(&mut self, ctx: &Context<Self>, way: &str) -> Result<()> {
        *self.count += 1;
        ctx.storage().append(way)?;
        ctx.peer("n2").tell()?;
        ctx.send("n2", &json!({"type": "news"}));

        match way {
            "fine" => _ = self.map.insert(Lossy::default(), 1.0),
            "nan" => self.value.ratio = f64::NAN,
            "null" => self.value.json = Some(Value::Null),
            "deep" => self.value.json = Some((0..130).fold(json!(1), |inner, _| json!([inner]))),
            "skipped" => self.value.lossy.hidden = 1,
            "panic" => self.value.explodes = true,
            "entry" => _ = self.map.insert(Lossy::default(), f64::INFINITY),
            "key" => _ = self.map.insert(Lossy { hidden: 1 }, 1.0),
            "vacant" => _ = self.map.entry(Lossy { hidden: 1 }),
            "put" => ctx.storage().put("count", &9)?,
            "remove" => _ = ctx.storage().map::<Lossy, f64>("map").remove(&Lossy::default())?,
            "new" => self.spare = Some(Durable::new(1)),
            "clone" => self.spare = Some(self.count.clone()),
            "change spare" => **self.spare.as_mut().unwrap() += 1,
            "take" => self.spare = Some(mem::take(&mut self.count)),
            _ => unreachable!(),
        }
        Ok(())
    }

    #[rpc]
    async fn wait(ctx: &Context<Self>) {
        ctx.sleep(Duration::from_secs(1)).await;
    }

    #[message(reliable)]
    fn tell() {}
}

fn change(way: &str) -> Value {
    json!({"type": "change", "way": way})
}

#[test]
fn a_step_that_cannot_be_stored_has_not_happened() {
    let mut expected = Machine::started::<Careless>(&Snapshot::default());
    expected.receive(change("fine"));
    let expected_messages = expected.flush();

    for (way, reason) in [
        ("nan", "`value`: JSON error: JSON cannot carry the number NaN"),
        ("null", "would read as another"),
        ("deep", "recursion limit"),
        ("skipped", "would read as another"),
        ("panic", "boom"),
        ("entry", "`map`: at the key {}"),
        ("key", "`map`: a key: it is written as {}"),
        ("new", "a durable value is not stored: a `Durable<u64>`"),
        ("clone", "a durable value is not stored"),
        ("take", "a durable value is not stored"),
        ("put", "`count`: `ctx.storage()` has written"),
        ("remove", "`map`: `ctx.storage()` has written"),
    ] {
        let mut machine = Machine::started::<Careless>(&Snapshot::default());
        for way in ["fine", way, "fine"] {
            machine.receive(change(way));
        }

        let mut messages = machine.flush();
        let error = messages.pop().unwrap();
        assert_eq!(error["code"], 13, "{way}");
        assert!(error["text"].as_str().unwrap().contains(reason), "{error}");

        assert_eq!(messages, expected_messages);
        assert_eq!(machine.disk, expected.disk);
        assert_eq!(machine.output.failures.len(), 1);
        assert!(matches!(machine.engine.outcome(), Some(Err(_))));
        assert!(!machine.tick());
    }
}

#[test]
fn a_test_node_restarts_without_that_step() {
    let mut node = TestNode::<Careless>::new("n1", ["n1", "n2"]).allow_failures();
    node.request(change("nan")).unwrap_err();

    assert_eq!(node.storage().log_len(), 0);
    assert!(node.sent().is_empty());

    node.restart();
    assert_eq!(*node.state().count, 0);
}

#[test]
fn looking_at_a_key_that_is_written_like_another_removes_nothing() {
    let mut node = TestNode::<Careless>::new("n1", ["n1", "n2"]);
    node.request(change("fine")).unwrap();
    node.request(change("vacant")).unwrap();

    node.restart();
    assert_eq!(node.state().map.len(), 1);
}

#[test]
fn a_value_that_a_task_may_have_is_logged_once() {
    for way in ["new", "take"] {
        let mut node = TestNode::<Careless>::new("n1", ["n1", "n2"]);
        node.start_request("c1", json!({"type": "wait"}));
        node.request(change(way)).unwrap();
        node.request(change("fine")).unwrap();

        let logs = node.logs();
        assert_eq!(logs.len(), 1, "{way}");
        assert!(logs[0].starts_with("a durable value is not stored: a `Durable<u64>`"), "{logs:?}");
    }
}

#[test]
fn a_clone_that_a_task_may_have_is_logged_only_when_it_changes() {
    let mut node = TestNode::<Careless>::new("n1", ["n1", "n2"]);
    node.start_request("c1", json!({"type": "wait"}));

    for (way, logs) in [("clone", 0), ("change spare", 1), ("change spare", 0)] {
        node.request(change(way)).unwrap();
        assert_eq!(node.logs().len(), logs, "{way}");
    }
}

#[derive(Default)]
struct Unlisted<T>(T);

#[maelstrom::node]
impl<T: Default + 'static> Unlisted<T> {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Owner<P: maelstrom::Node<Config = ()>> {
    listed: Durable<u8>,
    part: Part<P>,
}

#[maelstrom::node(not_atomic, durable(listed), parts(part: P))]
impl<P: maelstrom::Node<Config = ()> + Default> Owner<P> {}

#[test]
fn an_unlisted_field_fails_init() {
    type Map = DurableMap<String, u8>;

    for refusal in
        [refusal::<Unlisted<Map>>, refusal::<Unlisted<Box<(u8, Map)>>>, refusal::<Owner<Unlisted<Map>>>]
    {
        let text = refusal(&Snapshot::default());
        assert!(
            text.contains("`Unlisted`: a durable value is not stored: a `DurableMap<String, u8>`"),
            "{text}"
        );
    }
}

struct Configured(Durable<u8>);

#[maelstrom::node]
impl Configured {
    #[init]
    fn new(count: Durable<u8>) -> Self {
        Self(count)
    }

    #[rpc]
    fn add(&mut self) {
        *self.0 += 1;
    }
}

#[test]
fn an_unlisted_value_from_outside_is_refused_when_it_changes() {
    let mut node = TestNode::<Configured>::with_seed(Durable::new(0), 0, "n1", ["n1"]).allow_failures();
    let error = node.request(json!({"type": "add"})).unwrap_err();

    assert!(error.text().contains("a durable value is not stored"), "{error}");
}

#[test]
fn a_test_may_keep_the_value_of_a_field() {
    let mut node = TestNode::<Careless>::new("n1", ["n1", "n2"]);
    let kept = mem::replace(&mut node.state_mut().count, 5.into());

    node.restart();
    assert_eq!((*kept, *node.state().count), (0, 5));
}

#[derive(Default)]
struct Shared {
    count: RefCell<Durable<u64>>,
    part: Part<Careless>,
}

#[maelstrom::node(not_atomic, durable(count), parts(part: Careless))]
impl Shared {
    #[rpc]
    async fn add(&self, ctx: &Context<Self>, holds: String) {
        **self.count.borrow_mut() += 1;
        ctx.send("n2", &json!({"type": "news"}));

        let _field = (holds == "field").then(|| self.count.borrow_mut());
        let _part = (holds == "part").then(|| self.part.borrow_mut());
        ctx.sleep(Duration::from_secs(1)).await;
    }
}

#[test]
fn a_shared_node_is_stored_unless_it_keeps_a_borrow() {
    for (holds, is_stored) in [("nothing", true), ("field", false), ("part", false)] {
        let mut machine = Machine::started::<Owner<Shared>>(&Snapshot::default());
        machine.receive(json!({"type": "add", "holds": holds}));

        assert_eq!(machine.flush().len(), usize::from(is_stored));
        assert_eq!(
            machine.output.failures.iter().any(|failure| failure.text.contains("is borrowed")),
            !is_stored
        );

        let restarted = Machine::started::<Owner<Shared>>(&machine.disk);
        assert_eq!(**restarted.node::<Owner<Shared>>().part.count.borrow(), u64::from(is_stored));
    }
}
