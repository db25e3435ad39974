//! Round-trip tests: a value either arrives unchanged, or does not arrive.
#![allow(clippy::option_option, clippy::zero_sized_map_values, reason = "odd shapes are the subject")]

use std::{collections::BTreeMap, marker::PhantomData};

use maelstrom::{
    Context, ErrorCode, RawMessage, Result,
    testing::{Value, json},
};
use proptest::{
    collection::{btree_map, vec},
    num, option,
    prelude::*,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::start;

/// Returns its parameter, in each way that a value can travel.
struct Mirror<T>(PhantomData<T>);

#[maelstrom::node]
impl<T: Serialize + DeserializeOwned + 'static> Mirror<T> {
    #[init]
    fn new() -> Self {
        Self(PhantomData)
    }

    #[rpc(reply(value))]
    fn named(&self, value: T) -> T {
        value
    }

    #[rpc]
    fn flat(&self, value: T) -> T {
        value
    }

    #[rpc(reply(value, sibling))]
    fn flattened(&self, #[serde(flatten)] value: T, sibling: u8) -> (T, u8) {
        (value, sibling)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Strict {
    term: u128,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Sparse {
    #[serde(skip_serializing_if = "Option::is_none")]
    term: Option<u8>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Newtype<T>(T);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Unit;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Tree {
    Leaf,
    Number(i128),
    Pair(Box<Tree>, bool),
    Branch { children: BTreeMap<i8, Option<Tree>> },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Internal {
    No,
    Yes { term: u8 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "content")]
enum Adjacent {
    No,
    Yes(u8),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Nothing,
    Number(u8),
    Fields { term: u8 },
}

const KEY: &str = r#"\$value|value|src|Ok|Err|[a"\\\né]{0,2}"#;

fn trees() -> impl Strategy<Value = Tree> {
    let leaves = prop_oneof![Just(Tree::Leaf), any::<i128>().prop_map(Tree::Number)];

    leaves.prop_recursive(3, 12, 3, |tree| {
        let pairs = tree.clone().prop_map(|tree| Tree::Pair(Box::new(tree), true));
        let children = btree_map(any::<i8>(), option::of(tree), 0..3);
        prop_oneof![pairs, children.prop_map(|children| Tree::Branch { children })]
    })
}

fn json_values() -> impl Strategy<Value = Value> {
    let leaves = prop_oneof![Just(Value::Null), any::<i64>().prop_map_into(), KEY.prop_map_into()];

    leaves.prop_recursive(3, 12, 3, |value| {
        let objects = btree_map(KEY, value.clone(), 0..3).prop_map(Value::from_iter);
        prop_oneof![objects, vec(value, 0..3).prop_map_into()]
    })
}

fn assert_round_trips<T>(value: T)
where
    T: Clone + std::fmt::Debug + PartialEq + Serialize + DeserializeOwned + 'static,
{
    start::<Mirror<T>>().run(async |mirror| {
        assert_eq!(mirror.named(value.clone()).await.expect("named"), value);
        assert_eq!(mirror.flat(value.clone()).await.expect("flat"), value);
        assert_eq!(mirror.flattened(value.clone(), 7).await.expect("flattened"), (value, 7));
    });
}

macro_rules! shapes {
    ($($name:ident: $strategy:expr;)+) => {
        proptest! {$(
            #[test]
            fn $name(value in $strategy) {
                assert_round_trips(value);
            }
        )+}
    };
}

shapes! {
    floats_arrive_equal: (num::f64::NORMAL | num::f64::SUBNORMAL, num::f32::NORMAL);
    unit_structs_arrive_equal: Just(Unit);
    newtypes_arrive_equal: any::<Option<u128>>().prop_map(Newtype);
    strict_structs_arrive_equal: option::of(any::<u128>().prop_map(|term| Strict { term }));
    structs_without_fields_arrive_equal: option::of(any::<Option<u8>>().prop_map(|term| Sparse { term }));
    maps_of_strings_arrive_equal: btree_map(KEY, KEY, 0..3);
    maps_with_integer_keys_arrive_equal: option::of(btree_map(any::<i64>(), Just(()), 0..3));
    enums_arrive_equal: trees();
    internally_tagged_enums_arrive_equal: prop_oneof![Just(Internal::No), Just(Internal::Yes { term: 1 })];
    adjacently_tagged_enums_arrive_equal: prop_oneof![Just(Adjacent::No), Just(Adjacent::Yes(1))];
    untagged_enums_arrive_equal:
        prop_oneof![Just(Untagged::Nothing), Just(Untagged::Number(1)), Just(Untagged::Fields { term: 1 })];
    json_arrives_equal: json_values();
}

#[test]
fn only_what_fields_cannot_express_uses_the_spare_field() {
    fn reply<T: Serialize + DeserializeOwned + 'static>(value: T) -> Value {
        start::<Mirror<T>>().request(json!({"type": "flat", "value": value})).unwrap()
    }

    let empty = json!({"type": "flat_ok"});
    assert_eq!(reply(None::<Sparse>), empty);
    assert_eq!(reply(json!({})), empty);
    assert_eq!(reply(Untagged::Nothing), empty);
    assert_eq!(reply(Tree::Number(1)), json!({"type": "flat_ok", "Number": 1}));

    assert_eq!(reply(Tree::Leaf), json!({"type": "flat_ok", "$value": "Leaf"}));
    assert_eq!(reply(Some(Sparse { term: None })), json!({"type": "flat_ok", "$value": {}}));
}

#[derive(Default)]
struct Lossy;

#[maelstrom::node]
impl Lossy {
    #[rpc(reply(value))]
    fn infinity(&self) -> Vec<Newtype<f32>> {
        vec![Newtype(f32::INFINITY)]
    }

    #[rpc]
    fn flat_nan(&self) -> BTreeMap<u8, Option<f64>> {
        [(1, Some(f64::NAN))].into()
    }

    #[rpc(reply(value))]
    fn some_none(&self) -> Result<Option<Option<u8>>> {
        Ok(Some(serde_json::from_str("null")?))
    }

    #[rpc]
    fn key(&self, name: String) -> BTreeMap<String, u8> {
        [(name, 1)].into()
    }

    #[rpc]
    fn store(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("key", &f64::NAN)
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("key", f64::NEG_INFINITY).await
    }

    #[fallback]
    fn other(&self, ctx: &Context<Self>, message: &RawMessage<'_>) {
        ctx.reply(&json!({"type": "ok", message.kind(): 99}));
    }
}

#[test]
fn what_json_or_the_envelope_would_change_is_an_error() {
    for (request, expected) in [
        (json!({"type": "infinity"}), "cannot carry the number inf"),
        (json!({"type": "flat_nan"}), "cannot carry the number NaN"),
        (json!({"type": "store"}), "cannot carry the number NaN"),
        (json!({"type": "write"}), "cannot carry the number -inf"),
        (json!({"type": "some_none"}), "from `None`"),
        (json!({"type": "key", "name": "type"}), "`type` is reserved"),
        (json!({"type": "key", "name": "msg_id"}), "`msg_id` is reserved"),
        (json!({"type": "msg_id"}), "`msg_id` is reserved"),
        (json!({"type": "in_reply_to"}), "`in_reply_to` is reserved"),
    ] {
        let error = start::<Lossy>().allow_failures().request(request).unwrap_err();

        assert_eq!(error.code(), ErrorCode::Crash);
        assert!(error.text().contains(expected), "{error}");
    }
}

#[test]
fn a_parameter_that_would_change_fails_the_call() {
    let error = start::<Mirror<Option<f64>>>().run(async |mirror| mirror.named(Some(f64::NAN)).await);
    assert_eq!(error.unwrap_err().text(), "serializing a request to n1: JSON cannot carry the number NaN");

    for (key, expected) in [("sibling", "belongs to another parameter"), ("in_reply_to", "is reserved")] {
        let result = start::<Mirror<Value>>().run(async |mirror| mirror.flattened(json!({key: 1}), 7).await);
        assert!(result.unwrap_err().text().contains(expected));
    }
}

#[test]
fn an_explicit_json_null_in_an_option_is_sent() {
    let result = start::<Mirror<Option<Value>>>().run(async |mirror| mirror.named(Some(Value::Null)).await);
    assert_eq!(result.unwrap(), None);
}
