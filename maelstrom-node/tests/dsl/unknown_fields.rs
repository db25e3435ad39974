//! `deny_unknown_fields`, and the same rule for requests over HTTP.

use std::collections::BTreeMap;

use maelstrom::{ErrorCode, Part, RawMessage};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::start;

#[derive(Serialize, Deserialize)]
struct Page {
    #[serde(alias = "max")]
    limit: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "by", deny_unknown_fields)]
enum Order {
    Age { limit: Option<u64> },
}

#[maelstrom::protocol]
trait Audit {
    #[rpc]
    fn audit(&self, year: Option<u64>);
}

#[derive(Default)]
struct Ledger;

#[maelstrom::node]
impl Ledger {
    #[rpc]
    fn book(_cents: Option<u64>) {}

    #[rpc(deny_unknown_fields)]
    fn close(_year: Option<u64>) {}
}

#[derive(Default)]
struct Till {
    ledger: Part<Ledger>,
    runs: usize,
}

#[maelstrom::node(deny_unknown_fields, rename_all = "camelCase", parts(ledger: Ledger as "ledger."), protocols(Audit))]
impl Till {
    #[rpc(alias = "take")]
    fn capture(
        &mut self,
        _hold_id: Option<u64>,
        #[field(rename = "cents", alias = "sum")] _amount: Option<u64>,
    ) {
        self.runs += 1;
    }

    #[rpc]
    fn list(_year: Option<u64>, #[field(flatten)] _page: Page) {}

    #[rpc]
    fn label(#[field(flatten)] _labels: BTreeMap<String, u64>) {}

    #[rpc]
    fn sort(#[field(flatten)] _order: Order) {}

    #[rpc(overrides = ledger)]
    fn close() {}

    #[message(optional)]
    fn beep(&mut self) {
        self.runs += 1;
    }

    #[fallback]
    fn other(&mut self, _message: &RawMessage<'_>) {
        self.runs += 1;
    }
}

#[maelstrom::handlers]
impl Audit for Till {
    fn audit(&self, _year: Option<u64>) {}
}

#[test]
fn each_handler_accepts_exactly_its_own_names() {
    let names = ["holdId", "hold_id", "cents", "sum", "amount", "year", "limit", "max", "page", ""];
    let accepted: [(&str, &[&str]); 7] = [
        ("capture", &["holdId", "cents", "sum"]),
        ("take", &["holdId", "cents", "sum"]),
        ("list", &["year", "limit", "max"]),
        ("label", &names),
        ("audit", &["year"]),
        ("ledger.book", &["cents"]),
        ("ledger.close", &["year"]),
    ];
    let mut node = start::<Till>();

    for (kind, own) in accepted {
        for name in names {
            let plain = json!({"type": kind, name: 5});
            let keyed =
                json!({"type": "$once", "key": plain.to_string(), "generated": true, "request": plain});
            let expected = (!own.contains(&name)).then_some(ErrorCode::MalformedRequest);
            let over_http =
                json!({"type": "$once", "key": format!("{kind}/{name}"), "http": true, "request": plain});

            for request in [plain, keyed, over_http] {
                assert_eq!(node.request(&request).err().map(|error| error.code()), expected, "{request}");
            }
        }
    }
}

#[test]
fn the_error_names_the_field_and_the_known_ones() {
    let mut node = start::<Till>();
    let mut refusal = |request: Value| node.request(request).unwrap_err().text().to_owned();

    assert_eq!(
        refusal(json!({"type": "capture", "cent": 5})),
        "`capture`: unknown field `cent`, expected one of `cents`, `holdId`, `sum`"
    );
    assert_eq!(refusal(json!({"type": "audit", "yr": 5})), "`audit`: unknown field `yr`, expected `year`");
    assert_eq!(refusal(json!({"type": "beep", "hz": 5})), "`beep`: unknown field `hz`, there are no fields");
    assert_eq!(node.state().runs, 0);
}

#[test]
fn a_flattened_value_that_gets_all_fields_decides_itself() {
    let mut node = start::<Till>();

    node.request(json!({"type": "sort", "by": "Age", "limit": 5})).unwrap();
    node.request(json!({"type": "sort", "by": "Age", "limt": 5})).unwrap_err();
}

#[test]
fn the_fields_of_the_runtime_and_of_a_fallback_are_accepted() {
    let mut node = start::<Till>();
    node.run(async |till| till.beep());
    node.send("c1", json!({"type": "anything", "at": "all"}));

    assert_eq!(node.state().runs, 2);
}

#[test]
fn the_option_of_one_handler_leaves_the_others_alone() {
    let mut node = start::<Ledger>();

    node.request(json!({"type": "book", "cent": 5})).unwrap();
    node.request(json!({"type": "close", "cent": 5})).unwrap_err();
}

#[test]
fn a_request_over_http_needs_no_option_and_its_refusal_leaves_the_key_unused() {
    let mut node = start::<Ledger>();
    let mut book = |field: &str, is_from_http: bool| {
        let request = json!({"type": "book", field: 5});
        let keyed = json!({"type": "$once", "key": "k", "request": request, "http": is_from_http});

        node.request(keyed).err().map(|error| error.to_string())
    };
    let refusal = "malformed-request (12): `book`: unknown field `cent`, the nearest known one is `cents`";

    assert_eq!(book("cent", true).as_deref(), Some(refusal));
    assert_eq!(book("cents", true), None);

    // With another digest, the key would belong to another request.
    assert_eq!(book("cents", false), None);
}

#[test]
fn a_typed_client_with_a_key_may_send_unknown_fields() {
    let mut node = start::<Ledger>();
    let keyed = json!({"type": "$once", "key": "k", "request": {"type": "book", "cent": 5}});

    assert_eq!(node.request(keyed).unwrap()["type"], "book_ok");
}

#[derive(Serialize, Deserialize)]
struct Line {
    #[serde(alias = "name")]
    item: String,
    count: Option<u64>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    notes: BTreeMap<String, Value>,
    state: Option<State>,
}

#[derive(Serialize, Deserialize)]
enum State {
    Open,
    #[serde(other)]
    Other,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Command {
    Order { count: Option<u64> },
    Cancel { line: Option<Line> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
struct Parcel {
    line: Option<Line>,
}

#[derive(Default)]
struct Shop;

#[maelstrom::node]
impl Shop {
    #[rpc]
    fn order(_lines: &[Line], _year: Option<u64>) {}

    #[rpc]
    fn command(_year: Option<u64>, #[field(flatten)] _command: Command) {}

    #[rpc]
    fn ship(#[field(flatten)] _parcel: Parcel) {}

    #[rpc(deny_unknown_fields)]
    fn ship_strictly(#[field(flatten)] _parcel: Parcel) {}

    #[rpc(reply(labels))]
    fn label(#[field(flatten)] labels: BTreeMap<String, u64>) -> usize {
        labels.len()
    }
}

#[test]
fn a_request_over_http_may_have_no_unknown_field_at_any_depth() {
    let lines = |line: Value| json!({"type": "order", "lines": [{"item": "tea"}, line]});
    let cases = [
        (
            lines(json!({"item": "tea", "cuont": 5})),
            Some("`lines[].cuont`, the nearest known one is `count`"),
        ),
        (lines(json!({"item": "tea", "count": 5, "state": null, "x": 0})), Some("`lines[].x`")),
        (lines(json!({"name": "tea", "cuont": null, "notes": {}, "state": "Lost"})), None),
        (lines(json!({"item": "tea", "notes": {"any": {"thing": 1}}})), None),
        (json!({"type": "order", "lines": [], "yaer": null}), None),
        (json!({"type": "command", "kind": "Order", "count": 5, "year": 1}), None),
        (
            json!({"type": "command", "kind": "Order", "cuont": 5}),
            Some("`cuont`, the nearest known one is `count`"),
        ),
        (json!({"type": "command", "kind": "Cancel", "line": null, "count": 5}), Some("`count`")),
        (json!({"type": "ship", "kind": "Parcel"}), None),
        (json!({"type": "ship_strictly", "kind": "Parcel"}), None),
        (json!({"type": "ship", "kind": "Letter"}), Some("`kind`, the nearest known one is `line`")),
        (
            json!({"type": "ship", "line": {"item": "tea", "sate": "Open"}}),
            Some("`line.sate`, the nearest known one is `state`"),
        ),
        (json!({"type": "label", "a": 1}), None),
    ];
    let mut node = start::<Shop>();

    for (plain, unknown) in cases {
        let keyed = json!({"type": "$once", "key": plain.to_string(), "http": true, "request": plain});
        let mut marked = plain.clone();
        marked["$http"] = true.into();
        let expected =
            unknown.map(|unknown| format!("`{}`: unknown field {unknown}", plain["type"].as_str().unwrap()));

        for request in [keyed, marked] {
            assert_eq!(
                node.request(&request).err().map(|error| error.text().to_owned()),
                expected,
                "{request}"
            );
        }
        node.request(&plain).unwrap();
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Payment {
    Sale {
        id: Option<u64>,
    },
    #[serde(other)]
    Other,
}

#[derive(Default)]
struct Books;

#[maelstrom::node]
impl Books {
    #[rpc]
    fn enter(_payments: Option<Vec<Payment>>, _line: Option<Line>) {}
}

#[test]
fn a_fallback_variant_takes_any_fields_over_http() {
    let refund = json!({"kind": "refund", "id": 1});
    let mut node = start::<Books>();

    for (field, value, unknown) in [
        ("payments", json!([refund]), None),
        (
            "payments",
            json!([refund, {"kind": "Sale", "di": 1}]),
            Some("`payments[].di`, the nearest known one is `id`"),
        ),
        (
            "line",
            json!({"item": "tea", "state": "Lost", "cuont": 1}),
            Some("`line.cuont`, the nearest known one is `count`"),
        ),
    ] {
        let error = node.request(json!({"type": "enter", field: value, "$http": true})).err();
        let expected = unknown.map(|unknown| format!("`enter`: unknown field {unknown}"));
        assert_eq!(error.map(|error| error.text().to_owned()), expected);
    }
}
