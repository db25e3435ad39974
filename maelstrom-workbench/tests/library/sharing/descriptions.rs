//! Tests the text of `describe`, and validates the journals of runs against its schema with an independent
//! validator.

use std::collections::{BTreeMap, BTreeSet};

use expect_test::expect;
use jsonschema::Validator;
use maelstrom::{Bytes, Context, Error, Gossip, NodeId, Pairs, Part, RawMessage, Result, describe};
use maelstrom_workbench::{AnyCall, Simulation, random::Stream};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Item {
    name: String,
    /// It is written with fewer fields than its type has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    parts: Vec<Item>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Größe<a/b~1 100%>")]
pub(crate) enum State {
    Closed,
    Open { since: u64 },
    Full(Item),
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Page<u32>")]
pub(crate) struct Page {
    offset: u32,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct SoldOut {
    back_in: u8,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Secret(u8);

// A description sees through these.
type Shelves = Pairs<BTreeMap<(u8, u8), bool>>;
type Depth = Option<u8>;
type Done = Result<()>;

impl From<SoldOut> for Error {
    fn from(_: SoldOut) -> Self {
        Self::precondition_failed("sold out")
    }
}

/// What customers can ask.
#[maelstrom::protocol]
pub(crate) trait Catalogue {
    /// Finds an item.
    ///
    /// The name must be exact.
    #[rpc(reply(item, seller), alias = "lookup")]
    fn find(
        &self,
        /// In English.
        #[field(alias = "title")]
        name: String,
        depth: Depth,
    ) -> (Option<Item>, NodeId);

    #[rpc(typed_error)]
    fn buy(&mut self, #[field(default)] count: u32) -> Result<(), SoldOut>;

    #[message(reliable)]
    fn restock(&mut self, item: Item);
}

#[derive(Debug, Default)]
pub(crate) struct Stock;

/// Each shape that a message can have.
#[maelstrom::node]
impl Stock {
    #[rpc]
    fn state(&self, choice: u64) -> State {
        match choice % 3 {
            0 => State::Closed,
            1 => State::Open { since: choice },
            _ => State::Full(item(choice)),
        }
    }

    #[rpc]
    fn first(&self, choice: u64) -> Option<Item> {
        (choice > 1).then(|| item(choice))
    }

    #[rpc]
    fn counts(&self, #[field(flatten)] page: Page, choice: u64) -> Option<BTreeMap<u64, u32>> {
        (choice > 0).then(|| (1..choice).map(|key| (key, page.offset)).collect())
    }

    #[rpc]
    fn label(
        &self,
        #[field(flatten)] _page: Page,
        #[field(flatten)] labels: BTreeMap<String, bool>,
    ) -> BTreeMap<String, bool> {
        labels
    }

    #[rpc(reply(photo, shelves))]
    fn scan<'m>(&self, photo: &'m Bytes, shelves: &[(u8, u8)]) -> (&'m Bytes, Shelves) {
        (photo, shelves.iter().map(|shelf| (*shelf, true)).collect())
    }

    #[message(optional)]
    fn whisper(&self, _secret: Secret, #[field(with = maelstrom::pairs)] _seen: BTreeMap<u8, u8>) {}
}

#[derive(Debug, Default)]
pub(crate) struct Shop {
    stock: Part<Stock>,
    names: Gossip<BTreeSet<String>>,
}

#[maelstrom::node(protocols(Catalogue), parts(stock: Stock as "stock."), gossip(names))]
impl Shop {}

#[maelstrom::handlers]
impl Catalogue for Shop {
    fn find(&self, ctx: &Context<Self>, _name: String, depth: Option<u8>) -> (Option<Item>, NodeId) {
        (depth.map(|depth| item(depth.into())), ctx.id().clone())
    }

    fn buy(&mut self, ctx: &Context<Self>, count: u32) -> Result<(), SoldOut> {
        let others = ctx.peers(ctx.others());
        others.catalogue().restock(item(count.into())).unwrap();
        others.stock().whisper(Secret(1), BTreeMap::from([(1, 2)]));

        if count > 1 { Err(SoldOut { back_in: 3 }) } else { Ok(()) }
    }

    fn restock(&mut self, item: Item) {
        self.names.insert(item.name);
    }
}

fn item(depth: u64) -> Item {
    Item { name: format!("item {depth}"), parts: (0..depth).map(item).collect() }
}

pub(crate) fn any_call(shop: ShopClient<'_, NodeId>, random: &mut Stream) -> AnyCall {
    let (catalogue, stock) = (shop.catalogue(), shop.stock());
    let choice = random.below(4);
    let small = u8::try_from(choice).unwrap();

    match random.below(8) {
        0 => catalogue.find("a".into(), small.checked_sub(1)).into(),
        1 => catalogue.buy(small.into()).into(),
        2 => stock.state(choice).into(),
        3 => stock.first(choice).into(),
        4 => stock.counts(Page { offset: 2 }, choice).into(),
        5 => {
            stock.label(Page { offset: 2 }, (0..choice).map(|key| (format!("k{key}"), true)).collect()).into()
        }
        6 => stock.scan(&Bytes::new([small]), &[(small, 1)]).into(),
        _ => stock.scan(&Bytes::new([small]).described("a photo"), &[]).into(),
    }
}

pub(crate) fn validator(schema: &Value) -> Validator {
    assert!(jsonschema::meta::is_valid(schema));
    jsonschema::validator_for(schema).unwrap()
}

#[test]
fn the_schema_allows_every_message_of_a_run() {
    let schema = describe::<Shop>().json_schema();
    let validator = validator(&schema);

    let simulation = Simulation::<Shop>::without_model().nodes(2).load(any_call).rate(50.0);
    let run = simulation.always("it runs", |_| true).journal().run_seed(0);

    let mut kinds = BTreeSet::new();
    for event in &run.journal {
        let message: Value = serde_json::from_str(&event.line).unwrap();

        assert!(validator.is_valid(&message["body"]), "{message}");
        kinds.insert(message["body"]["type"].as_str().unwrap().to_owned());
    }

    // No node sends an alias, and a reliable message is within another.
    let titles = schema["anyOf"].as_array().unwrap().iter().map(|body| body["title"].as_str().unwrap());
    let unseen: Vec<&str> = titles.filter(|title| !kinds.contains(*title)).collect();
    assert_eq!(unseen, ["lookup", "lookup_ok", "restock"]);
}

#[test]
fn the_schema_refuses_what_the_node_refuses() {
    let validator = validator(&describe::<Shop>().json_schema());

    for (body, is_valid) in [
        (json!({"type": "find", "name": "a"}), true),
        (json!({"type": "lookup", "title": "a", "later": 1}), true),
        (json!({"type": "buy"}), true),
        (json!({"type": "stock.counts", "offset": 1, "choice": 1}), true),
        (json!({"type": "stock.counts", "offset": u32::MAX, "choice": 1}), true),
        (json!({"type": "stock.counts", "offset": 1_u64 << 32, "choice": 1}), false),
        (json!({"type": "find"}), false),
        (json!({"type": "find", "name": "a", "title": "a"}), false),
        (json!({"type": "find", "name": 1}), false),
        (json!({"type": "find", "name": "a", "depth": 256}), false),
        (json!({"type": "state", "choice": 1}), false),
        (json!({"type": "stock.counts", "choice": 1}), false),
        (json!({"type": "stock.counts", "offset": "1", "choice": 1}), false),
        (json!({"type": "stock.scan", "photo": 7, "shelves": []}), false),
    ] {
        let reply = maelstrom::testing::TestNode::<Shop>::new("n0", ["n0"]).request(body.clone());

        assert_eq!((validator.is_valid(&body), reply.is_ok()), (is_valid, is_valid), "{body}");
    }
}

#[derive(Debug, Default)]
struct Printer;

#[maelstrom::node]
impl Printer {
    #[rpc(reply(text))]
    fn print(&self, unsigned: (u16, u32, u64, usize), signed: (i16, i32, i64, isize)) -> String {
        format!("{unsigned:?} {signed:?}")
    }
}

#[test]
fn the_schema_has_the_range_of_each_integer() {
    let schema = describe::<Printer>().json_schema();
    let limits = |field: &str, limit: &str| -> Value {
        let items = schema["anyOf"][0]["properties"][field]["prefixItems"].as_array().unwrap();
        items.iter().map(|item| item[limit].clone()).collect()
    };

    assert_eq!(limits("unsigned", "minimum"), json!([0, 0, 0, 0]));
    assert_eq!(limits("unsigned", "maximum"), json!([u16::MAX, u32::MAX, u64::MAX, usize::MAX]));
    assert_eq!(limits("signed", "minimum"), json!([i16::MIN, i32::MIN, i64::MIN, isize::MIN]));
    assert_eq!(limits("signed", "maximum"), json!([i16::MAX, i32::MAX, i64::MAX, isize::MAX]));
}

#[test]
fn the_schema_refuses_wrong_replies_and_batches() {
    let validator = validator(&describe::<Shop>().json_schema());

    for body in [
        json!({"type": "find_ok", "item": {"parts": []}, "seller": "n0"}),
        json!({"type": "find_ok", "item": null}),
        json!({"type": "state_ok"}),
        json!({"type": "state_ok", "Open": {"since": "today"}}),
        json!({"type": "state_ok", "$value": "Ajar"}),
        json!({"type": "first_ok", "name": 1}),
        json!({"type": "counts_ok", "1": "many"}),
        json!({"type": "scan_ok", "photo": "", "shelves": {}}),
        json!({"type": "$reliable", "stream": 1, "first": 0, "messages": [{"type": "restock"}]}),
    ] {
        assert!(!validator.is_valid(&body), "{body}");
    }
}

#[test]
fn the_schema_says_which_fields_it_does_not_know() {
    let schema = describe::<Stock>().json_schema();
    let whisper = schema["anyOf"].as_array().unwrap().iter().find(|body| body["title"] == "whisper").unwrap();

    assert_eq!(schema["description"], "Each shape that a message can have.");
    assert_eq!(
        whisper["properties"]["secret"],
        json!({"$comment": "Any value is allowed: the schema of `Secret` is not known."})
    );
}

#[maelstrom::protocol]
trait Slot<V: Serialize + DeserializeOwned + JsonSchema> {
    #[rpc]
    fn fill(&mut self, value: Vec<V>) -> Done;
}

#[test]
fn type_arguments_are_described() {
    let description = describe::<dyn Slot<u8>>();
    let validator = validator(&description.json_schema());

    let fill = r#"request: {"type": "fill", "value": Vec<u8>}
  reply:   {"type": "fill_ok"}"#;
    assert!(description.to_string().contains(fill), "{description}");

    assert!(validator.is_valid(&json!({"type": "fill", "value": [255]})));
    assert!(!validator.is_valid(&json!({"type": "fill", "value": [256]})));
    assert!(validator.is_valid(&json!({"type": "fill_ok", "in_reply_to": 1})));
}

#[derive(Default)]
struct Proxy;

#[maelstrom::node]
impl Proxy {
    #[rpc]
    fn ping(&self, _count: u8) {}

    #[fallback]
    fn forward(&self, _message: &RawMessage<'_>) {}
}

#[test]
fn a_fallback_allows_only_undeclared_types() {
    let validator = validator(&describe::<Proxy>().json_schema());

    assert!(validator.is_valid(&json!({"type": "anything"})));
    assert!(!validator.is_valid(&json!({"type": "ping"})));
    assert!(!validator.is_valid(&json!({"type": "error"})));
    assert!(describe::<Proxy>().to_string().contains("It also handles messages of other types"));
}

#[test]
fn the_text_has_each_message_with_its_comments() {
    expect![[r#"
        Catalogue
          What customers can ask.

        find
          Finds an item.

          The name must be exact.
          request: {"type": "find", "name": String, "depth"?: Option<u8>}
          reply:   {"type": "find_ok", "item": Option<Item>, "seller": NodeId}
          name:
            In English.
            Also read as "title".

        lookup
          Finds an item.

          The name must be exact.
          request: {"type": "lookup", "name": String, "depth"?: Option<u8>}
          reply:   {"type": "lookup_ok", "item": Option<Item>, "seller": NodeId}
          name:
            In English.
            Also read as "title".

        buy
          request: {"type": "buy", "count"?: u32}
          reply:   {"type": "buy_ok"}
          an error may also have: "detail": SoldOut

        restock
          one-way, within `$reliable`: {"type": "restock", "item": Item}

        A request also has a number `msg_id`, which its reply repeats as `in_reply_to`.
        Any request can be answered with {"type": "error", "code": i64, "text": String}.
        Types are Rust's. A field with `?` may be absent, and `...` stands for the fields of a value.
        A value without fields, such as a unit variant, is in one field instead: `$value` in a reply, or `$` and its parameter's name."#]]
    .assert_eq(&describe::<dyn Catalogue>().to_string());
    expect![[r#"
        Stock
          Each shape that a message can have.

        state
          request: {"type": "state", "choice": u64}
          reply:   {"type": "state_ok", ...State}

        first
          request: {"type": "first", "choice": u64}
          reply:   {"type": "first_ok", ...Option<Item>}

        counts
          request: {"type": "counts", ...Page, "choice": u64}
          reply:   {"type": "counts_ok", ...Option<BTreeMap<u64, u32>>}

        label
          request: {"type": "label", ...Page, ...BTreeMap<String, bool>}
          reply:   {"type": "label_ok", ...BTreeMap<String, bool>}

        scan
          request: {"type": "scan", "photo": Bytes, "shelves": [(u8, u8)]}
          reply:   {"type": "scan_ok", "photo": Bytes, "shelves": Pairs<BTreeMap<(u8, u8), bool>>}

        whisper
          one-way: {"type": "whisper", "secret": Secret, "seen": BTreeMap<u8, u8> in its own encoding}

        A request also has a number `msg_id`, which its reply repeats as `in_reply_to`.
        Any request can be answered with {"type": "error", "code": i64, "text": String}.
        Types are Rust's. A field with `?` may be absent, and `...` stands for the fields of a value.
        A value without fields, such as a unit variant, is in one field instead: `$value` in a reply, or `$` and its parameter's name."#]]
    .assert_eq(&describe::<Stock>().to_string());
}

#[derive(Serialize, Deserialize, JsonSchema)]
struct Window {
    limit: Option<u8>,
}

#[maelstrom::protocol(deny_unknown_fields)]
trait Strict {
    #[rpc]
    fn list(&self, #[field(alias = "from")] start: Option<u8>, #[field(flatten)] window: Window);
}

#[test]
fn the_schema_denies_unknown_fields_if_the_node_does() {
    let validator = validator(&describe::<dyn Strict>().json_schema());

    for name in ["start", "from", "limit", "msg_id", "$optional"] {
        assert!(validator.is_valid(&json!({"type": "list", name: 1})), "{name}");
    }
    assert!(!validator.is_valid(&json!({"type": "list", "limt": 1})));
    assert!(!validator.is_valid(&json!({"type": "list", "limit": "one"})));
    assert!(validator.is_valid(&json!({"type": "list_ok", "more": 1})));
}
