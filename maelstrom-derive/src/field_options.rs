//! The options of a parameter, in `#[field(…)]` or `#[serde(…)]`.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote_spanned};
use syn::{
    Attribute, ExprPath, LitStr, Token, Type,
    parse::{ParseStream, Result},
    spanned::Spanned,
};

use crate::{
    annotation::{self, FIELD, Options, set, wire_name},
    errors::Errors,
    types::{ELIDED, translate},
};

const OPTIONS: Options = Options {
    names: &[
        "rename",
        "alias",
        "default",
        "flatten",
        "with",
        "serialize_with",
        "deserialize_with",
        "skip_serializing_if",
    ],
    syntax: "`rename = \"…\"`, `alias = \"…\"`, `default`, `flatten`, and with `= path`: `default`, `with`, \
             `serialize_with`, `deserialize_with` and `skip_serializing_if`",
};

/// Serde's options of the same names. Functions are paths without `Self`.
#[derive(Clone, Default)]
pub(crate) struct FieldOptions {
    pub(crate) rename: Option<LitStr>,
    pub(crate) aliases: Vec<LitStr>,
    pub(crate) default: Option<FieldDefault>,
    pub(crate) flatten: Option<Span>,
    pub(crate) serialize_with: Option<TokenStream>,
    pub(crate) deserialize_with: Option<TokenStream>,
    pub(crate) skip_serializing_if: Option<TokenStream>,
}

#[derive(Clone)]
pub(crate) enum FieldDefault {
    /// `default`, at this position.
    Trait(Span),
    /// `default = path`
    Path(TokenStream),
}

impl FieldOptions {
    /// Parses the attributes of a parameter. Invalid options are reported and ignored.
    pub(crate) fn parse(attrs: &[&Attribute], self_ty: &Type, errors: &mut Errors) -> Self {
        let mut options = Self::default();
        for attr in attrs {
            if !attr.path().is_ident("serde") {
                annotation::check_spelling(attr, FIELD, errors);
            }
            OPTIONS.parse_attr(attr, errors, |word, input, errors| options.add(word, input, self_ty, errors));
        }

        let is_named = options.rename.is_some() || !options.aliases.is_empty();
        if let Some(span) = options.flatten
            && (is_named || options.default.is_some() || options.has_own_encoding())
        {
            let message = "a flattened parameter is no field itself, and has no other option than \
                           `skip_serializing_if`: move the others to the fields of its type";
            errors.add_at(span, message);
        }
        options
    }

    pub(crate) fn has_own_encoding(&self) -> bool {
        self.serialize_with.is_some() || self.deserialize_with.is_some()
    }

    /// Describes how the field is written, for comparison with another.
    pub(crate) fn encoding(&self) -> String {
        let with = self.serialize_with.to_token_stream();
        let skip = self.skip_serializing_if.to_token_stream();

        format!("with({with}) skip({skip}) flatten({})", self.flatten.is_some())
    }

    fn add(
        &mut self,
        word: &Ident,
        input: ParseStream<'_>,
        self_ty: &Type,
        errors: &mut Errors,
    ) -> Result<()> {
        let path = || path(word, input).map(|path| translate(&path, self_ty, ELIDED).tokens);

        match &*word.to_string() {
            "rename" => set(&mut self.rename, word, wire_name(word, input)?, errors),
            "alias" => self.aliases.push(wire_name(word, input)?),
            "default" if input.peek(Token![=]) => {
                set(&mut self.default, word, FieldDefault::Path(path()?), errors);
            }
            "default" => set(&mut self.default, word, FieldDefault::Trait(word.span()), errors),
            "flatten" => set(&mut self.flatten, word, word.span(), errors),
            "serialize_with" => set(&mut self.serialize_with, word, path()?, errors),
            "deserialize_with" => set(&mut self.deserialize_with, word, path()?, errors),
            "skip_serializing_if" => set(&mut self.skip_serializing_if, word, path()?, errors),
            "with" => {
                let module = path()?;
                let span = module.span();

                set(&mut self.serialize_with, word, quote_spanned!(span=> #module::serialize), errors);
                set(&mut self.deserialize_with, word, quote_spanned!(span=> #module::deserialize), errors);
            }
            _ => return Err(OPTIONS.unknown(word)),
        }
        Ok(())
    }
}

/// Parses `= path`, or `= "path"` as serde spells it.
fn path(word: &Ident, input: ParseStream<'_>) -> Result<ExprPath> {
    let message = match &*word.to_string() {
        "default" => {
            "expected a function that returns the default: `default = path::of::function`, or `default` \
                      alone for that of the type"
                .to_owned()
        }
        "with" => {
            "expected a module with `serialize` and `deserialize`: `with = path::of::module`".to_owned()
        }
        _ => format!("expected a function: `{word} = path::of::function`"),
    };
    if input.parse::<Option<Token![=]>>()?.is_none() {
        return Err(syn::Error::new(word.span(), message));
    }

    let path = match input.parse::<Option<LitStr>>()? {
        Some(literal) => literal.parse(),
        None => input.parse(),
    };
    path.map_err(|error| syn::Error::new(error.span(), message))
}
