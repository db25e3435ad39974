//! Tests that with `derive(Deserialize)`, a payload enum reads what it writes, and what the dispatch reads.

#![deny(unused_imports)]

use std::{borrow::Cow, collections::BTreeMap, fmt::Debug, marker::PhantomData};

use maelstrom::{Body, Bytes, Later, MaybeBorrowed, Message, Part};
use proptest::{collection::btree_map, option, prelude::*};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, from_reader, from_str, from_value, json, value::RawValue};

use crate::start;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Place {
    shelf: u8,
    counts: BTreeMap<i32, u8>,
}

#[derive(Serialize)]
struct Receipt {
    number: u8,
}

#[derive(Default)]
struct Bell;

#[maelstrom::node]
impl Bell {
    #[rpc]
    fn ring() {}
}

#[derive(Default)]
struct Shop {
    stock: BTreeMap<u64, u128>,
    bell: Part<Bell>,
}

fn seven() -> u8 {
    7
}

#[maelstrom::node(rename_all = "camelCase", parts(bell: Bell), derive(Deserialize))]
impl Shop {
    #[rpc(name = "re-stock", reply = "done", reply(item_count, note))]
    fn restock(&mut self, new_stock: BTreeMap<u64, u128>, note: Option<String>) -> (usize, Option<String>) {
        self.stock = new_stock;
        (self.stock.len(), note)
    }

    #[rpc]
    fn put(
        #[field(flatten)] place: Place,
        #[field(rename = "n", alias = "amount", default = seven)] _count: u8,
    ) -> Place {
        place
    }

    #[rpc(reply(name), deny_unknown_fields)]
    fn label(name: &str, _tags: &[u8], #[field(default)] _note: Cow<'_, str>) -> Cow<'static, str> {
        name.to_owned().into()
    }

    #[message]
    fn store(_data: Bytes) {}

    #[rpc(reply(total))]
    fn wait(ctx: &maelstrom::Context<Self>) -> Later<u8> {
        ctx.later().1
    }

    #[rpc(reply(stock))]
    fn list(&self) -> &BTreeMap<u64, u128> {
        &self.stock
    }

    #[rpc(reply(count))]
    fn get(&self, key: u64) -> Option<&u128> {
        self.stock.get(&key)
    }

    #[rpc(reply(version))]
    fn version() -> &'static str {
        "1"
    }

    #[rpc]
    fn pay() -> Receipt {
        Receipt { number: 1 }
    }

    #[cfg(any())]
    #[rpc]
    fn absent(_value: Undefined) {}
}

struct Proxy<K>(PhantomData<K>);

#[maelstrom::node(derive(serde::Deserialize))]
impl<K: Serialize + DeserializeOwned + 'static> Proxy<K> {
    #[init]
    fn new() -> Self {
        Self(PhantomData)
    }

    #[rpc(reply(key, raw))]
    fn pass<'m>(&self, key: K, raw: &'m RawValue, _name: &str) -> (K, &'m RawValue) {
        (key, raw)
    }

    #[rpc(reply(names))]
    fn names(&self) -> Vec<&Receipt> {
        Vec::new()
    }
}

mod plain {
    #![deny(unused_imports)]

    use serde::Deserialize;

    #[derive(Default)]
    pub(super) struct Echo;

    #[maelstrom::node(derive(Deserialize, PartialEq), handlers(more))]
    impl Echo {
        #[rpc(reply(echo))]
        fn echo(echo: String) -> String {
            echo
        }
    }

    pub(super) mod more {
        #[maelstrom::handlers(derive(serde::Deserialize))]
        impl super::Echo {
            #[rpc]
            fn ping() {}
        }
    }
}

fn error_of<P: DeserializeOwned + Debug>(payload: Value) -> String {
    from_value::<P>(payload).expect_err("it is refused").to_string()
}

/// A payload prints as its JSON.
fn text(payload: &impl Debug) -> String {
    format!("{payload:?}")
}

/// The body of a handwritten node.
#[derive(Deserialize)]
struct OwnBody<P> {
    msg_id: Option<u64>,
    #[serde(flatten)]
    payload: P,
}

proptest! {
    #[test]
    fn what_a_payload_writes_it_reads(
        new_stock in btree_map(any::<u64>(), any::<u128>(), 0..3),
        counts in btree_map(any::<i32>(), any::<u8>(), 0..3),
        note in option::of(any::<String>()),
        name: String,
        bytes: Vec<u8>,
        count: u8,
    ) {
        let place = Place { shelf: count, counts };
        let payloads = [
            ShopPayload::ReStock { new_stock, note: note.clone() },
            ShopPayload::Done { item_count: bytes.len(), note: note.clone() },
            ShopPayload::Put { place: place.clone(), count },
            ShopPayload::PutOk(place),
            ShopPayload::Label {
                name: name.as_str().into(),
                tags: MaybeBorrowed::Borrowed(&bytes),
                note: note.unwrap_or_default().into(),
            },
            ShopPayload::LabelOk { name: name.clone().into() },
            ShopPayload::Store { data: bytes.clone().into() },
            ShopPayload::Wait,
            ShopPayload::WaitOk { total: count },
        ];

        for payload in payloads {
            let written = text(&payload);
            prop_assert_eq!(&text(&from_str::<ShopPayload<'_>>(&written).unwrap()), &written);
            prop_assert_eq!(&text(&from_reader::<_, ShopPayload<'_>>(written.as_bytes()).unwrap()), &written);

            let body = Body { msg_id: Some(3), in_reply_to: None, payload };
            let line = serde_json::to_string(&Message { src: "c1".into(), dest: "n1".into(), body }).unwrap();
            let read: Message<ShopPayload<'_>> = from_str(&line).unwrap();
            prop_assert_eq!((read.body.msg_id, text(&read.body.payload)), (Some(3), written));
        }
    }

    #[test]
    fn a_payload_may_borrow_from_its_text(key: i64, name: String, number: u128) {
        let raw = RawValue::from_string(format!("[{number}]")).unwrap();
        let payloads = [
            ProxyPayload::Pass { key, raw: &raw, name: name.into() },
            ProxyPayload::PassOk { key, raw: &raw },
        ];

        for written in payloads.iter().map(text) {
            prop_assert_eq!(&text(&from_str::<ProxyPayload<'_, i64>>(&written).unwrap()), &written);

            let line = format!(r#"{{"src":"c1","dest":"n1","body":{written}}}"#);
            let read: Message<ProxyPayload<'_, i64>> = from_str(&line).unwrap();
            prop_assert_eq!(text(&read.body.payload), written);
        }
    }
}

#[test]
fn it_accepts_a_request_if_and_only_if_the_dispatch_does() {
    let fields = [
        ("newStock", json!({"1": 2})),
        ("new_stock", json!({"x": 2})),
        ("shelf", json!(1)),
        ("counts", json!({"-1": 2})),
        ("n", json!(1)),
        ("amount", json!(2)),
        ("name", json!("a\nb")),
        ("tags", json!([1])),
    ];
    let mut accepted = BTreeMap::new();

    for kind in ["re-stock", "restock", "put", "label"] {
        for subset in 0..1 << fields.len() {
            let mut request = json!({"type": kind});
            for (_, (name, value)) in fields.iter().enumerate().filter(|(bit, _)| subset >> bit & 1 == 1) {
                request[name] = value.clone();
            }

            let read = from_value::<ShopPayload<'_>>(request.clone());
            assert_eq!(read.is_ok(), start::<Shop>().request(&request).is_ok(), "{request}: {read:?}");
            *accepted.entry(kind).or_insert(0) += usize::from(read.is_ok());
        }
    }
    assert_eq!(accepted, [("label", 1), ("put", 48), ("re-stock", 128), ("restock", 0)].into());
}

#[test]
fn it_can_be_flattened_into_a_body_of_your_own() {
    let body: OwnBody<ShopPayload<'_>> =
        from_str(r#"{"msg_id":4,"shelf":1,"type":"put","counts":{"-1":2}}"#).unwrap();

    assert_eq!(body.msg_id, Some(4));
    assert_eq!(text(&body.payload), r#"{"type":"put","shelf":1,"counts":{"-1":2},"n":7}"#);
}

#[test]
fn a_node_and_its_module_read_their_own_messages() {
    let echo = from_value::<plain::EchoPayload>(json!({"type": "echo", "echo": "hi"})).unwrap();
    assert_eq!(echo, plain::EchoPayload::Echo { echo: "hi".into() });

    assert!(matches!(from_value(json!({"type": "ping_ok"})), Ok(plain::more::EchoPayload::PingOk)));
}

#[test]
fn what_it_can_not_read_is_refused_by_name() {
    let cases = [
        (json!({"type": "list_ok", "stock": {}}), "`list_ok`: the field `stock` can't be read as `&"),
        (json!({"type": "get_ok", "count": 1}), "`get_ok`: the field `count` can't be read"),
        (json!({"type": "version_ok", "version": "1"}), "the field `version` can't be read as `&str`"),
        (
            json!({"type": "pay_ok", "number": 1}),
            "`pay_ok`: the reply can't be read as `dsl::deserialize::Receipt`",
        ),
        (json!({"type": "ring"}), "`Shop` has no `ring`: it is in the enum of a part"),
        (json!({"type": "init"}), "has no `init`: read it as a `RawMessage`"),
        (json!({"type": "absent"}), "has no `absent`"),
        (json!({}), "the body has no `type`"),
    ];

    for (payload, expected) in cases {
        let error = error_of::<ShopPayload<'static>>(payload);
        assert!(error.contains(expected), "{error}");
    }

    let error = from_str::<ProxyPayload<'_, u8>>(r#"{"type":"names_ok","names":[]}"#).unwrap_err();
    assert!(error.to_string().contains("the field `names` can't be read"), "{error}");
}
