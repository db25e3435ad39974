//! Tests that no key or string in users' data is special to the runtime.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Context, DurableMap, Error, ErrorCode, Gossip, Message, RawMessage, Result,
    driver_api::RawJson,
    gossip::{OrMap, OrSet},
    storage::Batch,
    testing::{TestNode, Value, json},
};
use serde::{Deserialize, Serialize};
use test_support::{
    awkward::{Document, RESERVED_KEY, documents},
    time::ms,
};

const NODES: [&str; 2] = ["n1", "n2"];

#[derive(Serialize, Deserialize)]
struct Wrapped {
    document: Document,
}

#[derive(Default)]
struct Library {
    stored: DurableMap<Document, Document>,
    received: DurableMap<usize, Document>,
    shared: Gossip<BTreeSet<Document>>,
    nested: Gossip<OrMap<Document, OrSet<Document>>>,
}

#[maelstrom::node(not_atomic, durable(stored, received), gossip(shared(durable), nested(durable)))]
impl Library {
    #[rpc(reply(document, count))]
    fn add(&mut self, ctx: &Context<Self>, document: Document) -> Result<(Document, u64)> {
        let count = ctx.storage().append(&document)?;

        self.stored.insert(document.clone(), document.clone());
        self.shared.insert(document.clone());
        self.nested.edit().entry(document.clone()).insert(document.clone());
        ctx.peer("n2").receive(document.clone())?;
        Ok((document, count))
    }

    #[message(reliable)]
    fn receive(&mut self, document: Document) {
        self.received.insert(self.received.len(), document);
    }

    #[rpc]
    fn flat(#[field(flatten)] wrapped: Wrapped) -> Wrapped {
        wrapped
    }

    #[rpc]
    fn refuse(document: Document) -> Result<()> {
        Err(Error::abort("as told").with("document", document))
    }

    #[rpc(reply(value))]
    fn echo(value: Value) -> Value {
        value
    }
}

fn node(id: &str) -> TestNode<Library> {
    TestNode::new(id, NODES)
}

/// Carries the messages of both nodes. The reliable messages of each start take a round trip of their own.
fn exchange(nodes: &mut [TestNode<Library>; 2]) {
    for (from, to) in [(0, 1), (1, 0)].repeat(50) {
        nodes[from].advance(ms(200));

        for message in nodes[from].sent() {
            nodes[to].receive_line(serde_json::to_string::<Message<Value>>(&message).unwrap());
        }
    }
}

#[test]
fn documents_survive_storage_retries_queues_and_gossip_with_a_restart_after_each() {
    for seed in 0..4 {
        let documents = documents(seed, 8);
        let mut nodes = NODES.map(node);

        for (number, document) in documents.iter().enumerate() {
            let add = json!({"type": "add", "document": document});
            let request = json!({"type": "$once", "key": format!("key-{number}"), "request": add});
            let reply = nodes[0].request(&request).unwrap();
            assert_eq!(reply["document"], json!(document), "seed {seed}");

            // A storage file has the batch as text.
            let writes = nodes[0].writes();
            assert_eq!(writes.to_string().parse::<Batch>().unwrap(), writes, "seed {seed}");

            nodes[0].sent();
            nodes[0].restart();
            assert_eq!(nodes[0].request(&request).unwrap(), reply, "seed {seed}");
        }

        exchange(&mut nodes);
        nodes.iter_mut().for_each(TestNode::restart);

        let [sender, receiver] = nodes.each_ref().map(TestNode::state);
        let distinct = BTreeSet::from_iter(&documents);

        assert_eq!(nodes[0].storage().entries::<Document>(..).unwrap(), documents, "seed {seed}");
        assert!(sender.stored.iter().eq(distinct.iter().map(|it| (*it, *it))), "seed {seed}");
        assert!(receiver.received.values().eq(&documents), "seed {seed}");
        assert!(receiver.shared.iter().eq(distinct.iter().copied()), "seed {seed}");
        for document in distinct {
            assert!(receiver.nested.get(document).unwrap().iter().eq([document]), "seed {seed}");
        }
    }
}

#[test]
fn documents_return_in_flattened_replies_and_in_errors() {
    let mut node = node("n1");

    for document in documents(1, 20) {
        let reply = node.request(json!({"type": "flat", "document": document})).unwrap();
        assert_eq!(reply["document"], json!(document));

        let wrapped = node.run(async |library| library.flat(Wrapped { document: document.clone() }).await);
        assert_eq!(wrapped.unwrap().document, document);

        let error = node.run(async |library| library.refuse(document.clone()).await).unwrap_err();
        assert_eq!((error.code(), &error.fields()["document"]), (ErrorCode::Abort, &json!(document)));
    }
}

#[test]
fn a_line_is_read_and_forwarded_in_any_spelling() {
    for document in documents(2, 20) {
        let line = json!({"src": "c1", "dest": "n1", "body": {"type": "any", "document": document}});

        for text in [line.to_string(), format!("{line:#}"), line.to_string().replace('$', r"\u0024")] {
            let payload = RawMessage::from_line(&text).unwrap().body.payload;
            assert_eq!(payload.field::<Document>("document").unwrap(), document);

            let forwarded = serde_json::to_string(&payload).unwrap();
            assert_eq!(RawJson::parse(&forwarded).unwrap().to_value().unwrap(), line["body"]);
        }
    }
}

#[test]
fn a_value_parameter_is_refused_where_serde_json_would_change_it() {
    let mut node = node("n1");
    let mut echo = |value: &Value| node.request(json!({"type": "echo", "value": value}));

    for changed in [json!({RESERVED_KEY: "1"}), json!([{"a": {RESERVED_KEY: "[]"}}])] {
        assert_eq!(echo(&changed).unwrap_err().code(), ErrorCode::MalformedRequest);
    }
    for kept in [json!(RESERVED_KEY), json!({"!": 1, RESERVED_KEY: "1"}), json!({"a": RESERVED_KEY})] {
        assert_eq!(echo(&kept).unwrap()["value"], kept);
    }
}

#[test]
fn only_a_value_that_would_be_read_as_another_is_not_stored() {
    let node = node("n1");
    let storage = node.storage();
    let map = BTreeMap::from([(RESERVED_KEY.to_owned(), json!("1"))]);

    storage.put("map", &map).unwrap();
    assert_eq!(storage.get("map").unwrap(), Some(map.clone()));

    storage.put("second", &json!({"!": 1, RESERVED_KEY: "1"})).unwrap();
    storage.put("value", &json!(map)).unwrap_err();
    storage.put("value", &(1, Some(Box::new(json!([map]))))).unwrap_err();
}

#[test]
fn a_field_may_have_127_levels() {
    let nested = |levels| format!("{}{}", "[".repeat(levels), "]".repeat(levels));

    for (levels, is_read) in [(127, true), (128, false)] {
        let line = format!(r#"{{"src":"c1","dest":"n1","body":{{"value":{}}}}}"#, nested(levels));
        let payload = RawMessage::from_line(&line).unwrap().body.payload;

        assert_eq!(payload.field::<Value>("value").is_ok(), is_read);
    }
}
