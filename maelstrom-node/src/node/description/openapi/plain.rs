//! Rewrites the output of schemars into the subset of JSON Schema that client generators support.

use schemars::{Schema, transform::transform_subschemas};
use serde_json::{Map, Value, json};

use super::{
    bodies::{MAX_DEPTH, MAX_FORMS, OTHERS, combinations, open, with_field},
    variants::{CHOICES, any_of, tag_field},
};
use crate::node::description::schema::{bound_integers, definition_of};

/// The keywords with which a schema includes others.
const COMPOSITIONS: [&str; 4] = ["$ref", "oneOf", "anyOf", "allOf"];

pub(super) fn simplify(schema: &mut Value, definitions: &Map<String, Value>) {
    // This goes first, and only once, since it copies from the definitions, which may contain themselves.
    visit(schema, &mut |inner| merge_fields(inner, definitions));

    if let Ok(schema) = <&mut Schema>::try_from(&mut *schema) {
        bound_integers(schema);
    }

    visit(schema, &mut |inner| {
        // openapi-python-client refuses the schema `true`.
        if *inner == true {
            *inner = json!({});
        }

        if let Value::Object(inner) = inner {
            reduce_annotations(inner);
            merge_unit_variants(inner);
            widen_integer(inner);
            type_map_values(inner);
        }

        // In a choice, generators treat the type `null` as the mark of an `Option`.
        if !is_choice(inner) {
            for_subschemas(inner, &mut untype_null);
        }
    });
    untype_null(schema);
}

/// Says of each object in a reply that it may have other fields, since some clients otherwise refuse a field that an upgrade adds.
pub(super) fn allow_new_fields(schema: &mut Value) {
    let has_tag = tag_field(schema).is_some();
    let is_untagged = !has_tag && is_choice(schema);
    let is_externally_tagged = !has_tag && schema.get("oneOf").is_some();

    for_subschemas(schema, &mut |inner| {
        // Without a discriminator, a client distinguishes variants by the fields that they lack.
        if is_externally_tagged || (is_untagged && inner[OTHERS] == false) {
            for_subschemas(inner, &mut allow_new_fields);
        } else {
            allow_new_fields(inner);
        }
    });

    if schema.get("properties").is_some() && !schema[OTHERS].is_object() {
        schema[OTHERS] = true.into();
    }
}

/// Calls a function for each schema within this one, and then for this one.
pub(super) fn visit(schema: &mut Value, action: &mut dyn FnMut(&mut Value)) {
    for_subschemas(schema, &mut |inner| visit(inner, action));
    action(schema);
}

/// Lists all variants without data in one `enum`. schemars gives each documented variant a schema of its own.
pub(super) fn merge_unit_variants(schema: &mut Map<String, Value>) {
    let Some(Value::Array(variants)) = schema.get_mut("oneOf") else { return };
    let Some(position) = variants.iter().position(|variant| unit_names(variant).is_some()) else { return };

    let mut names = Vec::new();
    let mut docs = Vec::new();
    variants.retain(|variant| {
        let Some(own) = unit_names(variant) else { return true };

        if let (Some(name), Some(text)) = (variant["const"].as_str(), variant["description"].as_str()) {
            docs.push(format!("- `{name}`: {}", text.replace('\n', "\n  ")));
        }
        names.extend_from_slice(own);
        false
    });

    if variants.is_empty() {
        schema.remove("oneOf");
        schema.insert("type".to_owned(), "string".into());
        schema.insert("enum".to_owned(), names.into());
    } else {
        variants.insert(position, json!({"type": "string", "enum": names}));
    }

    if !docs.is_empty() {
        add_paragraph(schema, &docs.join("\n"));
    }
}

fn unit_names(variant: &Value) -> Option<&[Value]> {
    let names = variant["enum"].as_array().map(Vec::as_slice);
    names.or_else(|| variant.get("const").map(std::slice::from_ref)).filter(|_| variant["type"] == "string")
}

/// Moves an object's fields into the struct or the variants that it includes, since generators ignore the fields beside them.
fn merge_fields(schema: &mut Value, definitions: &Map<String, Value>) {
    if schema["type"] != "object" || COMPOSITIONS.iter().all(|keyword| schema.get(keyword).is_none()) {
        return;
    }

    let mut undocumented = schema.clone();
    let docs = undocumented.as_object_mut().and_then(|object| object.remove("description"));

    let forms = object_forms(&undocumented, definitions, 0);
    if forms.is_empty() {
        return;
    }

    *schema = any_of(forms);
    if let Some(docs) = docs {
        schema["description"] = docs;
    }
}

/// Expands a schema into a list of plain object schemas, one for each form of object that it allows.
fn object_forms(schema: &Value, definitions: &Map<String, Value>, depth: usize) -> Vec<Value> {
    let Some(mut own) = schema.as_object().filter(|_| depth < MAX_DEPTH).cloned() else {
        return vec![open()];
    };

    // Among other fields, a variant without data is a field that is `null`.
    if let Some(names) = unit_names(schema) {
        let names = names.iter().filter_map(Value::as_str);
        return names.map(|name| with_field(name, json!({"type": "null"}), true)).collect();
    }
    if own.get("type").is_some_and(|kind| kind.is_string() && kind != "object") {
        return Vec::new();
    }

    // A value has one form of each of these lists.
    let inner = |schema: &Value| object_forms(schema, definitions, depth + 1);
    let mut lists: Vec<Vec<Value>> = Vec::from_iter(definition_of(schema, definitions).map(inner));

    for keyword in COMPOSITIONS {
        match own.remove(keyword) {
            Some(Value::Array(parts)) if keyword == "allOf" => lists.extend(parts.iter().map(inner)),
            Some(Value::Array(choices)) => {
                let forms: Vec<Value> = choices.iter().flat_map(inner).collect();

                // Enums within enums multiply their variants. A single enum keeps all of its own.
                let is_too_many = forms.len() > MAX_FORMS.max(choices.len());
                lists.push(if is_too_many { vec![open()] } else { forms });
            }
            _ => {}
        }
    }

    if let Some(others) = own.remove("unevaluatedProperties") {
        own.insert(OTHERS.to_owned(), others);
    }
    own.insert("type".to_owned(), "object".into());

    lists.push(vec![own.into()]);
    lists.into_iter().reduce(|forms, others| combinations(&forms, &others)).unwrap_or_default()
}

fn reduce_annotations(schema: &mut Map<String, Value>) {
    // openapi-python-client names a type by its title.
    schema.remove("title");

    // openapi-typescript takes a field with a default for a required one.
    schema.remove("default");

    if let Some(Value::String(comment)) = schema.remove("$comment") {
        add_paragraph(schema, &comment);
    }
}

/// Sets the `format` of an integer to `int32` or `int64`, and leaves its range as it is. OpenAPI has only these two formats, and
/// openapi-generator treats any other as `int32`.
fn widen_integer(schema: &mut Map<String, Value>) {
    let is_integer = match schema.get("type") {
        Some(Value::Array(kinds)) => kinds.iter().any(|kind| kind == "integer"),
        kind => kind.is_some_and(|kind| kind == "integer"),
    };

    let format = match schema.get("format").and_then(Value::as_str) {
        Some("int8" | "uint8" | "int16" | "uint16") => "int32",
        None | Some("int" | "uint" | "uint32" | "uint64" | "int128" | "uint128") => "int64",
        Some(_) => return,
    };
    if is_integer {
        schema.insert("format".to_owned(), format.into());
    }
}

/// Moves the values of a map whose keys have a pattern, as integers do, to the keyword in which generators look for them.
fn type_map_values(schema: &mut Map<String, Value>) {
    let Some(Value::Object(patterns)) = schema.get("patternProperties") else { return };
    let Some(values) = patterns.values().next().cloned() else { return };

    let is_map = schema.get(OTHERS).is_none_or(|others| *others == false || *others == values);
    if !is_map || patterns.values().any(|other| *other != values) {
        return;
    }

    // The pattern would also apply to the fields beside a flattened map.
    let pattern = patterns.keys().map(String::as_str).collect::<Vec<_>>().join("|");
    if !schema.contains_key("properties") && schema.get(OTHERS) == Some(&Value::Bool(false)) {
        schema.insert("propertyNames".to_owned(), json!({"type": "string", "pattern": pattern}));
    }

    schema.remove("patternProperties");
    schema.insert(OTHERS.to_owned(), values);
}

/// Describes `()` by its value. For the type `null`, openapi-generator writes Go that does not compile.
fn untype_null(schema: &mut Value) {
    if let Some(schema) = schema.as_object_mut()
        && schema.get("type").is_some_and(|kind| kind == "null")
    {
        schema.remove("type");
        schema.insert("const".to_owned(), Value::Null);
    }
}

fn is_choice(schema: &Value) -> bool {
    CHOICES.iter().any(|keyword| schema.get(keyword).is_some())
}

fn for_subschemas(schema: &mut Value, action: &mut dyn FnMut(&mut Value)) {
    let Ok(schema) = <&mut Schema>::try_from(schema) else { return };

    let mut transform = |inner: &mut Schema| {
        let mut value = std::mem::take(inner).to_value();
        action(&mut value);
        *inner = value.try_into().expect("an action leaves a schema");
    };
    transform_subschemas(&mut transform, schema);
}

fn add_paragraph(schema: &mut Map<String, Value>, text: &str) {
    let docs = schema.get("description").and_then(Value::as_str).unwrap_or_default();
    schema.insert("description".to_owned(), format!("{docs}\n\n{text}").trim_start().into());
}
