//! The advice that a node's author gets when a handler can't read its message.

use std::collections::BTreeMap;

use maelstrom::{NodeId, Part, testing::TestNode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::support::Host;

const SENDER: &str = "Each parameter is a field of the body. If `src` is meant to be the message's sender, remove it, and call `ctx.sender()`";

#[derive(Debug, Serialize, Deserialize)]
struct Order {
    item: String,
    max_count: u64,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Shape {
    Disc { radius: u32 },
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Layer {
    Single { shape: Shape },
}

#[derive(Debug, Serialize, Deserialize)]
struct Frame {
    shape: Shape,
}

#[derive(Debug, Serialize, Deserialize)]
struct Numbered {
    item: String,
    msg_id: u64,
}

#[derive(Debug, Serialize, Deserialize)]
enum Operation {
    Read(u64),
}

#[derive(Default)]
struct Stock;

#[maelstrom::node]
impl Stock {
    #[rpc]
    fn count(_src: NodeId) {}
}

#[derive(Default)]
struct Shop {
    stock: Part<Stock>,
}

#[maelstrom::node(parts(stock: Stock as "stock."))]
impl Shop {
    #[rpc]
    fn greet(_src: NodeId) {}

    #[message]
    fn gossip(_src: NodeId) {}

    #[rpc]
    fn ack(_from: &str) {}

    #[rpc]
    fn txn(_txn: Vec<Operation>) {}

    #[rpc]
    fn cas(_from: u64) {}

    #[rpc]
    fn generate(_node_id: String) {}

    #[rpc]
    fn join(_node_ids: Vec<NodeId>) {}

    #[rpc]
    fn buy(_order: Order) {}

    #[rpc]
    fn store(_body: Value) {}

    #[rpc]
    fn tally(_payload: BTreeMap<String, u64>) {}

    #[rpc]
    fn post(_body: String) {}

    #[rpc]
    fn list_items(_max_count: u64, _min_count: Option<u64>) {}

    #[rpc]
    fn order(#[field(flatten)] _order: Order) {}

    #[rpc]
    fn draw(#[field(flatten)] _shape: Shape) {}

    #[rpc]
    fn paint(#[field(flatten)] _layer: Layer) {}

    #[rpc]
    fn frame(#[field(flatten)] _frame: Frame) {}

    #[rpc]
    fn number(#[field(flatten)] _numbered: Numbered) {}
}

/// Returns the text of the error for a request, and what the node logs when it gets the request twice.
fn refused(request: &Value) -> (String, Vec<String>) {
    let mut node = TestNode::<Shop>::new("n1", ["n1", "n2"]);
    node.request(request).unwrap_err();

    (node.request(request).unwrap_err().text().to_owned(), node.logs())
}

/// Returns the text of the error for a request about which nothing is logged.
fn error(request: &Value) -> String {
    let (text, logs) = refused(request);

    assert_eq!(logs, [""; 0]);
    text
}

#[test]
fn a_parameter_for_what_the_context_knows_points_to_its_method() {
    let cases = [
        ("greet", "src", "the message's sender", "sender"),
        ("ack", "from", "the message's sender", "sender"),
        ("generate", "node_id", "this node's id", "id"),
        ("join", "node_ids", "the ids of all nodes", "node_ids"),
    ];

    for (kind, name, meaning, method) in cases {
        let expected = format!(
            "`{kind}`: the field `{name}` is missing. Each parameter is a field of the body. If `{name}` is meant to be {meaning}, remove it, \
             and call `ctx.{method}()`"
        );
        assert_eq!(error(&json!({"type": kind})), expected);
    }
    assert_eq!(
        error(&json!({"type": "stock.count"})),
        format!("`count`: the field `src` is missing. {SENDER}")
    );
}

#[test]
fn a_parameter_for_the_whole_body_points_to_flatten() {
    for (kind, name) in [("buy", "order"), ("store", "body"), ("tally", "payload")] {
        let expected = format!(
            "`{kind}`: the field `{name}` is missing; the message has `item`. Each parameter is a field of the body. If `{name}` is meant to \
             be the whole body, mark it `#[field(flatten)]`"
        );
        assert_eq!(error(&json!({"type": kind, "item": 1})), expected);
    }
}

#[test]
fn an_ordinary_missing_field_gets_no_advice() {
    for (kind, name) in [("cas", "from"), ("post", "body"), ("buy", "order"), ("list_items", "max_count")] {
        let expected = format!("`{kind}`: the field `{name}` is missing; the message has `title`");
        assert_eq!(error(&json!({"type": kind, "title": 1})), expected);
    }

    assert_eq!(error(&json!({"type": "store"})), "`store`: the field `body` is missing");
    assert_eq!(
        error(&json!({"type": "list_items", "min_count": 1})),
        "`list_items`: the field `max_count` is missing; the message has `min_count`"
    );
}

#[test]
fn a_field_in_another_case_style_points_to_renaming() {
    let advice = |attribute| {
        format!(
            r#"The handler reads `max_count`, but the message has `maxCount`: use `rename_all = "camelCase"` for all fields, or `#[{attribute}(rename = "maxCount")]` for this one"#
        )
    };

    assert_eq!(
        error(&json!({"type": "list_items", "maxCount": 1})),
        format!(
            "`list_items`: the field `max_count` is missing; the message has `maxCount`. {}",
            advice("field")
        )
    );
    assert_eq!(
        error(&json!({"type": "order", "item": "pen", "maxCount": 1})),
        format!("`order`: missing field `max_count`. {}", advice("serde"))
    );
}

#[test]
fn an_enum_for_a_list_points_to_a_tuple() {
    assert_eq!(
        error(&json!({"type": "txn", "txn": [["r", 1, null]]})),
        r#"`txn`: the field `txn[0][0]`: expected value. The parameter has an enum there, which serde reads only from a string or an object. For a list such as `["r", 1, null]`, use a tuple, as in `(String, u64, Option<u64>)`"#
    );
    assert_eq!(
        error(&json!({"type": "txn", "txn": ["r"]})),
        "`txn`: the field `txn[0]`: unknown variant `r`, expected `Read`"
    );
}

#[test]
fn a_misspelt_field_is_logged_once() {
    let (text, logs) = refused(&json!({"type": "list_items", "max_cuont": 1}));
    let advice = r#"refused `list_items`. The handler reads `max_count`, but the message has `max_cuont`: correct one of these names, or use `#[field(rename = "max_cuont")]`"#;

    assert_eq!(text, "`list_items`: the field `max_count` is missing; the message has `max_cuont`");
    assert_eq!(logs, [advice]);
}

#[test]
fn a_type_like_that_of_a_handler_is_logged_once() {
    let cases = [
        (
            "listItems",
            r#"The method `list_items` handles `list_items`: correct one of these names, or add `name = "listItems"` to its annotation"#,
        ),
        (
            "count",
            "The method `count` of a part handles `stock.count`: send that type, or remove the part's prefix",
        ),
    ];

    for (kind, advice) in cases {
        let expected =
            (format!("this node has no handler for `{kind}`"), vec![format!("refused `{kind}`. {advice}")]);
        assert_eq!(refused(&json!({"type": kind})), expected);
    }
    assert_eq!(error(&json!({"type": "but"})), "this node has no handler for `but`");
}

#[test]
fn the_logged_error_of_a_one_way_message_has_the_advice() {
    let mut node = TestNode::<Shop>::new("n1", ["n1", "n2"]);
    node.send("n2", json!({"type": "gossip"}));

    let error = "malformed-request (12): `gossip`: the field `src` is missing";
    assert_eq!(node.logs(), [format!("failed while handling `gossip` from n2: {error}. {SENDER}")]);
}

#[test]
fn peers_and_the_callers_of_a_service_get_no_advice() {
    let init = json!({"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"], "msg_id": 1});
    let mut of_host = init.clone();
    of_host["$deployment"] = json!({});

    for (starter, init, caller) in [("c0", &init, "n2"), ("c0", &of_host, "c1"), ("n1", &init, "c1")] {
        let mut host = Host::<Shop>::new();
        host.line(json!({"src": starter, "dest": "n1", "body": init}).to_string());
        let sent = host
            .line(json!({"src": caller, "dest": "n1", "body": {"type": "greet", "msg_id": 2}}).to_string());

        let reply: Value = serde_json::from_str(&sent[0]).unwrap();
        assert_eq!(reply["body"]["text"], "`greet`: the field `src` is missing");
        assert_eq!(host.logs(), [format!("refused `greet`. {SENDER}")]);
    }
}

#[test]
fn a_flattened_parameter_is_told_that_a_field_is_reserved() {
    assert_eq!(
        error(&json!({"type": "draw", "radius": 3})),
        "`draw`: the field `type` is reserved by Maelstrom's protocol, so a flattened parameter never gets it: it selects the handler, so \
         write a handler for each variant, or use another name, as in `#[serde(tag = \"kind\")]`"
    );
    assert_eq!(
        error(&json!({"type": "number", "item": "pen"})),
        "`number`: the field `msg_id` is reserved by Maelstrom's protocol, so a flattened parameter never gets it: the runtime matches \
         requests and replies, so remove the field"
    );
}

#[test]
fn a_nested_type_is_not_reserved() {
    let shape = json!({"radius": 3});

    assert_eq!(
        error(&json!({"type": "paint", "kind": "Single", "shape": shape})),
        "`paint`: missing field `type`"
    );
    assert_eq!(
        error(&json!({"type": "frame", "shape": shape})),
        "`frame`: the field `shape`: missing field `type`"
    );
}
