//! The names in the OpenAPI document, which become the types of generated clients.

use std::collections::BTreeSet;

use maelstrom::describe;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Page<T> {
    rows: Vec<T>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Report {
    page: Page<Vec<(u8, Item)>>,
}

/// A request may leave out the note.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct Item {
    note: Option<String>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind")]
enum Event<T> {
    Created(EventCreated),
    Changed { to: T },
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct EventCreated {
    id: u8,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
struct CountReply {
    count: u8,
}

mod other {
    #[derive(Debug, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
    pub(super) struct Item {
        id: u8,
    }

    #[derive(Debug, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
    pub(super) struct NamesReply {
        id: u8,
    }
}

/// Returns the document of a node with these handlers, each with its parameter and its result.
macro_rules! document {
    ($($name:ident($parameter:ty) -> $result:ty),*) => {{
        #[derive(Default)]
        struct Service;

        #[maelstrom::node]
        impl Service {
            $(
                #[rpc(reply(value))]
                fn $name(&self, _value: $parameter) -> Option<$result> {
                    None
                }
            )*
        }
        describe::<Service>().openapi()
    }};
}

/// Returns the documents of each handler alone, and that of all together.
macro_rules! documents {
    ($($name:ident($parameter:ty) -> $result:ty),*) => {
        ([$(document!($name($parameter) -> $result)),*], document!($($name($parameter) -> $result),*))
    };
}

fn names(document: &Value) -> BTreeSet<&str> {
    document["components"]["schemas"].as_object().unwrap().keys().map(String::as_str).collect()
}

/// Returns a part of a document, with the name and the schema behind each reference.
fn expanded(document: &Value, part: &Value) -> Value {
    match part {
        Value::Array(items) => items.iter().map(|item| expanded(document, item)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| (name, expanded(document, field))).collect()
        }
        Value::String(text) if text.starts_with("#/") => {
            json!([text, expanded(document, document.pointer(&text[1..]).unwrap())])
        }
        _ => part.clone(),
    }
}

#[test]
fn a_handler_has_the_same_types_whichever_others_exist() {
    let (alone, together) = documents!(
        ages(u8) -> Page<u8>,
        names(u8) -> Page<String>,
        report(u8) -> Report,
        put(Item) -> u8,
        put_all(Page<Item>) -> u8,
        get(u8) -> Item,
        flags(u8) -> Event<bool>,
        texts(u8) -> Event<String>,
        count(u8) -> CountReply,
        try_ages(u8) -> Result<Page<u8>, String>,
        try_names(u8) -> Result<Page<String>, String>
    );

    for document in &alone {
        let (path, operation) = document["paths"].as_object().unwrap().iter().next().unwrap();
        assert_eq!(expanded(document, operation), expanded(&together, &together["paths"][path]), "{path}");
    }

    let expected = [
        "PageOfUint8",
        "PageOfItemInput",
        "PageOfListOfTupleOfUint8AndItem",
        "EventOfStringChanged",
        "CountReply2",
    ];
    assert!(names(&together).is_superset(&expected.into()), "{:?}", names(&together));
    assert!(!names(&together).contains("Page"));
}

#[test]
fn the_only_instance_of_a_generic_type_has_only_its_full_name() {
    let document = document!(flags(u8) -> Event<bool>);
    let names = names(&document);

    assert!(names.is_superset(&["EventOfBoolean", "EventOfBooleanCreated"].into()), "{names:?}");
    assert!(names.is_disjoint(&["Event", "EventCreated2"].into()), "{names:?}");
    assert_eq!(document["components"]["schemas"]["EventCreated"]["required"], json!(["id"]));
}

#[test]
fn a_type_that_no_reply_has_is_only_called_input() {
    let document = document!(put(Item) -> u8);
    let schemas = &document["components"]["schemas"];

    // Python's generator would name the class by a title.
    assert_eq!(schemas["ItemInput"]["type"], "object");
    assert_eq!((&schemas["ItemInput"]["title"], &schemas["Item"]), (&Value::Null, &Value::Null));
}

#[test]
fn a_name_that_two_schemas_want_goes_to_neither() {
    let document =
        document!(get(u8) -> Item, find(u8) -> other::Item, names(u8) -> u8, last(u8) -> other::NamesReply);
    let names = names(&document);

    let expected = [
        "LibrarySharingOpenapiNamesItem",
        "LibrarySharingOpenapiNamesOtherItem",
        "LibrarySharingOpenapiNamesOtherNamesReply",
        "NamesReply2",
    ];
    assert!(names.is_superset(&expected.into()), "{names:?}");
    assert!(names.is_disjoint(&["Item", "Item2", "NamesReply"].into()), "{names:?}");
}
