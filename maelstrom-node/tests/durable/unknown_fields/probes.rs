//! The check for unknown fields on moved values, long strings, and types whose serde attributes are hard to probe.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::driver_api::steps::{Defaults, Schema, round_trip};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Job, replace};

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)] $item)* };
}

types! {
    struct Task { id: u64, tries: u8 }
    #[serde(default)]
    struct Board { pending: Vec<Task>, queued: BTreeSet<Task>, current: Option<Task>, done: Vec<Task>, ids: Vec<Job> }
    enum Phase { #[default] Idle, Pending(Task), Running(Task), Done(Job) }
}

#[test]
fn a_value_that_is_changed_and_moved_is_not_removed() {
    let task = |id: u64, tries: u8| json!({"id": id, "tries": tries});
    let marked = json!({"id": 1, "tries": 0, "limit": 7});

    let stored = json!({"pending": [task(2, 0), marked], "current": task(3, 0), "done": [task(4, 0)]});
    for (pending, current, done, is_refused) in [
        (vec![task(2, 0)], task(3, 0), vec![task(4, 0), task(1, 1)], true),
        (vec![task(2, 0)], task(3, 0), vec![task(1, 1)], true),
        (vec![task(2, 0)], task(1, 1), vec![task(4, 0)], true),
        (vec![task(2, 0)], task(3, 0), vec![task(4, 0)], false),
        (vec![task(2, 0)], task(3, 1), vec![task(4, 1)], false),
        (vec![], task(3, 0), vec![task(4, 0), task(2, 0)], false),
    ] {
        let new = json!({"pending": pending, "current": current, "done": done, "ids": [{"id": 1}]});
        let expected = is_refused.then_some("value.pending[].limit");
        assert_eq!(replace::<Value, Board>(&stored, &new).as_deref(), expected, "{new}");
    }

    // The set writes its elements in another order.
    let stored = json!({"queued": [task(2, 0), marked]});
    let drained = json!({"done": [task(1, 1), task(2, 1)]});
    assert_eq!(replace::<Value, Board>(&stored, &drained).unwrap(), "value.queued[].limit");
    assert_eq!(replace::<Value, Board>(&stored, &json!({})), None);

    let stored = json!({"Pending": marked});
    assert_eq!(
        replace::<Value, Phase>(&stored, &json!({"Running": task(1, 1)})).unwrap(),
        "value.Pending.limit"
    );
    assert_eq!(replace::<Value, Phase>(&stored, &json!({"Done": {"id": 1}})), None);
}

/// Returns the declarations that a type makes for a value, each as its path and its default.
fn declarations<T: super::Stored>(value: &Value) -> Vec<String> {
    let mut schema = Schema::new(round_trip::<T>);
    let own = schema.round_trip(&value.to_string()).unwrap();

    let declarations = schema.undeclared_defaults(&own, &Defaults::default());
    let texts = declarations.iter().map(|it| json!(it)).map(|it| format!("{}={}", it["path"], it["value"]));
    texts.map(|text| text.replace(['\\', '"'], "")).collect()
}

/// Returns the paths of the unknown data in a text. An undecided check has the empty path.
fn unknown<T: super::Stored>(given: &str) -> Vec<String> {
    let mut schema = Schema::new(round_trip::<T>);
    let own = schema.round_trip(given).unwrap();

    let texts = maelstrom::driver_api::steps::Comparison { given, own: &own, defaults: &Defaults::default() };
    schema.unknown(texts, 9).into_iter().map(|unknown| unknown.path).collect()
}

const NONE: [&str; 0] = [];

macro_rules! article {
    ($($field:ident)*) => {
        const SHORT_FIELDS: &[&str] = &[$(stringify!($field)),*];
        types! { struct Article<B> { body: B, digest: [u8; 8], $(#[serde(default)] $field: String),* } }
    };
}

article!(a b c d e f g h i j k l m n o p q r s t);

types! {
    /// A text that can't be shortened.
    #[serde(try_from = "String")]
    struct Sentence(String);
}

impl TryFrom<String> for Sentence {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if text.ends_with('.') { Ok(Self(text)) } else { Err("no full stop") }
    }
}

#[test]
fn a_long_string_does_not_use_up_the_probes() {
    let article = |repeats: usize| {
        let mut article = json!({"body": "é\"\n😀.".repeat(repeats), "digest": vec![0; 8]});
        for field in SHORT_FIELDS {
            article[field] = json!("café");
        }
        article
    };
    let respelt = |article: &Value| article.to_string().replace("café", r"caf\u00e9");
    let (mut long, mut short) = (article(80_000), article(1_000));

    assert_eq!(declarations::<Article<String>>(&long).len(), SHORT_FIELDS.len());
    assert_eq!(unknown::<Article<String>>(&respelt(&long)), NONE);
    assert_eq!(unknown::<Article<Sentence>>(&respelt(&short)), NONE);

    (long["z"], short["z"]) = (json!(1), json!(1));
    assert_eq!(unknown::<Article<String>>(&respelt(&long)), [".z"]);
    assert_eq!(unknown::<Article<Sentence>>(&respelt(&short)), [".z"]);
}

#[test]
fn an_escaped_key_does_not_use_up_the_probes() {
    let map = |last: Value| {
        let entry = |key: usize| (format!("é{key}{}", "x".repeat(4_000)), json!({"id": 1}));
        let map: BTreeMap<String, Value> = (0..47).map(entry).chain([("é".to_owned(), last)]).collect();
        json!(map).to_string().replace('é', r"\u00e9")
    };

    assert_eq!(unknown::<BTreeMap<String, Job>>(&map(json!({"id": 1}))), NONE);
    assert_eq!(unknown::<BTreeMap<String, Job>>(&map(json!({"id": 1, "limit": 7}))), [".é.limit"]);
}

types! {
    enum Shape { #[default] Point, Circle { #[serde(default)] size: u8 }, Square { #[serde(default = "super::seven")] size: u8 } }
    struct Figure<S> { #[serde(flatten)] shape: S }
    struct NewFigure<S> { #[serde(flatten)] shape: S, #[serde(default)] hidden: bool }
}

#[test]
fn a_flattened_enum_is_not_a_map() {
    let figures = json!([{"Circle": {}}, {"Square": {}}]);
    let expected = ["[null,Circle,size]=0", "[null,Square,size]=7", "[null,hidden]=false"];

    assert_eq!(declarations::<Vec<NewFigure<Shape>>>(&figures), expected);
    assert_eq!(declarations::<Vec<NewFigure<Option<Shape>>>>(&figures), expected);
    assert_eq!(declarations::<BTreeMap<u8, Shape>>(&json!({"1": figures[0]})), ["[null,Circle,size]=0"]);

    for (hidden, expected) in [(false, None), (true, Some("value.hidden"))] {
        let stored = json!({"Circle": {}, "hidden": hidden});
        assert_eq!(replace::<NewFigure<Shape>, Figure<Shape>>(&stored, &figures[1]).as_deref(), expected);
    }
}

types! {
    #[serde(try_from = "String")]
    struct Code(String);
    struct Route { from: Code, to: Code, #[serde(default)] stops: u8 }

    /// An untagged enum hides why a text is refused, so the codes look like tags.
    #[serde(untagged)]
    enum Trip { #[default] Unplanned, Planned(Route) }

    #[serde(tag = "kind")]
    enum Fare { #[default] Free, Day { #[serde(default)] zones: u8 }, Week { #[serde(default = "super::seven")] zones: u8 } }
    struct Ticket { id: u64, #[serde(flatten)] fare: Fare }
}

impl TryFrom<String> for Code {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if text.starts_with("id-") { Ok(Self(text)) } else { Err("no prefix") }
    }
}

fn routes(count: usize) -> Value {
    let route = |n: usize| json!({"from": format!("id-{}", n / 50), "to": format!("id-{}", n % 50)});
    (0..count).map(route).collect()
}

#[test]
fn a_validated_string_is_not_a_tag() {
    assert_eq!(declarations::<Vec<Route>>(&routes(200)), ["[null,stops]=0"]);

    // The tag of a flattened enum is not the first field.
    assert_eq!(
        declarations::<Vec<Ticket>>(&json!([{"id": 1, "kind": "Day"}, {"id": 2, "kind": "Week"}])),
        ["[null,[kind,Day],zones]=0", "[null,[kind,Week],zones]=7"]
    );
}

#[test]
fn the_number_of_declarations_is_bounded() {
    assert_eq!(declarations::<Vec<Trip>>(&routes(2_500)).len(), 2_048);
}

types! {
    #[serde(tag = "kind")]
    struct Label { id: u64, #[serde(skip_deserializing)] uses: u8 }

    #[serde(tag = "kind")]
    enum Mark { #[default] Blank, Plain { id: u64 }, Capped { limit: Option<u8> } }
}

#[test]
fn a_field_that_is_only_written_is_known_within_a_set() {
    let label = |id: u64| json!({"kind": "Label", "id": id, "uses": 3});
    let mut labels = json!([label(2), label(1)]);
    assert_eq!(unknown::<BTreeSet<Label>>(&labels.to_string()), NONE);

    labels[1]["limit"] = json!(7);
    assert_eq!(unknown::<BTreeSet<Label>>(&labels.to_string()), ["[].limit"]);

    // Another element writes a field with the name of the unknown one.
    let marks = json!([{"kind": "Capped"}, {"kind": "Plain", "id": 1, "limit": 7}]);
    assert_eq!(unknown::<BTreeSet<Mark>>(&marks.to_string()), ["[].limit"]);
}

thread_local! {
    static PARSED: std::cell::RefCell<BTreeSet<String>> = const { std::cell::RefCell::new(BTreeSet::new()) };
}

types! {
    #[serde(from = "String")]
    struct Name(String);
}

impl From<String> for Name {
    fn from(text: String) -> Self {
        PARSED.with_borrow_mut(|parsed| parsed.insert(text.clone()));
        Self(text)
    }
}

#[test]
fn a_parser_gets_no_probe_for_a_string_that_is_written_back() {
    assert_eq!(unknown::<BTreeSet<Name>>(r#"["b","a"]"#), NONE);
    assert_eq!(unknown::<Vec<Name>>(r#"["\u0061"]"#), NONE);
    assert_eq!(unknown::<BTreeSet<BTreeMap<Name, u8>>>(r#"[{"b":1},{"a":1}]"#), NONE);

    assert_eq!(Vec::from_iter(PARSED.take()), ["a", "b"]);
}
