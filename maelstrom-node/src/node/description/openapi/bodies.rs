//! The schema of a request's or a reply's body.
//!
//! A body is one plain object with all its fields, also those of flattened values. If it flattens an enum or an `Option`, it is a
//! choice of such objects, its *forms*.

use schemars::SchemaGenerator;
use serde_json::{Map, Value, json};

use super::{plain::merge_unit_variants, variants::any_of};
use crate::node::description::{
    Entry,
    declared::{Field, Presence, Shape},
    schema::{definition_of, field_schema},
};

/// The maximum number of alternative forms that are listed for a flattened value. A value with more forms, or with more than
/// `MAX_DEPTH` levels of flattening, gets an open schema, which allows any fields.
pub(super) const MAX_FORMS: usize = 256;
pub(super) const MAX_DEPTH: usize = 8;

pub(super) const OTHERS: &str = "additionalProperties";

pub(super) fn request(entry: &Entry, generator: &mut SchemaGenerator) -> Value {
    let mut base = json!({"type": "object"});
    if entry.allowed_fields.is_some() {
        base[OTHERS] = false.into();
    }
    body(base, entry.handled.message.fields, generator)
}

pub(super) fn reply(reply: &Shape, generator: &mut SchemaGenerator) -> Value {
    body(with_field("type", constant(reply.kind), true), reply.fields, generator)
}

pub(super) fn constant(text: &str) -> Value {
    json!({"type": "string", "const": text})
}

pub(super) fn has_required_field(body: &Value) -> bool {
    match body["anyOf"].as_array() {
        Some(forms) => forms.iter().all(has_required_field),
        None => body["required"].get(0).is_some(),
    }
}

fn body(base: Value, fields: &[Field], generator: &mut SchemaGenerator) -> Value {
    let mut forms = vec![base];

    for field in fields {
        let schema = field_schema(field, generator);
        let own = match field.presence {
            Presence::Flattened => {
                Flattened { field, definitions: generator.definitions() }.all_forms(&schema)
            }
            presence => vec![with_field(field.name, schema, presence == Presence::Required)],
        };
        forms = combinations(&forms, &own);
    }

    any_of(forms)
}

struct Flattened<'f> {
    field: &'f Field,
    definitions: &'f Map<String, Value>,
}

impl Flattened<'_> {
    fn all_forms(&self, schema: &Value) -> Vec<Value> {
        let mut forms = self.forms(schema, 0);

        // If two values have no fields, as `None` and `Some` of an empty map, one of them travels in the spare field.
        if forms.iter().filter(|form| !has_required_field(form)).count() > 1 {
            forms.push(with_field(self.field.name, schema.clone(), true));
        }
        forms
    }

    fn forms(&self, schema: &Value, depth: usize) -> Vec<Value> {
        let Some(mut own) = schema.as_object().filter(|_| depth < MAX_DEPTH).cloned() else {
            return vec![open()];
        };
        let inner = |schema: &Value| self.forms(schema, depth + 1);

        // A value has one form of each of these lists.
        let mut lists: Vec<Vec<Value>> = Vec::from_iter(definition_of(schema, self.definitions).map(inner));
        own.remove("$ref");
        merge_unit_variants(&mut own);

        for keyword in ["oneOf", "anyOf", "allOf"] {
            match own.remove(keyword) {
                Some(Value::Array(parts)) if keyword == "allOf" => lists.extend(parts.iter().map(inner)),
                Some(Value::Array(choices)) => lists.push(choices.iter().flat_map(inner).collect()),
                _ => {}
            }
        }

        match own.remove("type") {
            Some(Value::Array(kinds)) => {
                lists.push(kinds.into_iter().map(|kind| self.of_type(kind, own.clone())).collect());
            }
            Some(kind) => lists.push(vec![self.of_type(kind, own)]),
            None if lists.is_empty() => return vec![self.of_unknown(own)],
            None => {}
        }
        lists.into_iter().reduce(|forms, others| combinations(&forms, &others)).unwrap_or_default()
    }

    fn of_type(&self, kind: Value, mut schema: Map<String, Value>) -> Value {
        if kind == "null" {
            return json!({"type": "object", OTHERS: false});
        }

        let is_object = kind == "object";
        schema.insert("type".to_owned(), kind);
        if !is_object {
            return with_field(self.field.name, schema.into(), true);
        }

        // These would also apply to the body's other fields.
        schema
            .retain(|keyword, _| !["propertyNames", "minProperties", "maxProperties"].contains(&&**keyword));
        if let Some(others) = schema.remove("unevaluatedProperties") {
            schema.insert(OTHERS.to_owned(), others);
        }
        schema.into()
    }

    /// Returns the schema of a flattened type that has no `JsonSchema`. Serde may still know the names of its
    /// fields.
    fn of_unknown(&self, mut schema: Map<String, Value>) -> Value {
        schema.retain(|keyword, _| keyword == "$comment");

        match (self.field.inner_names)().names {
            [] => merged(open(), &schema.into()),
            names => names
                .iter()
                .fold(schema.into(), |form, name| merged(form, &with_field(name, json!({}), false))),
        }
    }
}

pub(super) fn open() -> Value {
    json!({"type": "object", OTHERS: true})
}

pub(super) fn with_field(name: &str, schema: Value, is_required: bool) -> Value {
    let mut form = json!({"type": "object", "properties": {name: schema}});
    if is_required {
        form["required"] = json!([name]);
    }
    form
}

pub(super) fn combinations(forms: &[Value], others: &[Value]) -> Vec<Value> {
    let others = if others.len() > 1 && forms.len() * others.len() > MAX_FORMS { &[open()] } else { others };
    forms.iter().flat_map(|form| others.iter().map(|other| merged(form.clone(), other))).collect()
}

/// Returns an object with the fields of both.
fn merged(mut form: Value, other: &Value) -> Value {
    for (keyword, added) in other.as_object().into_iter().flatten() {
        match (&**keyword, &mut form[keyword], added) {
            ("properties" | "patternProperties", Value::Object(fields), Value::Object(more)) => {
                fields.extend(more.clone());
            }
            ("required", Value::Array(names), Value::Array(more)) => {
                names.retain(|name| !more.contains(name));
                names.extend_from_slice(more);
            }
            // A map takes the fields that nothing else declares.
            (OTHERS, own @ Value::Bool(false), _) | (_, own @ Value::Null, _) => own.clone_from(added),
            _ => {}
        }
    }
    form
}
