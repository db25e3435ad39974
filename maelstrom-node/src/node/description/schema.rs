//! Renders a protocol description as JSON Schema.

use std::collections::BTreeSet;

use schemars::{
    Schema, SchemaGenerator, generate::SchemaSettings, json_schema, transform::transform_subschemas,
};
use serde_json::{Map, Value, json};

use super::{
    Description, Entry,
    declared::{Docs, Field, Presence},
    lines,
};
use crate::delivery::reliable::{ACKNOWLEDGEMENT, BATCH};

/// The definition within which the types of replies are defined.
pub(super) const REPLIES: &str = "in-replies";

/// The fields that any body may have.
const RESERVED: [&str; 4] = ["type", "msg_id", "in_reply_to", "$optional"];

/// The schema generators for requests and for replies. A type may be serialized with other fields than it
/// needs to be deserialized, so each direction has its own definitions.
pub(super) struct Generators {
    pub(super) of_messages: SchemaGenerator,
    pub(super) of_replies: SchemaGenerator,
}

/// The other fields of a message, which the schema of a flattened value has to allow.
struct Neighbours<'n> {
    names: Vec<&'n str>,
    /// Whether the message may have further fields, which belong to another flattened value.
    is_open: bool,
}

impl Description {
    /// Returns a JSON Schema (draft 2020-12) of the `body` of every message that the node receives, and of every reply.
    ///
    /// It needs the feature `schemars`.
    ///
    /// A field allows any value, and says so in its `$comment`, if its type does not implement `schemars::JsonSchema` or it has an
    /// encoding of its own. The schema of a message that clients may not send has `"peers_only": true`.
    ///
    /// Integers of up to 64 bits have their range. The schema still allows some values that the node refuses:
    ///
    /// - `1.0` or `1e3` for an integer, since JSON Schema does not distinguish them from `1` and `1000`;
    /// - an integer beyond the range of `u128` or `i128`, or beyond that of its type as the key of a map;
    /// - whatever only a type's own `Deserialize` checks.
    ///
    /// Type parameters need a `JsonSchema` bound. For `Bytes` and `Pairs`, the schema has only the form that nodes
    /// write, although they also read other forms. Requests to services are not included.
    pub fn json_schema(&self) -> Value {
        let mut generators = Generators::new();

        let mut bodies: Vec<Value> = Vec::new();
        for entry in &self.entries {
            bodies.extend(entry.bodies(&mut generators));
        }
        bodies.extend(self.bodies_of_runtime());

        if self.has_fallback {
            bodies.push(undeclared_body(&bodies));
        }

        let mut schema = json_schema!({
            "$schema": generators.of_messages.settings().meta_schema,
            "title": self.name,
            "anyOf": bodies,
            "$defs": generators.into_definitions(),
        });
        bound_integers(&mut schema);

        let mut schema = schema.to_value();
        add_docs(&mut schema, self.docs);

        // The text must not change when another crate enables the feature `preserve_order` of `serde_json`.
        schema.sort_all_objects();
        schema
    }

    fn bodies_of_runtime(&self) -> Vec<Value> {
        let (number, text) = (json!({"type": "integer", "minimum": 0}), json!({"type": "string"}));
        let list = |items| json!({"type": "array", "items": items});

        let mut bodies = vec![
            body("error", json!({"code": {"type": "integer"}, "text": text}), &["code"]),
            body("init", json!({"node_id": text, "node_ids": list(&text)}), &["node_id", "node_ids"]),
            body("init_ok", json!({}), &[]),
        ];

        if self.entries.iter().any(|entry| entry.handled.is_reliable) {
            let messages = list(&json!({"$ref": "#"}));
            let batch = json!({"stream": number, "replaces": number, "first": number, "messages": messages});
            let cursor = json!({"stream": number, "next": number});

            bodies.push(for_peers(body(BATCH, batch, &["stream", "first", "messages"])));
            bodies.push(for_peers(body(ACKNOWLEDGEMENT, cursor, &["stream", "next"])));
        }
        bodies
    }
}

impl Generators {
    pub(super) fn new() -> Self {
        let mut of_replies = SchemaSettings::draft2020_12().for_serialize();
        of_replies.definitions_path = format!("/$defs/{REPLIES}/$defs").into();

        Self {
            of_messages: SchemaSettings::draft2020_12().for_deserialize().into_generator(),
            of_replies: of_replies.into_generator(),
        }
    }

    fn into_definitions(mut self) -> Map<String, Value> {
        let mut definitions = self.of_messages.take_definitions(true);
        let of_replies = self.of_replies.take_definitions(true);

        if !of_replies.is_empty() {
            definitions.insert(REPLIES.to_owned(), json!({"$defs": of_replies}));
        }
        definitions
    }
}

impl Entry {
    fn bodies(&self, generators: &mut Generators) -> Vec<Value> {
        let handled = self.handled;

        let mut message = declared_body(&self.kind, handled.message.fields, &mut generators.of_messages);
        add_docs(&mut message, self.docs);
        if let Some(allowed) = &self.allowed_fields {
            deny_other_fields(&mut message, allowed);
        }
        if self.is_peers_only {
            message = for_peers(message);
        }

        let generator = &mut generators.of_replies;
        let reply = handled.reply.as_ref().map(|reply| {
            let mut reply = declared_body(reply.kind, reply.fields, generator);
            reply["description"] = format!("The reply to `{}`.", self.kind).into();
            reply
        });
        let error = handled.detail.as_ref().map(|detail| {
            let fields = json!({"code": {"type": "integer"}, detail.name: field_schema(detail, generator)});
            let mut error = body("error", fields, &["code", detail.name]);
            error["description"] = format!("An error of `{}`.", self.kind).into();
            error
        });

        [message].into_iter().chain(reply).chain(error).collect()
    }
}

/// Returns the schema of a body with these properties. Others are allowed, since nodes ignore them.
fn body(kind: &str, mut properties: Value, required: &[&str]) -> Value {
    let id = json!({"type": ["integer", "null"], "minimum": 0});
    properties["type"] = json!({"const": kind});
    properties["msg_id"] = id.clone();
    properties["in_reply_to"] = id;

    json!({"title": kind, "type": "object", "properties": properties, "required": ([&["type"], required].concat())})
}

/// Limits a body to these fields, and to those of the runtime.
fn deny_other_fields(body: &mut Value, allowed: &[&str]) {
    // `additionalProperties` does not see the fields of flattened values, which are in `allOf`.
    for name in allowed {
        let property = &mut body["properties"][name];
        if property.is_null() {
            *property = true.into();
        }
    }

    body["patternProperties"] = json!({r"^\$": true});
    body["additionalProperties"] = false.into();
}

/// Adds the keyword for a message that is only for peers. Validators ignore it.
fn for_peers(mut body: Value) -> Value {
    body["peers_only"] = true.into();
    body
}

/// Returns the schema of a body whose `type` differs from that of each schema in `others`.
fn undeclared_body(others: &[Value]) -> Value {
    let kinds: BTreeSet<&str> = others.iter().filter_map(|body| body["title"].as_str()).collect();
    let kind = json!({"type": "string", "not": {"enum": kinds}});

    json!({"title": "undeclared", "type": "object", "properties": {"type": kind}, "required": ["type"]})
}

fn declared_body(kind: &str, fields: &[Field], generator: &mut SchemaGenerator) -> Value {
    let (flattened, named): (Vec<&Field>, Vec<&Field>) =
        fields.iter().partition(|field| field.presence == Presence::Flattened);

    let mut properties = json!({});
    let mut required = Vec::new();
    let mut conditions = Vec::new();

    for field in &named {
        let schema = field_schema(field, generator);
        for name in names(field) {
            properties[name] = schema.clone();
        }

        match (field.presence, field.aliases) {
            (Presence::Required, []) => required.push(field.name),
            (Presence::Required, _) => {
                let choices: Vec<Value> = names(field).map(|name| json!({"required": [name]})).collect();
                conditions.push(json!({"oneOf": choices}));
            }
            _ => {}
        }
    }

    let taken = named.iter().flat_map(|field| names(field)).chain(RESERVED);
    let neighbours = Neighbours { names: taken.collect(), is_open: flattened.len() > 1 };
    conditions.extend(flattened.iter().map(|field| flattened_schema(field, &neighbours, generator)));

    let mut body = body(kind, properties, &required);
    if !conditions.is_empty() {
        body["allOf"] = conditions.into();
    }
    body
}

fn names(field: &Field) -> impl Iterator<Item = &'static str> {
    [field.name].into_iter().chain(field.aliases.iter().copied())
}

pub(super) fn field_schema(field: &Field, generator: &mut SchemaGenerator) -> Value {
    let mut schema = match field.schema.0.filter(|_| !field.has_own_encoding) {
        Some(make) => Value::Object(make(generator).ensure_object().clone()),
        None => {
            json!({"$comment": format!("Any value is allowed: the schema of `{}` is not known.", field.shown_type())})
        }
    };

    add_docs(&mut schema, field.docs);
    schema
}

/// Returns the schema of a flattened value. A value that can't be expressed as fields is sent whole, in the
/// spare field that has its name.
fn flattened_schema(field: &Field, neighbours: &Neighbours<'_>, generator: &mut SchemaGenerator) -> Value {
    let whole = field_schema(field, generator);
    let as_fields = as_fields(&whole, neighbours, generator.definitions());

    json!({"anyOf": [as_fields, {"properties": {field.name: whole}, "required": [field.name]}]})
}

/// Returns the schema of a body that has the fields of a value among its own.
fn as_fields(schema: &Value, neighbours: &Neighbours<'_>, definitions: &Map<String, Value>) -> Value {
    let Value::Object(object) = schema else { return schema.clone() };

    if let Some(definition) = definition_of(schema, definitions) {
        return as_fields(definition, neighbours, definitions);
    }

    let mut object = object.clone();
    for keyword in ["oneOf", "anyOf", "allOf"] {
        for branch in object.get_mut(keyword).and_then(Value::as_array_mut).into_iter().flatten() {
            *branch = as_fields(branch, neighbours, definitions);
        }
    }

    // `None` has no fields.
    if object.get("type") == Some(&json!("null")) {
        object = Map::from_iter([("additionalProperties".to_owned(), false.into())]);
    }

    for keyword in ["additionalProperties", "unevaluatedProperties"] {
        if neighbours.is_open {
            object.remove(keyword);
        } else if object.contains_key(keyword) {
            let properties = object.entry("properties").or_insert_with(|| json!({}));
            for name in &neighbours.names {
                properties[name] = true.into();
            }
        }
    }
    object.into()
}

/// Returns the definition that a schema refers to.
pub(super) fn definition_of<'d>(schema: &Value, definitions: &'d Map<String, Value>) -> Option<&'d Value> {
    let name = schema.get("$ref")?.as_str()?.rsplit('/').next()?;
    definitions.get(&unescaped(name)?)
}

/// Returns the name for which a segment of a `$ref` stands (RFC 6901, sections 4 and 6).
pub(super) fn unescaped(segment: &str) -> Option<String> {
    let mut pieces = segment.split('%');
    let mut bytes = Vec::from(pieces.next()?);

    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend(rest.bytes());
    }
    Some(String::from_utf8(bytes).ok()?.replace("~1", "/").replace("~0", "~"))
}

/// Adds the range of each integer of 32 or 64 bits. schemars has only a `format` for it, which validators ignore.
pub(super) fn bound_integers(schema: &mut Schema) {
    transform_subschemas(&mut bound_integers, schema);

    let (minimum, maximum) = match schema.get("format").and_then(Value::as_str) {
        Some("uint32") => (json!(0), json!(u32::MAX)),
        Some("int32") => (json!(i32::MIN), json!(i32::MAX)),
        Some("uint64") => (json!(0), json!(u64::MAX)),
        Some("int64") => (json!(i64::MIN), json!(i64::MAX)),
        Some("uint") => (json!(0), json!(usize::MAX)),
        Some("int") => (json!(isize::MIN), json!(isize::MAX)),
        _ => return,
    };
    schema.ensure_object().entry("minimum").or_insert(minimum);
    schema.ensure_object().entry("maximum").or_insert(maximum);
}

pub(super) fn add_docs(schema: &mut Value, docs: Docs) {
    if !docs.is_empty() {
        schema["description"] = lines(docs).collect::<Vec<_>>().join("\n").into();
    }
}
