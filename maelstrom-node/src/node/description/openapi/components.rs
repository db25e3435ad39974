//! The named schemas of a document. Generators make a type of each, so each name has to be a distinct identifier.

use std::collections::{BTreeMap, BTreeSet};

use schemars::{Schema, transform::transform_subschemas};
use serde_json::{Map, Value, json};

use crate::node::description::schema::{Generators, REPLIES, bound_integers, unescaped};

/// A definition of the generators: whether it is for replies, and its name there.
type Definition = (bool, String);

#[derive(Default)]
pub(super) struct Components {
    schemas: Map<String, Value>,
    names: BTreeMap<Definition, String>,
}

impl Components {
    pub(super) fn of(mut generators: Generators) -> Self {
        let inputs = generators.of_messages.take_definitions(true);
        let outputs = generators.of_replies.take_definitions(true);
        let shared = shared_definitions(&inputs, &outputs);

        // All names come first, since types refer to each other.
        let mut components = Self::default();
        let mut named = Vec::new();

        for (own_name, schema) in &outputs {
            let name = components.reserve(&pascal_case(own_name));
            components.names.insert((true, own_name.clone()), name.clone());
            components.names.insert((false, own_name.clone()), name.clone());
            named.push((name, schema));
        }
        for (own_name, schema) in inputs.iter().filter(|(name, _)| !shared.contains(name)) {
            let suffix = if outputs.contains_key(own_name) { "Input" } else { "" };
            let name = components.reserve(&(pascal_case(own_name) + suffix));
            components.names.insert((false, own_name.clone()), name.clone());
            named.push((name, schema));
        }

        for (name, schema) in named {
            components.define(&name, components.adapted(schema.clone()));
        }
        components
    }

    /// Returns a reference to a schema, which has this name unless another schema does.
    pub(super) fn add(&mut self, name: &str, schema: Value) -> Value {
        self.add_adapted(name, self.adapted(schema))
    }

    /// Returns the name of the type that a schema of the generators refers to.
    pub(super) fn name_of(&self, schema: &Value) -> Option<&String> {
        self.names.get(&target(schema)?)
    }

    pub(super) fn into_schemas(self) -> Map<String, Value> {
        self.schemas
    }

    fn add_adapted(&mut self, wanted: &str, schema: Value) -> Value {
        let mut taken = numbered(wanted).take_while(|name| self.schemas.contains_key(name));

        let name = taken.find(|name| self.schemas[name] == schema).unwrap_or_else(|| self.reserve(wanted));
        self.define(&name, schema);
        json!({"$ref": reference(&name)})
    }

    /// Generators name files after types, so names have to differ in more than their case.
    fn reserve(&mut self, wanted: &str) -> String {
        let is_free = |name: &String| !self.schemas.keys().any(|taken| taken.eq_ignore_ascii_case(name));
        let name = numbered(wanted).find(is_free).expect("the numbers have no end");

        self.schemas.insert(name.clone(), Value::Null);
        name
    }

    /// Also gives each variant of an enum a name, or generators would number them.
    fn define(&mut self, name: &str, mut schema: Value) {
        for keyword in ["oneOf", "anyOf"] {
            let Some(variants) = schema.get_mut(keyword).and_then(Value::as_array_mut) else { continue };
            let tags: Vec<Option<String>> =
                variants.iter().map(|variant| tag_of(variant, variants)).collect();

            for (variant, tag) in variants.iter_mut().zip(tags) {
                if let Some(tag) = tag {
                    *variant = self.add_adapted(&format!("{name}{tag}"), variant.take());
                }
            }
        }
        self.schemas.insert(name.to_owned(), schema);
    }

    fn adapted(&self, schema: Value) -> Value {
        let mut schema = Schema::try_from(schema).expect("it is an object or a boolean");

        bound_integers(&mut schema);
        self.adapt(&mut schema);
        schema.to_value()
    }

    fn adapt(&self, schema: &mut Schema) {
        transform_subschemas(&mut |inner: &mut Schema| self.adapt(inner), schema);
        if schema.as_bool() == Some(false) {
            return;
        }

        // openapi-python-client refuses the schema `true`, and names a type by its title.
        let name = self.name_of(schema.as_value());
        let object = schema.ensure_object();
        object.remove("title");

        // openapi-typescript takes a field with a default for a required one.
        object.remove("default");

        if let Some(Value::String(comment)) = object.remove("$comment") {
            let docs = object.get("description").and_then(Value::as_str).unwrap_or_default();
            object.insert("description".to_owned(), format!("{docs}\n\n{comment}").trim_start().into());
        }

        let Some(name) = name else { return };
        object.insert("$ref".to_owned(), reference(name).into());

        // Generators ignore the fields beside a reference, such as the tag of a variant that holds a struct.
        if object.contains_key("properties") {
            let content = json!({"$ref": object.remove("$ref")});
            let tag = std::mem::take(object);
            object.insert("allOf".to_owned(), json!([tag, content]));
        }
    }
}

pub(super) fn pascal_case(text: &str) -> String {
    let words =
        text.split(|sign: char| !sign.is_ascii_alphanumeric()).filter_map(|word| word.split_at_checked(1));
    let name: String = words.map(|(first, rest)| first.to_ascii_uppercase() + rest).collect();

    if name.starts_with(char::is_alphabetic) { name } else { format!("Type{name}") }
}

fn numbered(name: &str) -> impl Iterator<Item = String> {
    (1..usize::MAX).map(move |number| if number == 1 { name.to_owned() } else { format!("{name}{number}") })
}

fn reference(name: &str) -> String {
    format!("#/components/schemas/{name}")
}

fn target(schema: &Value) -> Option<Definition> {
    let (path, name) = schema.get("$ref")?.as_str()?.rsplit_once('/')?;
    Some((path.contains(REPLIES), unescaped(name)?))
}

/// Returns what tells a variant from the others: the value of its tag, or else the one field that they don't all have.
fn tag_of(variant: &Value, variants: &[Value]) -> Option<String> {
    fn fields(variant: &Value) -> &Value {
        &variant["allOf"].get(0).unwrap_or(variant)["properties"]
    }

    let is_own = |(name, schema): &(&String, &Value)| {
        variants.len() == 1 || variants.iter().any(|other| fields(other)[name] != **schema)
    };
    let own: Vec<_> = fields(variant).as_object()?.iter().filter(is_own).collect();

    let tag = own.iter().find_map(|(_, schema)| schema["const"].as_str());
    tag.or_else(|| (own.len() == 1).then(|| own[0].0.as_str())).map(pascal_case)
}

/// Returns the types that are read as they are written, together with all that they contain.
fn shared_definitions<'d>(
    inputs: &'d Map<String, Value>,
    outputs: &Map<String, Value>,
) -> BTreeSet<&'d String> {
    let mut shared: BTreeSet<&String> = inputs.keys().filter(|name| outputs.contains_key(*name)).collect();

    while let Some(name) =
        shared.iter().copied().find(|name| !is_same(&inputs[*name], &outputs[*name], &shared))
    {
        shared.remove(name);
    }
    shared
}

fn is_same(input: &Value, output: &Value, shared: &BTreeSet<&String>) -> bool {
    if let (Some((_, one)), Some((_, other))) = (target(input), target(output))
        && (one != other || !shared.contains(&one))
    {
        return false;
    }

    match (input, output) {
        (Value::Object(one), Value::Object(other)) => {
            one.keys().eq(other.keys())
                && one.iter().all(|(name, value)| name == "$ref" || is_same(value, &other[name], shared))
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_same(one, other, shared))
        }
        _ => input == output,
    }
}
