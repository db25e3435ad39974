//! Each kind of parameter gets values that the node can read, and all its variants and fields.

use std::{
    borrow::Cow, collections::BTreeMap, net::SocketAddr, num::NonZeroU8, sync::LazyLock, time::Duration,
};

use maelstrom::{Bytes, NodeId, Ulid};
use maelstrom_workbench::{OperationErrors, Report, Simulation};
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use serde_json::value::RawValue;

use super::{requests, sent};

#[derive(Serialize, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
enum Colour {
    Red,
    Blue,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Order {
    buyer_id: Ulid,
    #[serde(alias = "a", alias = "z")]
    colour: Colour,
    #[serde(alias = "b")]
    span: Span,
    discount: Option<Percent>,
}

#[derive(Serialize, Deserialize)]
#[serde(try_from = "u32")]
struct Percent(u32);

impl TryFrom<u32> for Percent {
    type Error = &'static str;

    fn try_from(number: u32) -> Result<Self, Self::Error> {
        (5..=95).contains(&number).then_some(Self(number)).ok_or("out of range")
    }
}

#[derive(Serialize, Deserialize)]
struct Ends {
    start: u8,
    end: u8,
}

#[derive(Serialize, Deserialize)]
#[serde(try_from = "Ends")]
struct Span(Ends);

impl TryFrom<Ends> for Span {
    type Error = &'static str;

    fn try_from(ends: Ends) -> Result<Self, Self::Error> {
        (ends.start < ends.end).then_some(Self(ends)).ok_or("empty")
    }
}

#[derive(Serialize, Deserialize)]
enum Expression {
    Zero,
    Not(Box<Expression>),
    Sum(Box<Expression>, Box<Expression>),
    All { terms: Vec<Expression> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Internal {
    Unit,
    Nested {
        list: Vec<Ends>,
        pair: (bool, Colour),
        inner: Adjacent,
        note: Option<Ulid>,
    },
    Newtype(Ends),
    Many {
        a: Colour,
        b: Colour,
        c: Colour,
        d: Colour,
        e: Colour,
        f: Colour,
        g: Colour,
        h: Colour,
        i: Colour,
        j: Colour,
        k: Colour,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "t", content = "c")]
enum Adjacent {
    Nothing,
    Number(i8),
    Record { text: String },
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Number(u8),
    Texts(Vec<String>),
}

#[derive(Serialize, Deserialize)]
struct Flat {
    name: String,
    #[serde(flatten)]
    rest: Internal,
}

#[derive(Serialize, Deserialize)]
struct Borrowed<'m> {
    text: &'m str,
}

fn not_empty<'de, D: Deserializer<'de, Error = serde_json::Error> + Copy>(
    input: D,
) -> Result<Vec<Ends>, D::Error> {
    Some(Vec::deserialize(input)?).filter(|list| !list.is_empty()).ok_or_else(|| D::Error::custom("empty"))
}

#[expect(clippy::unnecessary_wraps)]
fn length_of_json(json: &RawValue) -> serde_json::Result<usize> {
    Ok(json.get().len())
}

#[derive(Default)]
struct Reader;

#[maelstrom::node]
#[allow(unused_variables, clippy::many_single_char_names, clippy::too_many_arguments)]
impl Reader {
    #[rpc]
    fn scalars(&mut self, a: NonZeroU8, b: f32, c: char, d: SocketAddr, e: Bytes, f: Duration, g: u128) {}

    #[rpc]
    fn references(&mut self, a: &str, b: &[i16], c: Option<&str>, d: Borrowed<'_>, e: &RawValue) {}

    #[rpc]
    fn order(&mut self, order: Order) {}

    #[rpc]
    fn maps(
        &mut self,
        a: BTreeMap<u8, ((u8, u8), [bool; 2])>,
        b: BTreeMap<Colour, u8>,
        c: BTreeMap<Ulid, (u8, ())>,
    ) {
    }

    #[rpc]
    fn recursive(&mut self, a: Expression, b: serde_json::Value) {}

    #[rpc]
    fn tagged(&mut self, a: Internal, b: Untagged) {}

    #[rpc]
    fn flat(&mut self, #[field(flatten)] flat: Flat, #[field(rename = "n", default)] number: u8) {}

    #[rpc]
    fn encoded(
        &mut self,
        #[field(deserialize_with = not_empty)] a: Vec<Ends>,
        #[field(deserialize_with = length_of_json)] b: usize,
        #[field(with = maelstrom::pairs)] c: BTreeMap<(u8, bool), u8>,
    ) {
    }

    #[rpc]
    fn nodes(&mut self, node: NodeId, others: Vec<NodeId>) {}
}

static REPORT: LazyLock<Report> =
    LazyLock::new(|| Simulation::<Reader>::derived().nodes(2).seeds(0..16).run());

#[test]
fn the_node_can_read_nearly_each_request() {
    REPORT.assert_valid();

    // Among 3,000 calls, a few have twenty refused draws in a row, such as empty spans.
    let errors: Vec<_> = REPORT.runs().iter().flat_map(|run| OperationErrors::of(&run.history)).collect();
    let count: usize = errors.iter().flat_map(|errors| &errors.errors).map(|error| error.count).sum();
    assert!(count <= 5, "{errors:#?}");
}

#[test]
fn each_variant_field_and_limit_occurs() {
    let expected: [(&str, &[&str]); 8] = [
        ("scalars", &[r#""a":1,"#, r#""a":255,"#, r#""b":0.5"#, "base64", r#""nanos":"#]),
        ("references", &[r#""a":"""#, "é", r#""b":[]"#, "32767", r#""c":null"#, r#""c":"a""#]),
        ("order", &["Red", "Blue", r#""discount":null"#, r#""discount":5,"#, r#""discount":95,"#]),
        ("maps", &[r#""a":{"1":[["#, "[true,false]", r#"{"Blue":"#, r#""c":{"01"#]),
        ("recursive", &[r#""a":"Zero""#, r#"{"Not":{"Sum":["#, r#""terms":[{"#, r#""b":["#, r#""b":{"#]),
        (
            "tagged",
            &["Unit", "Newtype", "Nothing", "Number", "Record", r#""note":"01"#, r#"[{"end""#, r#""b":["a"#],
        ),
        ("flat", &["Unit", "Newtype", "Record", r#""n":1"#, r#""Unit","name""#]),
        ("encoded", &[r#"},{"end""#, r#""c":[[[1,true]"#]),
    ];

    let mut missing = Vec::new();
    for (f, pieces) in expected {
        let all = format!("{:?}", requests(&REPORT, f));
        missing.extend(pieces.iter().filter(|piece| !all.contains(*piece)).map(|piece| (f, piece)));
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn a_node_id_names_a_node_of_the_test() {
    assert_eq!(sent(&REPORT, "nodes", "node"), r#""n0" "n1""#);
}

type Currency = &'static str;

fn known<'de, D: Deserializer<'de>>(input: D) -> Result<Currency, D::Error> {
    String::deserialize(input).map(|name| if name.is_empty() { "EUR" } else { "USD" })
}

fn in_euros<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<(Cow<'de, str>, Currency)>, D::Error> {
    let items = Vec::<(Cow<'_, str>, String)>::deserialize(input)?;
    Ok(items.into_iter().map(|(item, _)| (item, "EUR")).collect())
}

#[derive(Debug, Default)]
struct Till;

#[maelstrom::node]
impl Till {
    #[rpc(reply(is_uniform))]
    fn pay(
        &self,
        #[field(deserialize_with = known)] currency: Currency,
        #[field(deserialize_with = in_euros)] items: Vec<(Cow<'_, str>, Currency)>,
    ) -> bool {
        items.iter().all(|item| item.1 == currency)
    }
}

#[test]
fn a_type_with_its_own_encoding_may_hold_static_and_borrowed_texts() {
    let report = Simulation::<Till>::derived().seeds(0..2).run();
    report.assert_valid();

    let all = format!("{:?}", requests(&report, "pay"));
    assert!(all.contains(r#""items":[[""#), "{all}");
}
