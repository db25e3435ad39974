//! A service that returns what it gets, for the types with which generated clients have the most trouble.

#![allow(clippy::option_option, reason = "it tells `null` from a missing field")]
#![allow(
    clippy::unnecessary_box_returns,
    reason = "without the box, a `Result` is the outcome of its handler"
)]

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Bytes, Error, Pairs, Result};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Debug, Serialize, Deserialize, JsonSchema)] $item)* };
}

types! {
    struct Small { tiny: i8, byte: u8, short: u16, signed: i32, single: f32, double: f64, letter: char, flag: bool }
    struct Large { unsigned: u32, millis: u64, size: usize, offset: isize, signed: i64, maybe: Option<u64>, list: Vec<u64> }
    struct Huge { unsigned: u128, signed: i128 }
    struct OrderId(u64);
    struct Point { x: u64, y: i32 }
    struct Empty {}
    struct Marker;
    struct Units { unit: (), marker: Marker }
    struct Page<T> { rows: Vec<T>, total: u64 }
    struct Pages { names: Page<String>, points: Page<Point> }
    struct Keywords { r#type: String, class: String, func: String, default: String }

    #[serde(rename_all = "camelCase")]
    struct Tree { large_id: u64, note: Option<String>, #[serde(default)] children: Vec<Tree> }

    #[serde(deny_unknown_fields)]
    struct Strict { count: u32 }

    /// Only requests have it.
    struct Filter { limit: Option<u32>, cut: Option<Selection> }
    enum Selection { All, Near { point: Point, radius: Option<u32> } }

    #[derive(PartialEq, Eq, PartialOrd, Ord)]
    enum Colour { Red, Green }

    /// The state of a bill.
    enum State {
        /// Not yet paid.
        Open,
        /// Paid, "in full".
        Closed,
        Red,
    }

    enum External {
        /// Has no data.
        Nothing,
        /// Has none either.
        Nobody,
        Id(u64),
        At(Point),
        Circle { radius: u64 },
    }

    #[serde(tag = "kind")]
    enum Shape {
        /// Has no data.
        Dot,
        Blank,
        Circle { size: u64 },
        Square { size: u64 },
        At(Point),
    }

    #[serde(tag = "op", content = "with", rename_all = "snake_case")]
    enum Adjacent { Stop, Wait(u64), GoTo(Point), Say(String) }

    #[serde(tag = "kind")]
    enum Batch<T> { Done, More { first: T } }

    #[serde(tag = "kind")]
    enum Only { One { size: u64 } }

    #[serde(tag = "layer")]
    enum Nested { Background, Front(Shape), Back(Shape) }

    #[serde(tag = "fill")]
    enum Fill { Solid, Striped { width: u32 } }

    #[serde(untagged)]
    enum Scalar { Number(u64), Text(String) }

    #[serde(untagged)]
    enum Untagged { Point(Point), Named { name: String } }

    enum Payment {
        /// Has no data.
        Gift,
        Cash { cents: u64 },
        Card { number: String },
    }

    struct Figure { id: u64, #[serde(flatten)] shape: Shape }
    struct Painted { id: u64, #[serde(flatten)] shape: Shape, #[serde(flatten)] fill: Fill }
    struct Sketch { id: u64, #[serde(flatten)] fill: Option<Fill> }
    struct Sale { id: u64, #[serde(flatten)] payment: Payment }
    struct Placed { id: u64, #[serde(flatten)] point: Point }
    struct Labelled { id: u64, #[serde(flatten)] labels: BTreeMap<String, String> }

    #[serde(tag = "kind")]
    enum Refusal { SoldOut, Closed, TooMany { left: u64 } }

    /// A missing field stays as it is, and `null` clears it.
    #[derive(Default)]
    #[serde(default)]
    struct Patch {
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] owner: Option<Option<String>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] point: Option<Option<Point>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] colour: Option<Option<Colour>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] shape: Option<Option<Shape>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] list: Option<Option<Vec<u64>>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] map: Option<Option<BTreeMap<String, u64>>>,
        #[serde(deserialize_with = "present", skip_serializing_if = "Option::is_none")] anything: Option<Value>,
    }

    #[serde(default, deny_unknown_fields)]
    struct Defaults { limit: Option<u32>, count: u32, list: Vec<u64>, set: BTreeSet<u64>, map: BTreeMap<String, u64> }

    struct Lists { list: Vec<u64>, set: BTreeSet<u64>, map: BTreeMap<String, u64>, maybe: Option<Vec<u64>> }
    struct Row { cells: Vec<u64> }
    enum Rows { Many(Vec<Row>), One(Row) }
    struct Table { row: Row, maybe: Option<Row>, list: Vec<Row>, map: BTreeMap<String, Row>, variant: Rows }

    struct Gaps {
        map: BTreeMap<String, Option<u64>>,
        maps: Vec<BTreeMap<String, Option<u64>>>,
        lists: Vec<Option<Vec<u64>>>,
        points: Vec<Option<Point>>,
        anything: Value,
    }

    // The generators have their own uses for these names.
    struct Date { year: i32 }
    struct Timestamp { millis: u64 }
    struct Configuration { date: Date, timestamp: Timestamp }

    /// The document lacks the fields `extra`, as if a client had been generated before an upgrade added them.
    struct Upgraded { inner: Grown, strict: GrownStrict, variant: GrownVariant, #[schemars(skip)] #[serde(default)] extra: u8 }
    struct Grown { id: u64, #[schemars(skip)] #[serde(default)] extra: u8 }

    #[serde(deny_unknown_fields)]
    struct GrownStrict { id: u64, #[schemars(skip)] #[serde(default)] extra: u8 }

    #[serde(tag = "kind")]
    enum GrownVariant { Old, New { id: u64, #[schemars(skip)] #[serde(default)] extra: u8 } }
}

impl Default for Defaults {
    fn default() -> Self {
        Self { limit: Some(10), count: 1, list: vec![1], set: [1].into(), map: [("a".to_owned(), 1)].into() }
    }
}

fn present<'d, T: Deserialize<'d>, D: Deserializer<'d>>(input: D) -> Result<Option<T>, D::Error> {
    T::deserialize(input).map(Some)
}

impl From<Refusal> for Error {
    fn from(_: Refusal) -> Self {
        Self::precondition_failed("refused")
    }
}

#[derive(Default)]
struct Awkward;

macro_rules! handlers {
    (
        in_a_field { $($name:ident: $type:ty,)* }
        flattened { $($flat_name:ident: $flat_type:ty,)* }
        as_text { $($text_name:ident: $text_type:ty,)* }
    ) => {
        #[maelstrom::node]
        impl Awkward {
            $(
                #[rpc(reply(value))]
                fn $name(&self, value: $type) -> $type {
                    value
                }
            )*

            $(
                #[rpc]
                fn $flat_name(&self, #[field(flatten)] value: $flat_type) -> $flat_type {
                    value
                }
            )*

            // A client can't change a text, so its reading of the reply can't hide what it has sent.
            $(
                #[rpc(reply(received))]
                fn $text_name(&self, value: $text_type) -> String {
                    serde_json::json!(value).to_string()
                }
            )*

            #[rpc(reply(value))]
            fn filter(&self, value: Option<Filter>) -> Value {
                serde_json::json!(value)
            }

            #[rpc]
            fn find(&self, value: Option<Point>) -> Option<Point> {
                value
            }

            #[rpc(typed_error)]
            fn refuse(&self, detail: Refusal) -> Result<(), Refusal> {
                Err(detail)
            }
        }
    };
}

handlers! {
    in_a_field {
        small: Small,
        large: Large,
        unsigned: u64,
        huge: Huge,
        newtype: OrderId,
        text: String,
        optional: Option<Point>,
        optional_enum: Option<Shape>,
        optional_items: Vec<Option<u64>>,
        matrix: Vec<Vec<u64>>,
        set: BTreeSet<u64>,
        array: [u64; 2],
        tuple: (u64, String),
        pairs: Pairs<BTreeMap<u32, String>>,
        bytes: Bytes,
        duration: Duration,
        anything: Value,
        empty: Empty,
        units: Units,
        keywords: Keywords,
        tree: Tree,
        strict: Strict,
        pages: Pages,
        batch: Batch<Point>,
        text_keys: BTreeMap<String, Point>,
        integer_keys: BTreeMap<u32, Point>,
        signed_keys: BTreeMap<i64, u64>,
        enum_keys: BTreeMap<Colour, u64>,
        colour: Colour,
        documented: State,
        external: External,
        outcome: Box<Result<u64, String>>,
        tagged: Vec<Shape>,
        adjacent: Vec<Adjacent>,
        one_variant: Only,
        nested: Vec<Nested>,
        scalar: Vec<Scalar>,
        untagged: Untagged,
        figure: Figure,
        painted: Painted,
        sketch: Sketch,
        sale: Sale,
        placed: Placed,
        labelled: Labelled,
        names: Configuration,
    }
    flattened {
        flat_struct: Point,
        flat_enum: Shape,
        flat_figure: Figure,
        flat_documented: State,
        upgraded: Upgraded,
    }
    as_text {
        patch: Patch,
        defaults: Defaults,
        lists: Lists,
        list_of_lists: Vec<Vec<u64>>,
        table: Table,
        gaps: Gaps,
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Awkward>()
}
