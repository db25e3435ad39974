//! The fields of `#[node(durable(…))]`.

use proc_macro2::Ident;
use syn::{
    LitStr, Token,
    ext::IdentExt,
    parse::{ParseStream, Result},
    token::Paren,
};

use crate::{
    annotation::{Options, set, wire_name},
    errors::Errors,
    model::{DurableField, Part, PartKind},
};

const OPTIONS: Options =
    Options { names: &["rename"], syntax: "`rename = \"old\"` for its name in the storage" };

/// Parses `field` or `field(rename = "old")`.
pub(super) fn field(input: ParseStream<'_>, errors: &mut Errors) -> Result<DurableField> {
    const HELP: &str =
        "expected a field of type `Durable` or `DurableMap`: `field`, or `field(rename = \"old\")`";

    let field: Ident = input.parse().map_err(|error| syn::Error::new(error.span(), HELP))?;
    let mut rename = None;

    if input.peek(Paren) {
        let content;
        syn::parenthesized!(content in input);

        OPTIONS.parse(content.parse()?, errors, |word, input, errors| {
            set(&mut rename, word, stored_name(word, input)?, errors);
            Ok(())
        });
    }
    if !input.is_empty() && !input.peek(Token![,]) {
        return Err(input.error(HELP));
    }

    let name = rename.unwrap_or_else(|| LitStr::new(&field.unraw().to_string(), field.span()));
    Ok(DurableField { field, name })
}

/// Reports and removes the fields that are listed twice, that share a stored name, or that store themselves.
pub(super) fn checked(listed: Vec<DurableField>, parts: &[Part], errors: &mut Errors) -> Vec<DurableField> {
    let mut fields: Vec<DurableField> = Vec::new();

    for DurableField { field, name } in listed {
        let part = parts.iter().find(|part| part.field == field && part.kind == PartKind::Node);

        if part.is_some_and(|part| part.gossip.is_some()) {
            errors.add(
                &field,
                format_args!("a field that gossips has an option for this: `gossip({field}(durable))`"),
            );
        } else if part.is_some() {
            errors.add(&field, "a part lists its durable fields in its own `#[maelstrom::node(durable(…))]`");
        } else if fields.iter().any(|other| other.field.unraw() == field.unraw()) {
            errors.add(&field, format_args!("duplicate field `{field}`"));
        } else if let Some(other) = fields.iter().find(|other| other.name.value() == name.value()) {
            errors.add(&name, format_args!("the field `{}` is stored under this name", other.field));
        } else {
            fields.push(DurableField { field, name });
        }
    }
    fields
}

fn stored_name(word: &Ident, input: ParseStream<'_>) -> Result<LitStr> {
    if word != "rename" {
        return Err(OPTIONS.unknown(word));
    }

    let name = wire_name(word, input)?;
    if name.value().starts_with('$') {
        return Err(syn::Error::new(name.span(), "stored names that begin with `$` belong to the library"));
    }
    Ok(name)
}
