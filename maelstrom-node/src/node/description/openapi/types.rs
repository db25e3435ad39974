//! The Rust types that the handlers use, each with its form in requests and in replies.

use std::collections::{BTreeMap, BTreeSet};

use schemars::SchemaGenerator;
use serde_json::{Map, Value};

use super::names::Name;
use crate::node::description::{
    declared::Field,
    schema::{Generators, REPLIES, field_schema, unescaped},
};

/// The name and the schema of a type. A type whose schemas for requests and for replies differ has one of these for each.
pub(super) struct Type {
    pub(super) name: Name,
    pub(super) schema: Value,
    pub(super) is_in_replies: bool,
}

pub(super) struct Types {
    pub(super) list: Vec<Type>,
    pub(super) positions: Positions,
}

/// Maps the references in the generators' schemas to positions in the list of types.
#[derive(Default)]
pub(super) struct Positions {
    in_requests: BTreeMap<String, usize>,
    in_replies: BTreeMap<String, usize>,
}

/// The schemas that one generator has defined, under the names that it has given them. The generator numbers types of the same
/// name in the order in which it meets them.
struct Definitions {
    schemas: Map<String, Value>,
    ids: BTreeMap<String, String>,
}

impl Types {
    /// Collects the types that the schema generators have defined. The generators must have seen all bodies. `parameters` are the
    /// fields of the requests.
    pub(super) fn of<'f>(mut generators: Generators, parameters: impl Iterator<Item = &'f Field>) -> Self {
        let replied: BTreeSet<String> = generators.of_replies.definitions().keys().cloned().collect();

        // A type's name says whether it has two forms, even if no handler returns it yet.
        for field in parameters {
            field_schema(field, &mut generators.of_replies);
        }

        let inputs = Definitions::take(&mut generators.of_messages);
        let outputs = Definitions::take(&mut generators.of_replies);
        let shared = shared_types(&inputs, &outputs);

        let mut list = Vec::new();
        let mut positions = Positions::default();

        for (own_name, schema) in outputs.schemas.iter().filter(|(name, _)| replied.contains(*name)) {
            let name = Name::of_type(own_name, outputs.id(own_name));

            positions.in_replies.insert(own_name.clone(), list.len());
            list.push(Type { name, schema: schema.clone(), is_in_replies: true });
        }

        for (own_name, schema) in &inputs.schemas {
            let id = inputs.id(own_name);
            let output = outputs.name_of(id);
            let in_replies = output.and_then(|name| positions.in_replies.get(name));
            let has_two_forms = output.is_some() && !shared.contains(id);

            if let Some(position) = in_replies.filter(|_| !has_two_forms) {
                positions.in_requests.insert(own_name.clone(), *position);
                continue;
            }

            let name = Name::of_type(own_name, id);
            let name = if has_two_forms { name.of_input(in_replies.is_some()) } else { name };

            positions.in_requests.insert(own_name.clone(), list.len());
            list.push(Type { name, schema: schema.clone(), is_in_replies: false });
        }

        Self { list, positions }
    }
}

impl Positions {
    pub(super) fn of(&self, schema: &Value) -> Option<usize> {
        let (is_in_replies, name) = target(schema)?;
        let positions = if is_in_replies { &self.in_replies } else { &self.in_requests };

        positions.get(&name).copied()
    }
}

impl Definitions {
    fn take(generator: &mut SchemaGenerator) -> Self {
        // Names depend on the order of keys, which the feature `preserve_order` of `serde_json` would change.
        let mut schemas = generator.take_definitions(true);
        schemas.sort_keys();
        schemas.values_mut().for_each(Value::sort_all_objects);

        // Only the id tells the type arguments and the module of a nested type, and schemars shows ids only through `Debug`.
        // An entry looks like `SchemaUid("shop::Page<string>", Serialize): "Page2"`.
        let entry = |text: &str| {
            let (id, rest) = text.split_once("\", ")?;
            let (name, _) = rest.split_once("): \"")?.1.split_once('"')?;
            Some((name.to_owned(), id.to_owned()))
        };
        let ids = format!("{generator:?}").split("SchemaUid(\"").skip(1).filter_map(entry).collect();

        Self { schemas, ids }
    }

    fn id<'d>(&'d self, name: &'d str) -> &'d str {
        self.ids.get(name).map_or(name, String::as_str)
    }

    fn name_of(&self, id: &str) -> Option<&String> {
        self.schemas.keys().find(|name| self.id(name) == id)
    }
}

/// Returns whether a reference is to a definition for replies, and that definition's name.
fn target(schema: &Value) -> Option<(bool, String)> {
    let (path, name) = schema.get("$ref")?.as_str()?.rsplit_once('/')?;
    Some((path.contains(REPLIES), unescaped(name)?))
}

/// Returns the ids of the types that have the same schema in requests and in replies, which includes the schemas of all nested
/// types.
fn shared_types<'d>(inputs: &'d Definitions, outputs: &Definitions) -> BTreeSet<&'d str> {
    let with_forms = |(name, input): (&'d String, &'d Value)| {
        let id = inputs.id(name);
        Some((id, input, &outputs.schemas[outputs.name_of(id)?]))
    };
    let types: Vec<_> = inputs.schemas.iter().filter_map(with_forms).collect();
    let mut shared: BTreeSet<&str> = types.iter().map(|(id, ..)| *id).collect();

    loop {
        let is_shared = |input: &str, output: &str| {
            inputs.id(input) == outputs.id(output) && shared.contains(inputs.id(input))
        };
        let remaining = types.iter().filter(|(_, input, output)| is_same(input, output, &is_shared));
        let remaining: BTreeSet<&str> = remaining.map(|(id, ..)| *id).collect();

        if remaining == shared {
            return shared;
        }
        shared = remaining;
    }
}

fn is_same(input: &Value, output: &Value, is_shared: &dyn Fn(&str, &str) -> bool) -> bool {
    if let (Some((_, one)), Some((_, other))) = (target(input), target(output))
        && !is_shared(&one, &other)
    {
        return false;
    }

    match (input, output) {
        (Value::Object(one), Value::Object(other)) => {
            one.keys().eq(other.keys())
                && one.iter().all(|(name, value)| name == "$ref" || is_same(value, &other[name], is_shared))
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len()
                && one.iter().zip(other).all(|(one, other)| is_same(one, other, is_shared))
        }
        _ => input == output,
    }
}
