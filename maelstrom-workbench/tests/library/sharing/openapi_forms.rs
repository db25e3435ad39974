//! The forms in which the OpenAPI document has types, so that generators follow them. `.ci/soak clients` runs those generators.

use std::collections::BTreeMap;

use maelstrom::{Error, describe};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Numbers {
    byte: u8,
    signed: i32,
    unsigned: u32,
    millis: Option<u64>,
    size: usize,
    huge: i128,
    nothing: (),
    by_id: BTreeMap<u32, String>,
}

/// A bill.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
enum State {
    Draft,
    /// Not yet paid.
    Open,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
enum Action {
    /// Stays.
    Wait,
    /// Goes.
    Leave,
    Pay {
        cents: u8,
    },
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Point {
    x: u8,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind")]
enum Shape {
    Blank,
    At(Point),
}

impl From<Shape> for Error {
    fn from(_: Shape) -> Self {
        Self::precondition_failed("refused")
    }
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "layer")]
enum Layer {
    Back,
    Front(Shape),
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Figure {
    id: u8,
    #[serde(flatten)]
    shape: Shape,
}

type All = (Numbers, State, Action, Point, Layer, Figure, Result<u8, String>);

#[derive(Default)]
struct Canvas;

#[maelstrom::node(deny_unknown_fields)]
impl Canvas {
    #[rpc(reply(all), typed_error)]
    fn all(&self, _limit: u8) -> Result<Vec<All>, Shape> {
        Err(Shape::Blank)
    }

    #[rpc]
    fn state(&self) -> State {
        State::Open
    }

    #[rpc]
    fn outline(&self) -> Shape {
        Shape::Blank
    }
}

fn schemas() -> Value {
    describe::<Canvas>().openapi()["components"]["schemas"].take()
}

#[test]
fn an_integer_has_a_format_that_holds_it_and_keeps_its_range() {
    let fields = &schemas()["Numbers"]["properties"];
    let formats =
        ["byte", "signed", "unsigned", "millis", "size", "huge"].map(|name| &fields[name]["format"]);

    assert_eq!(formats, ["int32", "int32", "int64", "int64", "int64", "int64"]);
    assert_eq!(
        fields["unsigned"],
        json!({"type": "integer", "format": "int64", "minimum": 0, "maximum": u32::MAX})
    );
}

#[test]
fn a_unit_is_a_constant() {
    assert_eq!(schemas()["Numbers"]["properties"]["nothing"], json!({"const": null}));
}

#[test]
fn a_map_with_integer_keys_has_the_type_of_its_values() {
    let keys = json!({"type": "string", "pattern": r"^\d+$"});
    let map = json!({"type": "object", "propertyNames": keys, "additionalProperties": {"type": "string"}});

    assert_eq!(schemas()["Numbers"]["properties"]["by_id"], map);
}

#[test]
fn the_comments_of_variants_change_only_the_description() {
    let schemas = schemas();
    let description = "A bill.\n\n- `Open`: Not yet paid.";

    assert_eq!(
        schemas["State"],
        json!({"type": "string", "enum": ["Draft", "Open"], "description": description})
    );
    assert_eq!(schemas["StateReply"]["properties"]["$value"], schemas["State"]);
    assert_eq!(
        schemas["Action"]["oneOf"],
        json!([{"type": "string", "enum": ["Wait", "Leave"]}, {"$ref": "#/components/schemas/ActionPay"}])
    );
}

#[test]
fn a_tagged_enum_has_a_discriminator_wherever_it_is() {
    let schemas = schemas();

    for (name, tag, values) in [
        ("Shape", "kind", ["Blank", "At"]),
        ("Figure", "kind", ["Blank", "At"]),
        ("OutlineReply", "kind", ["Blank", "At"]),
        ("Layer", "layer", ["Back", "Front"]),
        ("LayerFront", "kind", ["Blank", "At"]),
    ] {
        let targets = values.map(|value| format!("#/components/schemas/{name}{value}"));
        let mapping = json!({values[0]: targets[0], values[1]: targets[1]});

        assert_eq!(
            schemas[name]["discriminator"],
            json!({"propertyName": tag, "mapping": mapping}),
            "{name}"
        );
        assert_eq!(schemas[name]["oneOf"], json!([{"$ref": targets[0]}, {"$ref": targets[1]}]));
    }
}

#[test]
fn each_variant_has_all_its_fields() {
    let schemas = schemas();

    for (name, fields) in [("FigureAt", ["id", "kind", "x"]), ("LayerFrontAt", ["kind", "layer", "x"])] {
        let mut required: Vec<String> = serde_json::from_value(schemas[name]["required"].clone()).unwrap();
        required.sort();

        assert_eq!(required, fields);
        assert!(fields.iter().all(|field| schemas[name]["properties"][field].is_object()), "{name}");
    }
    assert_eq!(schemas["Figure"].get("properties"), None);
}

#[test]
fn all_that_a_reply_contains_may_gain_fields() {
    let schemas = schemas();

    for name in ["AllReply", "ErrorReply", "Numbers", "Point", "ShapeBlank", "LayerFrontAt"] {
        assert_eq!(schemas[name]["additionalProperties"], true, "{name}");
    }
    assert_eq!(schemas["ActionPay"]["properties"]["Pay"]["additionalProperties"], true);

    // The one field of these is their tag.
    assert_eq!(schemas["ActionPay"]["additionalProperties"], false);
    assert_eq!(schemas["ResultOfUint8OrStringOk"].as_object().unwrap().get("additionalProperties"), None);

    assert_eq!(schemas["AllRequest"]["additionalProperties"], false);
}

#[derive(Default)]
struct Easel;

#[maelstrom::node]
impl Easel {
    #[rpc]
    fn zoom(_factor: Option<u8>) {}

    #[rpc]
    fn draw(#[field(flatten)] _point: Point) {}

    #[rpc]
    fn label(#[field(flatten)] _labels: BTreeMap<String, bool>) {}
}

#[test]
fn a_request_allows_other_fields_only_if_a_flattened_value_takes_them() {
    let schemas = describe::<Easel>().openapi()["components"]["schemas"].take();
    let others =
        ["ZoomRequest", "DrawRequest", "LabelRequest"].map(|name| &schemas[name]["additionalProperties"]);

    assert_eq!(others, [&json!(false), &json!(false), &json!({"type": "boolean"})]);
}

/// Declares an enum of eight variants, which all contain the same type.
macro_rules! level {
    ($name:ident, $tag:literal, $inner:ty) => {
        #[derive(Debug, Serialize, Deserialize, JsonSchema)]
        #[serde(tag = $tag)]
        enum $name {
            A($inner),
            B($inner),
            C($inner),
            D($inner),
            E($inner),
            F($inner),
            G($inner),
            H($inner),
        }
    };
}

level!(Fourth, "fourth", Point);
level!(Third, "third", Fourth);
level!(Second, "second", Third);
level!(First, "first", Second);

#[derive(Default)]
struct Nested;

#[maelstrom::node]
impl Nested {
    #[rpc(reply(value))]
    fn get(&self) -> Option<First> {
        None
    }
}

#[test]
fn enums_within_enums_do_not_get_a_schema_for_each_combination() {
    let document = describe::<Nested>().openapi();
    let schemas = document["components"]["schemas"].as_object().unwrap();

    // The values of `First` alone have 4,096 forms.
    assert!(schemas.len() < 1_000, "{} schemas", schemas.len());
    assert_eq!(schemas["First"]["discriminator"]["mapping"].as_object().unwrap().len(), 8);
}
