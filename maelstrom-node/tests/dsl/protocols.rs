//! `#[maelstrom::protocol]`, and nodes that implement one.

use std::{cell::Cell, collections::BTreeMap, time::Duration};

use maelstrom::{
    CallError, Context, Error, ErrorCode, Handle, Later, Message, NodeId, Part, Reply, Result,
    testing::{TestNode, json},
};
use proptest::prelude::*;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Usage {
    keys: usize,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct TooLarge {
    limit: u64,
}

impl From<TooLarge> for Error {
    fn from(_: TooLarge) -> Self {
        Self::precondition_failed("too large")
    }
}

#[maelstrom::protocol]
trait KeyValue {
    #[rpc(reply(value), alias = "fetch")]
    fn get(&self, #[field(rename = "k")] key: String) -> Result<u64>;

    #[rpc(typed_error)]
    fn put(&mut self, key: String, #[field(default)] value: u64) -> Result<(), TooLarge>;

    #[rpc(reply(first, last))]
    fn bounds(&self) -> (Option<String>, Option<String>);

    #[rpc]
    fn usage(&self) -> Usage;

    #[message]
    fn load(&mut self, entries: BTreeMap<u128, u64>);

    #[cfg(false)]
    #[rpc]
    fn absent(&self, missing: NoSuchType);
}

#[maelstrom::protocol(names(client = Waiter))]
trait Signals {
    #[rpc(reply(from))]
    fn wait(&mut self) -> Result<NodeId>;

    #[message(reliable)]
    fn signal(&mut self);
}

#[derive(Debug, Default)]
struct Store {
    entries: BTreeMap<String, u64>,
    waiting: Vec<Reply<Result<NodeId>>>,
}

#[maelstrom::node(protocols(KeyValue, bell: Signals))]
impl Store {
    #[rpc]
    fn clear(&mut self) {
        self.entries.clear();
    }
}

#[maelstrom::handlers]
impl KeyValue for Store {
    fn get(&self, key: String) -> Result<u64> {
        self.entries.get(&key).copied().ok_or_else(|| Error::key_does_not_exist(key))
    }

    async fn put(node: &Handle, ctx: &Context, key: String, value: u64) -> Result<(), TooLarge> {
        if value > 100 {
            return Err(TooLarge { limit: 100 });
        }

        ctx.sleep(Duration::from_millis(5)).await;
        node.with(|store| store.entries.insert(key, value));
        Ok(())
    }

    fn bounds(&self) -> (Option<String>, Option<String>) {
        (self.entries.keys().next().cloned(), self.entries.keys().next_back().cloned())
    }

    fn usage(&self) -> Usage {
        Usage { keys: self.entries.len() }
    }

    fn load(&mut self, loaded: BTreeMap<u128, u64>) {
        self.entries.extend(loaded.into_iter().map(|(key, value)| (key.to_string(), value)));
    }
}

#[maelstrom::handlers]
impl Signals for Store {
    fn wait(&mut self, ctx: &Context<Self>) -> Later<Result<NodeId>> {
        let (reply, later) = ctx.later();
        self.waiting.push(reply);
        later
    }

    fn signal(&mut self, ctx: &Context<Self>) {
        for reply in self.waiting.drain(..) {
            let is_node = ctx.node_ids().contains(ctx.sender());
            reply.send(if is_node { Ok(ctx.sender().clone()) } else { Err(Error::abort("a stranger")) });
        }
    }
}

fn store() -> TestNode<Store> {
    TestNode::new("n1", ["n1", "n2"])
}

#[test]
fn a_node_serves_its_protocols_beside_its_own_handlers() {
    store().run(async |store| {
        let values = store.key_value();
        values.put("b".into(), 7).await.unwrap();
        values.load(BTreeMap::from([(u128::MAX, 1)]));

        assert_eq!(values.get("b".into()).await.unwrap(), 7);
        assert_eq!(values.bounds().await.unwrap(), (Some(u128::MAX.to_string()), Some("b".into())));
        assert_eq!(values.usage().await.unwrap(), Usage { keys: 2 });

        store.clear().await.unwrap();
        assert_eq!(values.get("b".into()).await.unwrap_err().code(), ErrorCode::KeyDoesNotExist);
    });
}

#[test]
fn the_annotations_of_the_protocol_decide_the_wire() {
    let mut node = store();
    node.run(async |store| store.key_value().put("a".into(), 3).await.unwrap());

    assert_eq!(
        node.request(json!({"type": "get", "k": "a"})).unwrap(),
        json!({"type": "get_ok", "value": 3})
    );
    assert_eq!(
        node.request(json!({"type": "fetch", "k": "a"})).unwrap(),
        json!({"type": "fetch_ok", "value": 3})
    );
    assert_eq!(node.request(json!({"type": "get"})).unwrap_err().text(), "`get`: the field `k` is missing");
    assert_eq!(node.request(json!({"type": "absent"})).unwrap_err().code(), ErrorCode::NotSupported);
}

#[test]
fn a_typed_error_reaches_the_caller() {
    let result = store().run(async |store| store.key_value().put("a".into(), 101).await);

    assert!(matches!(result, Err(CallError::Handler(TooLarge { limit: 100 }))));
}

#[test]
fn an_implementation_may_reply_later() {
    let mut node = store();

    let reply = node.start_request("c1", json!({"type": "wait"}));
    node.send("n2", json!({"type": "signal"}));
    assert_eq!(node.reply(reply).unwrap().unwrap(), json!({"type": "wait_ok", "from": "n2"}));

    let reply = node.start_request("c1", json!({"type": "wait"}));
    node.send("c2", json!({"type": "signal"}));
    assert_eq!(node.reply(reply).unwrap().unwrap_err().code(), ErrorCode::Abort);
}

#[test]
fn its_methods_are_ordinary_methods() {
    let mut store = Store::default();
    store.load(BTreeMap::from([(1, 2)]));

    assert_eq!(store.get("1".into()).unwrap(), 2);
}

/// A node that knows only the protocols, and not the nodes that implement them.
#[derive(Default)]
struct Caller;

#[maelstrom::node]
impl Caller {
    #[rpc(reply(value))]
    async fn ask(&self, ctx: &Context<Self>) -> Result<u64> {
        let waiter: Waiter<'_, Vec<NodeId>> = ctx.peers_as::<dyn Signals>(["n2"]);
        waiter.signal()?;

        ctx.peer_as::<dyn KeyValue>("n2").get("a".into()).await
    }
}

#[test]
fn a_caller_needs_no_server() {
    let mut node = TestNode::<Caller>::new("n1", ["n1", "n2"]);
    let reply = node.start_request("c1", json!({"type": "ask"}));
    node.advance(Duration::ZERO);

    let (requests, others): (Vec<_>, Vec<_>) = node.sent().into_iter().partition(Message::expects_reply);
    assert_eq!(requests[0].body.payload, json!({"type": "get", "k": "a"}));
    assert_eq!(others[0].body.payload["messages"], json!([{"type": "signal"}]));

    node.answer(&requests[0], json!({"type": "get_ok", "value": 9}));
    assert_eq!(node.reply(reply).unwrap().unwrap(), json!({"type": "ask_ok", "value": 9}));
}

#[derive(Default)]
struct Shards {
    left: Part<Store>,
    right: Part<Store>,
}

#[maelstrom::node(parts(left: Store as "left.", right: Store as "right."))]
impl Shards {}

#[test]
fn the_protocols_of_a_part_have_its_prefix() {
    TestNode::<Shards>::new("n1", ["n1"]).run(async |shards| {
        shards.left().key_value().put("a".into(), 1).await.unwrap();

        assert_eq!(shards.left().key_value().usage().await.unwrap().keys, 1);
        assert_eq!(shards.right().key_value().usage().await.unwrap().keys, 0);
    });
}

#[maelstrom::protocol]
trait Swap<V: Serialize + DeserializeOwned> {
    #[rpc(reply(old))]
    fn swap(&self, value: V) -> V;

    #[rpc]
    fn init_again(&self);
}

#[derive(Default)]
struct Slot<V>(Cell<V>);

#[maelstrom::node(async, protocols(Swap<V>))]
impl<V: Default + Serialize + DeserializeOwned + 'static> Slot<V> {}

#[maelstrom::handlers]
impl<V: Default + Serialize + DeserializeOwned + 'static> Swap<V> for Slot<V> {
    async fn swap(&self, ctx: &Context<Self>, value: V) -> V {
        ctx.sleep(Duration::from_millis(1)).await;
        self.0.replace(value)
    }

    fn init_again(&self) {
        self.0.take();
    }
}

#[test]
fn a_protocol_may_be_generic_and_its_node_shared() {
    TestNode::<Slot<String>>::new("n1", ["n1"]).run(async |slot| {
        assert_eq!(slot.swap().swap("a".into()).await.unwrap(), "");
        assert_eq!(slot.swap().swap("b".into()).await.unwrap(), "a");

        slot.swap().init_again().await.unwrap();
        assert_eq!(slot.swap().swap("c".into()).await.unwrap(), "");
    });
}

fn payloads() -> impl Strategy<Value = KeyValuePayload> {
    let key = || proptest::option::of(".*");

    prop_oneof![
        any::<String>().prop_map(|key| KeyValuePayload::Get { key }),
        any::<u64>().prop_map(|value| KeyValuePayload::GetOk { value }),
        any::<(String, u64)>().prop_map(|(key, value)| KeyValuePayload::Put { key, value }),
        any::<()>().prop_map(|()| KeyValuePayload::PutOk),
        (key(), key()).prop_map(|(first, last)| KeyValuePayload::BoundsOk { first, last }),
        any::<usize>().prop_map(|keys| KeyValuePayload::UsageOk(Usage { keys })),
        any::<BTreeMap<u128, u64>>().prop_map(|entries| KeyValuePayload::Load { entries }),
    ]
}

proptest! {
    #[test]
    fn a_payload_is_read_back_from_every_source(payload in payloads()) {
        let text = serde_json::to_string(&payload).unwrap();
        let line = format!(r#"{{"src":"n1","dest":"c1","body":{{"in_reply_to":1,{}}}"#, &text[1..]);
        let value: serde_json::Value = serde_json::from_str(&text).unwrap();
        prop_assert_eq!(&value["type"], payload.kind());

        for read in [
            serde_json::from_str(&text).unwrap(),
            serde_json::from_reader(text.as_bytes()).unwrap(),
            serde_json::from_value(value).unwrap(),
            serde_json::from_str::<Message<KeyValuePayload>>(&line).unwrap().body.payload,
            KeyValuePayload::from_reply(text.as_bytes()).unwrap(),
        ] {
            prop_assert_eq!(&serde_json::to_string(&read).unwrap(), &text);
        }
    }
}

#[test]
fn an_error_reply_keeps_its_code_and_detail() {
    let reply =
        br#"{"type": "error", "code": 22, "text": "too large", "detail": {"limit": 100}, "in_reply_to": 1}"#;
    let error = KeyValuePayload::from_reply(reply).unwrap_err();

    assert_eq!((error.code(), error.text()), (ErrorCode::PreconditionFailed, "too large"));
    assert!(matches!(error.into(), CallError::Handler(TooLarge { limit: 100 })));

    let as_payload = serde_json::from_slice::<KeyValuePayload>(reply).unwrap_err();
    assert!(as_payload.to_string().contains("it is the error reply"), "{as_payload}");
}

#[test]
fn an_unreadable_reply_names_its_cause_and_is_indefinite() {
    for (reply, cause) in [
        (r#"{"type": "get_ok"}"#, "`get_ok`: the field `value` is missing"),
        (r#"{"type": "get_ok", "value": "7"}"#, "the field `value`: invalid type: string"),
        (r#"{"type": "pong"}"#, "the protocol has no message `pong`"),
        ("{}", "the body has no `type`"),
        ("[", "expected the body of a message"),
    ] {
        let error = KeyValuePayload::from_reply(reply.as_bytes()).unwrap_err();

        assert!(error.text().contains(cause), "{error}");
        assert!(!error.is_definite());
    }
}
