//! Tests that `KeyValue::update` compares with the value as it was read.

use std::collections::HashSet;

use maelstrom::{
    Context, Error, Message, Result,
    testing::{TestNode, Value, json},
};
use proptest::{collection::vec, prelude::*};
use serde::{Deserialize, Serialize};

use super::start;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Account {
    #[serde(alias = "amount")]
    balance: f64,
    #[serde(default)]
    owners: HashSet<u8>,
    note: Option<String>,
}

#[derive(Default)]
struct Bank;

#[maelstrom::node]
impl Bank {
    #[rpc(reply(balance))]
    async fn deposit(&self, ctx: &Context<Self>) -> Result<f64> {
        let deposit = |old: Account| Account { balance: old.balance + 1.0, ..old };
        Ok(ctx.lin_kv().update("key", Account::default(), deposit).await?.balance)
    }
}

/// The JSON of an account, as another version or language may have written it.
fn account() -> impl Strategy<Value = Value> {
    let name = prop_oneof![Just("balance"), Just("amount")];
    let owners = prop::option::of(vec(any::<u8>(), 0..9));

    (name, any::<u8>(), owners).prop_map(|(name, balance, owners)| match owners {
        Some(owners) => json!({name: balance, "owners": owners}),
        None => json!({name: balance, "unknown": true}),
    })
}

/// Answers the node's read, and returns the `cas` that follows.
fn cas_after(node: &mut TestNode<Bank>, stored: &Value) -> Message<Value> {
    let read = node.sent().remove(0);
    node.answer(&read, json!({"type": "read_ok", "value": stored}));
    node.sent().remove(0)
}

proptest! {
    #[test]
    fn each_attempt_compares_with_what_it_has_read(first in account(), second in account()) {
        let mut node = start::<Bank>();
        let request = node.start_request("c1", json!({"type": "deposit"}));

        let cas = cas_after(&mut node, &first);
        prop_assert_eq!(&cas.body.payload["from"], &first);

        node.answer_error(&cas, &Error::precondition_failed("another writer"));
        node.advance(std::time::Duration::from_millis(50));

        let cas = cas_after(&mut node, &second);
        prop_assert_eq!(&cas.body.payload["from"], &second);

        node.answer(&cas, json!({"type": "cas_ok"}));
        prop_assert_eq!(&node.reply(request).unwrap()?["balance"], &cas.body.payload["to"]["balance"]);
    }
}

#[test]
fn a_missing_key_is_created_from_the_default() {
    let mut node = start::<Bank>();
    node.start_request("c1", json!({"type": "deposit"}));

    let read = node.sent().remove(0);
    node.answer_error(&read, &Error::key_does_not_exist("no key"));
    let cas = node.sent().remove(0).body.payload;

    assert_eq!((&cas["from"], &cas["to"]["balance"]), (&json!(Account::default()), &json!(1.0)));
    assert_eq!(cas["create_if_not_exists"], true);
}

#[test]
fn a_value_of_another_type_is_an_invalid_reply() {
    let mut node = start::<Bank>().allow_failures();
    let request = node.start_request("c1", json!({"type": "deposit"}));

    let read = node.sent().remove(0);
    node.answer(&read, json!({"type": "read_ok", "value": {"balance": "much"}}));

    let error = node.reply(request).unwrap().unwrap_err();
    assert!(
        error.text().starts_with("invalid reply from lin-kv: `read_ok`: the field `value.balance`"),
        "{error}"
    );
}
