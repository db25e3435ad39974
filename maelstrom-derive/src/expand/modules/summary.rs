//! [`Summary`], the description of a module of handlers, which the module passes to its node's macro as
//! tokens.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::{
    Attribute, LitStr, Token, braced, bracketed,
    ext::IdentExt,
    parenthesized,
    parse::{Parse, ParseStream, Result},
};

use crate::{
    expand::events,
    model::{EventHandler, Handler, Model},
    names,
};

/// What a node has to know about one of its modules. It contains no types, because their paths are valid only in the module.
///
/// As tokens, it is `{ ["field" …] event(parameter …) … }`.
pub(super) struct Summary {
    /// The names of message fields that a `rename_all` would apply to. It is empty if the module has that option.
    pub(super) unrenamed_fields: Vec<LitStr>,
    pub(super) events: Vec<Event>,
}

/// An `#[event]` or an `#[every]` of a module.
pub(super) struct Event {
    /// The doc comment and the `cfg` of its variant.
    pub(super) attrs: Vec<Attribute>,
    pub(super) is_async: bool,
    pub(super) method: Ident,
    pub(super) parameters: Vec<Parameter>,
}

pub(super) struct Parameter {
    pub(super) docs: Vec<Attribute>,
    pub(super) name: Ident,
}

impl Summary {
    /// Generates the tokens of the summary of a module.
    pub(super) fn tokens(model: &Model) -> TokenStream {
        let fields = model.handlers.iter().flat_map(Handler::messages).flat_map(|message| &message.fields);
        let unrenamed_fields = fields
            .filter(|field| field.options.rename.is_none() && field.options.flatten.is_none())
            .filter(|_| model.rename_all.is_none())
            .map(|field| &field.wire);

        let events = model.events.iter().map(|event| {
            let EventHandler { callee, fields, .. } = event;
            let (attrs, method) = (events::variant_attributes(event), &callee.method);
            let asyncness = callee.is_async.then(|| quote!(async));
            let parameters = fields.iter().map(|field| {
                let (docs, name) = (events::field_docs(field), &field.ident);
                quote!(#docs #name)
            });

            quote!(#attrs #asyncness #method(#(#parameters)*))
        });

        quote!({ [#(#unrenamed_fields)*] #(#events)* })
    }
}

impl Event {
    pub(super) fn variant(&self) -> Ident {
        names::variant(&self.method.unraw().to_string(), self.method.span())
    }

    pub(super) fn cfg(&self) -> TokenStream {
        self.attrs.iter().filter(|attr| attr.path().is_ident("cfg")).map(ToTokens::to_token_stream).collect()
    }
}

impl Parse for Summary {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let (content, fields);
        braced!(content in input);
        bracketed!(fields in content);

        Ok(Self { unrenamed_fields: all(&fields)?, events: all(&content)? })
    }
}

impl Parse for Event {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let attrs = input.call(Attribute::parse_outer)?;
        let is_async = input.parse::<Option<Token![async]>>()?.is_some();
        let method = input.call(Ident::parse_any)?;

        let parameters;
        parenthesized!(parameters in input);
        Ok(Self { attrs, is_async, method, parameters: all(&parameters)? })
    }
}

impl Parse for Parameter {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        Ok(Self { docs: input.call(Attribute::parse_outer)?, name: input.call(Ident::parse_any)? })
    }
}

/// Parses items until the input ends.
pub(super) fn all<T: Parse>(input: ParseStream<'_>) -> Result<Vec<T>> {
    std::iter::from_fn(|| (!input.is_empty()).then(|| input.parse())).collect()
}
