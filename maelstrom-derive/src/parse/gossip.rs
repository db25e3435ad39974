//! Parses the fields in `#[node(gossip(…))]`, and their options.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote_spanned};
use syn::{
    Expr, LitStr, Token,
    ext::IdentExt,
    parse::{ParseStream, Result},
    token::Paren,
};

use crate::{
    annotation::{Options, duration, set},
    errors::Errors,
    model::{Gossip, Part, PartKind},
    names,
};

const OPTIONS: Options = Options {
    names: &[
        "interval",
        "peers",
        "durable",
        "on_change",
        "same_role",
        "timeout",
        "message_bytes",
        "buffer_bytes",
        "rename",
    ],
    syntax: "`interval = 100ms`, `peers = Peers::Hub`, `durable`, `on_change = event`, `same_role`, `timeout = 2s`, \
             `message_bytes = …`, `buffer_bytes = …` and `rename = \"old\"`",
};

/// Parses `field` or `field(options)`. The field gets a part, whose messages begin with its name.
pub(super) fn field(input: ParseStream<'_>, errors: &mut Errors) -> Result<Part> {
    const HELP: &str = "expected a field of type `Gossip`: `field`, or `field(interval = 100ms, durable)`";

    let field: Ident = input.parse().map_err(|error| syn::Error::new(error.span(), HELP))?;
    let mut gossip = Gossip::default();

    if input.peek(Paren) {
        let content;
        syn::parenthesized!(content in input);
        OPTIONS
            .parse(content.parse()?, errors, |word, input, errors| option(&mut gossip, word, input, errors));
    }
    if !input.is_empty() && !input.peek(Token![,]) {
        return Err(input.error(HELP));
    }

    let prefix = format!("{}.", gossip.rename.as_ref().unwrap_or(&field).unraw());
    let variant = names::variant(&field.unraw().to_string(), field.span());
    // A placeholder. The real type needs the path of the crate, and is set once all arguments are parsed.
    let ty = syn::parse_quote!(());
    Ok(Part { kind: PartKind::Node, field, ty, prefix, variant, gossip: Some(gossip), is_extended: false })
}

fn option(gossip: &mut Gossip, word: &Ident, input: ParseStream<'_>, errors: &mut Errors) -> Result<()> {
    let name = word.to_string();
    if !OPTIONS.names.contains(&&*name) {
        return Err(OPTIONS.unknown(word));
    }

    let is_flag = matches!(&*name, "durable" | "same_role");
    let has_value = input.parse::<Option<Token![=]>>()?.is_some();
    if !is_flag && !has_value {
        return Err(syn::Error::new(
            word.span(),
            format_args!("`{word}` needs a value. Options: {}", OPTIONS.syntax),
        ));
    }

    let value: TokenStream = match &*name {
        "on_change" => {
            set(&mut gossip.on_change, word, input.parse()?, errors);
            return Ok(());
        }
        "rename" => {
            set(&mut gossip.rename, word, old_name(input)?, errors);
            return Ok(());
        }
        "interval" | "timeout" => duration(input)?,
        _ if has_value => input.parse::<Expr>()?.into_token_stream(),
        _ => quote_spanned!(word.span()=> true),
    };

    if gossip.options.iter().any(|(other, _)| other == word) {
        return Err(syn::Error::new(word.span(), format_args!("duplicate option `{word}`")));
    }
    gossip.options.push((word.clone(), value));
    Ok(())
}

/// Parses the string in `rename = "…"`, which has to be a valid field name. Any other string could address
/// the storage of another part.
fn old_name(input: ParseStream<'_>) -> Result<Ident> {
    const HELP: &str = "expected the former name of the field, in quotation marks: `rename = \"old\"`";

    let literal: LitStr = input.parse().map_err(|error| syn::Error::new(error.span(), HELP))?;
    literal.parse_with(Ident::parse_any).map_err(|_| syn::Error::new(literal.span(), HELP))
}
