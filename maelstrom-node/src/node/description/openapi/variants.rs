//! Finds the discriminator of an enum's schema, and the names of its variants.

use std::collections::BTreeSet;

use serde_json::{Value, json};

/// The keywords under which a schema lists variants.
pub(super) const CHOICES: [&str; 2] = ["oneOf", "anyOf"];

/// The field that holds the tag of an enum.
pub(super) struct Discriminator {
    pub(super) field: String,
    /// The value of the tag in each variant.
    pub(super) values: Vec<String>,
}

/// If a schema is a tagged enum, makes it a `oneOf` with one variant for each value of the tag.
///
/// Several forms have the same value if a variant holds or flattens another enum. They become a choice of their own.
pub(super) fn group_by_tag(schema: &mut Value) -> Option<Discriminator> {
    let field = tag_field(schema)?;

    let mut groups: Vec<(String, Vec<Value>)> = Vec::new();
    for form in forms(schema) {
        let value = tag(form, &field)?;

        match groups.iter_mut().find(|(known, _)| known == value) {
            Some((_, group)) => group.push(form.clone()),
            None => groups.push((value.to_owned(), vec![form.clone()])),
        }
    }

    let (values, groups): (Vec<_>, Vec<_>) = groups.into_iter().unzip();
    schema.as_object_mut()?.remove("anyOf");
    schema["oneOf"] = groups.into_iter().map(any_of).collect();

    Some(Discriminator { field, values })
}

/// Returns the field that all forms need, and whose constant value differs among them.
pub(super) fn tag_field(schema: &Value) -> Option<String> {
    variants(schema)?;
    let forms = forms(schema);

    let is_tag = |field: &&String| {
        let values: Option<BTreeSet<&str>> = forms.iter().map(|form| tag(form, field)).collect();
        values.is_some_and(|values| values.len() > 1 || forms.len() == 1)
    };
    forms.first()?["properties"].as_object()?.keys().filter(is_tag).min().cloned()
}

/// Returns the name that distinguishes a variant from the others: a constant, or else the one field that they
/// don't all have.
pub(super) fn name_of_variant<'v>(variant: &'v Value, variants: &[Value]) -> Option<&'v str> {
    let is_own = |(name, schema): &(&String, &Value)| {
        variants.len() == 1 || variants.iter().any(|other| other["properties"][name] != **schema)
    };
    let mut own: Vec<_> = variant["properties"].as_object()?.iter().filter(is_own).collect();
    own.sort_by_key(|(name, _)| *name);

    let constant = own.iter().find_map(|(_, schema)| schema["const"].as_str());
    constant.or_else(|| (own.len() == 1).then(|| own[0].0.as_str()))
}

pub(super) fn any_of(mut forms: Vec<Value>) -> Value {
    if forms.len() == 1 { forms.remove(0) } else { json!({"anyOf": forms}) }
}

fn variants(schema: &Value) -> Option<&Vec<Value>> {
    CHOICES.iter().find_map(|keyword| schema[keyword].as_array())
}

/// Returns the variants, with those of a nested choice in its place.
fn forms(schema: &Value) -> Vec<&Value> {
    variants(schema).map_or_else(|| vec![schema], |variants| variants.iter().flat_map(forms).collect())
}

fn tag<'f>(form: &'f Value, field: &str) -> Option<&'f str> {
    let is_required = form["required"].as_array()?.iter().any(|name| name == field);
    form["properties"][field]["const"].as_str().filter(|_| is_required)
}
