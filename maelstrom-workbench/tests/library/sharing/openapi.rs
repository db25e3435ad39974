//! Validates generated requests and real replies against the OpenAPI document, with an independent validator.

use std::collections::{BTreeMap, BTreeSet};

use jsonschema::Validator;
use maelstrom::{Error, Result, describe, testing::TestNode};
use maelstrom_workbench::{
    Simulation,
    random::{Stream, Streams},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::descriptions::{Shop, any_call, validator};

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Tree {
    large_id: u64,
    #[serde(rename = "delta")]
    signed: i64,
    note: Option<String>,
    #[serde(default)]
    children: Vec<Tree>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Window {
    limit: Option<u8>,
    offset: u32,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind")]
enum Refusal {
    Closed,
    Taken { by: u64 },
    Outside(Window),
}

impl From<Refusal> for Error {
    fn from(_: Refusal) -> Self {
        Self::precondition_failed("refused")
    }
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
enum Cut {
    Nothing,
    Branch(Box<Tree>),
    Between(u8, i16),
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "season")]
enum Season {
    /// Nothing grows.
    Winter,
    Summer(Refusal),
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
enum Water {
    /// Only what falls.
    Rain,
    Litres(u32),
    Hours(u8),
}

/// Has fields beside two enums, of which one holds a third.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Bed {
    id: u64,
    #[serde(flatten)]
    season: Season,
    #[serde(flatten)]
    water: Water,
}

#[derive(Default)]
struct Garden;

#[maelstrom::node(atomic, rename_all = "camelCase")]
impl Garden {
    /// Plants a tree.
    #[rpc(reply(new_tree, row_number))]
    fn plant(&mut self, new_tree: Tree, row_number: Option<u64>) -> (Tree, Option<u64>) {
        (new_tree, row_number)
    }

    #[rpc]
    fn find(&self, #[field(flatten)] tree: Tree, #[field(flatten)] window: Window) -> Option<Tree> {
        window.limit.map(|_| tree)
    }

    #[rpc]
    fn prune(&mut self, cut: Cut, #[field(default)] _is_urgent: bool) -> Cut {
        cut
    }

    #[rpc(typed_error)]
    fn refuse(&self, #[field(flatten)] refusal: Refusal) -> Result<(), Refusal> {
        Err(refusal)
    }

    #[rpc(reply(bed))]
    fn dig(&self, bed: Bed) -> Bed {
        bed
    }

    #[rpc(peers_only)]
    fn confide(&self) {}
}

/// Returns the schema of a request, or of the response with a status.
fn schema<'d>(document: &'d Value, kind: &str, status: Option<&str>) -> &'d Value {
    let operation = &document["paths"][format!("/{kind}")]["post"];
    let body = status.map_or(&operation["requestBody"], |status| &operation["responses"][status]);

    &body["content"]["application/json"]["schema"]
}

fn resolved<'d>(document: &'d Value, schema: &'d Value) -> &'d Value {
    schema["$ref"].as_str().map_or(schema, |reference| document.pointer(&reference[1..]).unwrap())
}

/// The validators of a request, its reply and its error.
struct Validators([Validator; 3]);

impl Validators {
    fn new(document: &Value, kind: &str) -> Self {
        Self([None, Some("200"), Some("409")].map(|status| {
            validator(&json!({"$ref": schema(document, kind, status)["$ref"], "components": document["components"]}))
        }))
    }

    fn check(&self, mut request: Value, mut reply: Value) {
        request.as_object_mut().unwrap().retain(|name, _| name != "type" && name != "msg_id");
        reply.as_object_mut().unwrap().retain(|name, _| name != "in_reply_to" && name != "msg_id");

        let is_error = reply["type"] == "error";
        assert!(self.0[0].is_valid(&request), "{request}");
        assert_eq!([1, 2].map(|index| self.0[index].is_valid(&reply)), [!is_error, is_error], "{reply}");
    }
}

/// Returns a value that a schema allows, with integers at the ends of their ranges.
fn instance(document: &Value, schema: &Value, random: &mut Stream) -> Value {
    let schema = resolved(document, schema);
    let mut one_of = |list: &Value| list.as_array().map(|list| list[random.index(list.len())].clone());

    if let Some(value) = schema.get("const").cloned().or_else(|| one_of(&schema["enum"])) {
        return value;
    }
    if let Some(choice) = one_of(&schema["anyOf"]).or_else(|| one_of(&schema["oneOf"])) {
        return instance(document, &choice, random);
    }

    match one_of(&schema["type"]).as_ref().unwrap_or(&schema["type"]).as_str() {
        Some("null") => Value::Null,
        Some("boolean") => random.coin().into(),
        Some("string") => ["", "ü\"\n"][random.index(2)].into(),
        Some("integer") => schema[["minimum", "maximum"][random.index(2)]].clone(),
        Some("array") => match schema["prefixItems"].as_array() {
            Some(items) => items.iter().map(|item| instance(document, item, random)).collect(),
            None => (0..random.below(3)).map(|_| instance(document, &schema["items"], random)).collect(),
        },
        Some("object") => {
            let mut object = Map::new();

            for (name, field) in schema["properties"].as_object().unwrap() {
                let is_required =
                    schema["required"].as_array().is_some_and(|names| names.contains(&json!(name)));
                if is_required || random.coin() {
                    object.insert(name.clone(), instance(document, field, random));
                }
            }
            object.into()
        }
        _ => panic!("a generator of clients could not use {schema}"),
    }
}

#[test]
fn the_node_reads_each_request_that_the_document_allows_and_its_replies_fit() {
    let document = describe::<Garden>().openapi();
    let mut node = TestNode::<Garden>::new("n1", ["n1"]);
    let mut random = Streams::new(0).stream("requests");
    let mut replies = String::new();

    for kind in ["plant", "find", "prune", "refuse", "dig"] {
        let validators = Validators::new(&document, kind);

        for _ in 0..200 {
            let mut request = instance(&document, schema(&document, kind, None), &mut random);
            request["type"] = kind.into();
            request["msg_id"] = 1_000.into();

            node.receive_line(json!({"src": "c7", "dest": "n1", "body": request}).to_string());
            let reply = json!(node.sent().remove(0))["body"].take();
            assert_eq!(reply["code"].as_u64(), (kind == "refuse").then_some(22), "{request}: {reply}");

            replies += &reply.to_string();
            validators.check(request, reply);
        }
    }

    for part in [&u64::MAX.to_string(), &i64::MIN.to_string(), r#""children":[{"#, "Outside", "rowNumber"] {
        assert!(replies.contains(part), "{part}");
    }
    assert!(["Summer", "Hours", "Rain"].iter().all(|part| replies.contains(part)));
}

#[test]
fn it_allows_the_calls_of_a_typed_client_to_parts_and_protocols() {
    let document = describe::<Shop>().openapi();
    let simulation = Simulation::<Shop>::without_model().nodes(2).load(any_call).rate(50.0);
    let run = simulation.always("it runs", |_| true).journal().run_seed(0);

    let mut requests = BTreeMap::new();
    let mut validators = BTreeMap::new();
    for event in &run.journal {
        let message: Value = serde_json::from_str(&event.line).unwrap();
        let body = &message["body"];

        if message["src"].as_str().unwrap().starts_with('c') && body["type"] != "init" {
            requests.insert(format!("{} {}", message["src"], body["msg_id"]), body.clone());
        } else if let Some(request) = requests.remove(&format!("{} {}", message["dest"], body["in_reply_to"]))
        {
            let kind = request["type"].as_str().unwrap().to_owned();
            let of_kind = validators.entry(kind).or_insert_with_key(|kind| Validators::new(&document, kind));
            of_kind.check(request, body.clone());
        }
    }

    assert_eq!(validators.len(), 7);
    assert!(!document.to_string().contains("gossip"));
}

#[test]
fn it_refuses_what_the_node_refuses() {
    let Validators([request, _, error]) = Validators::new(&describe::<Garden>().openapi(), "refuse");

    for wrong in
        [json!({}), json!({"kind": "Taken", "by": -1}), json!({"kind": "Outside", "offset": 1, "limit": 256})]
    {
        assert!(!request.is_valid(&wrong), "{wrong}");
        assert!(!error.is_valid(&json!({"type": "error", "code": 22, "detail": wrong})), "{wrong}");
    }
}

#[test]
fn it_has_what_a_client_needs_and_no_message_of_peers() {
    let document = describe::<Garden>().openapi();
    let paths: BTreeSet<&str> = document["paths"].as_object().unwrap().keys().map(String::as_str).collect();
    assert_eq!(paths, ["/dig", "/find", "/plant", "/prune", "/refuse"].into());

    let plant = &document["paths"]["/plant"]["post"];
    assert_eq!(plant["description"], "Plants a tree.");
    assert_eq!(plant["summary"], "Plants a tree.");
    assert_eq!(document["paths"]["/find"]["post"]["summary"], "find");
    assert_eq!((&document["servers"], &document["security"]), (&json!([{"url": "/"}]), &json!([])));
    assert_eq!(plant["parameters"][0]["name"], "Idempotency-Key");

    let error = resolved(&document, schema(&document, "refuse", Some("409")));
    assert_eq!(error["properties"]["detail"]["$ref"], "#/components/schemas/Refusal");
}

#[test]
fn a_type_without_a_schema_is_open_and_says_so() {
    let document = describe::<Shop>().openapi();
    let secret = &resolved(&document, schema(&document, "stock.whisper", None))["properties"]["secret"];

    assert_eq!(secret.as_object().unwrap().len(), 1, "{secret}");
    assert!(secret["description"].as_str().unwrap().contains("Secret"), "{secret}");
}
