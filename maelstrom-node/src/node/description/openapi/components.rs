//! The `components` section of the OpenAPI document: the named schemas of types, bodies and enum variants.
//!
//! Names are decided last, when all schemas are known. Until then, a reference ends in its schema's position.

use serde_json::{Map, Value, json};

use super::{
    bodies::OTHERS,
    names::{self, Name},
    plain::{allow_new_fields, simplify, visit},
    types::{Positions, Types},
    variants::{CHOICES, group_by_tag, name_of_variant},
};

const PREFIX: &str = "#/components/schemas/";

pub(super) struct Components {
    list: Vec<Component>,
    positions: Positions,
    /// The schemas of the types as schemars has made them, by their positions.
    definitions: Map<String, Value>,
    error: Option<usize>,
    /// The references to the requests that may have no other fields.
    closed: Vec<Value>,
}

struct Component {
    name: Name,
    schema: Value,
    is_in_replies: bool,
    /// The indices of the types that this component is made of. If its name or a variant's name conflicts with one of theirs,
    /// those types keep the name.
    parts: Vec<usize>,
}

/// The schema of a request, a reply or an error, as the generators have made it.
pub(super) struct Body<'b> {
    pub(super) schema: Value,
    pub(super) is_reply: bool,
    /// The schemas of the handler's fields, before any was flattened.
    pub(super) fields: &'b [Value],
}

impl Components {
    pub(super) fn of(Types { list: types, positions }: Types) -> Self {
        let mut components =
            Self { list: Vec::new(), positions, definitions: Map::new(), error: None, closed: Vec::new() };

        for (position, own) in types.iter().enumerate() {
            let schema = components.with_positions(own.schema.clone());
            components.definitions.insert(position.to_string(), schema);
        }

        for own in types {
            let parts = components.types_in(std::slice::from_ref(&own.schema));
            let schema = components.adapted(own.schema);
            components.list.push(Component {
                name: own.name,
                schema,
                is_in_replies: own.is_in_replies,
                parts,
            });
        }
        components
    }

    /// Returns a reference to the body.
    pub(super) fn add(&mut self, name: Name, body: Body<'_>) -> Value {
        let parts = self.types_in(body.fields);
        let schema = self.adapted(body.schema);

        reference(self.insert(Component { name, schema, is_in_replies: body.is_reply, parts }))
    }

    /// Marks a request's schema as refusing unknown fields. The schema is changed only when the document is finished, or it would
    /// differ from that of a type which it flattens, and so get another name.
    pub(super) fn close_later(&mut self, request: &Value) {
        self.closed.push(request.clone());
    }

    /// Returns a reference to the body of an error that has no detail.
    pub(super) fn add_plain_error(&mut self, schema: Value) -> Value {
        let schema = self.adapted(schema);
        let error =
            Component { name: Name::plain(names::ERROR), schema, is_in_replies: true, parts: Vec::new() };

        self.error = Some(self.insert(error));
        self.error.map(reference).into()
    }

    /// Returns the name of the type that a schema of the generators refers to.
    pub(super) fn name_of(&self, schema: &Value) -> Option<&Name> {
        Some(&self.list[self.positions.of(schema)?].name)
    }

    /// Returns the schemas by their names, and puts these names into the references of `paths`.
    pub(super) fn into_schemas(mut self, paths: &mut Value) -> Map<String, Value> {
        for component in self.list.iter_mut().filter(|component| component.is_in_replies) {
            allow_new_fields(&mut component.schema);
        }

        // A variant is added at the end, and may have variants of its own.
        let mut position = 0;
        while position < self.list.len() {
            self.name_variants(position);
            position += 1;
        }

        for mut request in std::mem::take(&mut self.closed) {
            self.close(&mut request);
        }

        let names: Vec<&Name> = self.list.iter().map(|component| &component.name).collect();
        let names = names::assign(&names, self.error);
        put_names(paths, &names);

        let mut schemas = Map::new();
        for (mut component, name) in self.list.into_iter().zip(&names) {
            put_names(&mut component.schema, &names);
            schemas.insert(name.clone(), component.schema);
        }
        schemas
    }

    /// Returns the component's position, which is that of an earlier one if they have the same name and schema.
    fn insert(&mut self, mut component: Component) -> usize {
        let is_same = |(position, other): (usize, &Component)| {
            let is_part = component.parts.contains(&position);
            let wanted = &component.name.wanted;

            other.schema == component.schema
                && (other.name.wanted == *wanted || is_part && other.name.includes(wanted))
        };
        if let Some(position) = self.list.iter().enumerate().position(is_same) {
            self.list[position].is_in_replies |= component.is_in_replies;
            return position;
        }

        let parts: Vec<&Name> = component.parts.iter().map(|position| &self.list[*position].name).collect();
        component.name = component.name.apart_from(&parts);

        self.list.push(component);
        self.list.len() - 1
    }

    /// Gives each variant of an enum a name, or generators would number them. A tagged enum also gets its discriminator.
    fn name_variants(&mut self, position: usize) {
        let Component { name, schema, is_in_replies, parts } = &mut self.list[position];
        let (name, is_in_replies, mut parts) = (name.clone(), *is_in_replies, parts.clone());
        let mut schema = schema.take();

        let discriminator = group_by_tag(&mut schema);
        let mut mapping = Map::new();

        for keyword in CHOICES {
            let Some(Value::Array(variants)) = schema.get_mut(keyword) else { continue };
            let originals = variants.clone();

            for (index, variant) in variants.iter_mut().enumerate() {
                let tag = discriminator.as_ref().map(|discriminator| discriminator.values[index].as_str());
                let Some(suffix) = tag.or_else(|| name_of_variant(&originals[index], &originals)) else {
                    continue;
                };

                let name = name.followed_by(&names::pascal_case(suffix));
                let added = self.insert(Component {
                    name,
                    schema: variant.take(),
                    is_in_replies,
                    parts: parts.clone(),
                });

                // Two tags may differ only in signs that no name can have.
                parts.push(added);
                *variant = reference(added);
                mapping.extend(tag.map(|tag| (tag.to_owned(), variant["$ref"].clone())));
            }
        }

        if let Some(discriminator) = discriminator {
            schema["discriminator"] = json!({"propertyName": discriminator.field, "mapping": mapping});
        }
        self.list[position].schema = schema;
    }

    /// Makes each variant of a request's schema refuse unknown fields. A schema that is also used for a named type or in a reply
    /// is left unchanged, since it has to allow them there.
    fn close(&mut self, schema: &mut Value) {
        let Some(form) = schema.as_object_mut() else { return };

        if let Some(position) = form.get("$ref").and_then(Value::as_str).and_then(position_of) {
            if position >= self.definitions.len() && !self.list[position].is_in_replies {
                let mut own = self.list[position].schema.take();
                self.close(&mut own);
                self.list[position].schema = own;
            }
        } else if let Some(keyword) = CHOICES.into_iter().find(|keyword| form.contains_key(*keyword)) {
            for variant in form[keyword].as_array_mut().into_iter().flatten() {
                self.close(variant);
            }
        } else {
            form.entry(OTHERS).or_insert(false.into());
        }
    }

    fn adapted(&self, schema: Value) -> Value {
        let mut schema = self.with_positions(schema);
        simplify(&mut schema, &self.definitions);
        schema
    }

    fn with_positions(&self, mut schema: Value) -> Value {
        visit(&mut schema, &mut |inner| {
            if let Some(position) = self.positions.of(inner) {
                inner["$ref"] = reference(position)["$ref"].take();
            }
        });
        schema
    }

    fn types_in(&self, schemas: &[Value]) -> Vec<usize> {
        let mut positions = Vec::new();
        for schema in schemas {
            visit(&mut schema.clone(), &mut |inner| positions.extend(self.positions.of(inner)));
        }
        positions
    }
}

fn reference(position: usize) -> Value {
    json!({"$ref": format!("{PREFIX}{position}")})
}

fn position_of(reference: &str) -> Option<usize> {
    reference.strip_prefix(PREFIX)?.parse().ok()
}

fn put_names(value: &mut Value, names: &[String]) {
    match value {
        Value::String(text) => {
            if let Some(name) = position_of(text).and_then(|position| names.get(position)) {
                *text = format!("{PREFIX}{name}");
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| put_names(item, names)),
        Value::Object(fields) => fields.values_mut().for_each(|field| put_names(field, names)),
        _ => {}
    }
}
