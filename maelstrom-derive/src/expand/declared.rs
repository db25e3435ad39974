//! The constant that says which messages a node or a protocol has. It routes them, finds conflicts, and is what `describe` prints.

use proc_macro2::{Ident, TokenStream};
use quote::quote;
use syn::{Attribute, LitStr, ext::IdentExt};

use super::{Names, coverage, parts, protocols};
use crate::{
    model::{Callee, Cfg, Field, Handler, Message, Model, TypedError},
    types::{self, translate},
};

/// A field, as the runtime declares it.
struct Declared<'m> {
    name: String,
    aliases: &'m [LitStr],
    docs: &'m [Attribute],
    presence: TokenStream,
    shown: String,
    /// The type whose schema it has, unless it has an encoding of its own.
    ty: Option<TokenStream>,
}

/// Generates a reference to the `Messages`.
pub(super) fn messages(model: &Model, names: &Names) -> TokenStream {
    let krate = &model.krate;
    let (name, docs) = (model.name.unraw().to_string(), lines(&model.docs));
    let handled = model.handlers.iter().map(|handler| handled(handler, model));
    let parts = parts::messages(model, names).chain(protocols::messages(model));
    let handlers = coverage::declared(model);

    let has_fallback = match &model.fallback {
        None => quote!(false),
        Some(Callee { cfg: None, .. }) => quote!(true),
        Some(Callee { cfg: Some(Cfg(condition)), .. }) => quote!(::core::cfg!(#condition)),
    };

    quote!({
        #[allow(unused_imports)]
        use #krate::__private::declared::WithoutSchema as _;

        &#krate::__private::Messages {
            name: #name,
            docs: #docs,
            handled: &[#(#handled),*],
            has_fallback: #has_fallback,
            parts: &[#(#parts),*],
            handlers: #handlers,
        }
    })
}

/// Generates a `PartMessages`.
pub(super) fn part(
    model: &Model,
    name: &Ident,
    prefix: &str,
    kind: &TokenStream,
    messages: &TokenStream,
) -> TokenStream {
    let (krate, name) = (&model.krate, name.unraw().to_string());

    quote! {
        #krate::__private::PartMessages {
            name: #name,
            prefix: #prefix,
            messages: #messages,
            kind: #krate::__private::PartKind::#kind,
        }
    }
}

fn handled(handler: &Handler, model: &Model) -> TokenStream {
    let Handler { callee, message, reply, is_reliable, overrides, .. } = handler;
    let (krate, cfg) = (&model.krate, &callee.cfg);
    let (method, docs) = (callee.method.unraw().to_string(), lines(&callee.docs));

    let parameters = message.fields.iter().map(|field| parameter(field, model));
    let message = shape(message, parameters, model);
    let reply = option(reply.as_ref().map(|reply| shape(reply, returned(reply), model)));
    let detail = option(callee.typed_error.as_ref().map(|error| detail(error).expand(model)));
    let overrides = option(overrides.as_ref().map(|part| part.unraw().to_string()));

    quote! {
        #cfg
        #krate::__private::declared::Handled {
            method: #method,
            docs: #docs,
            message: #message,
            reply: #reply,
            detail: #detail,
            is_reliable: #is_reliable,
            overrides: #overrides,
        }
    }
}

fn shape<'m>(message: &Message, fields: impl Iterator<Item = Declared<'m>>, model: &Model) -> TokenStream {
    let (krate, kind) = (&model.krate, message.wire.value());
    let fields = fields.map(|field| field.expand(model));

    quote!(#krate::__private::declared::Shape { kind: #kind, fields: &[#(#fields),*] })
}

fn parameter<'m>(field: &'m Field, model: &Model) -> Declared<'m> {
    let Field { wire, ty, options, docs, .. } = field;
    let is_option = syn::parse2(ty.value_ty.clone()).is_ok_and(|ty| types::is_named(&ty, "Option"));

    let presence = if options.flatten.is_some() {
        quote!(Flattened)
    } else if is_option || options.default.is_some() || options.skip_serializing_if.is_some() {
        quote!(Optional)
    } else {
        quote!(Required)
    };

    Declared {
        name: wire.value(),
        aliases: &options.aliases,
        docs,
        presence,
        shown: if options.has_own_encoding() {
            format!("{} in its own encoding", ty.shown)
        } else {
            ty.shown.clone()
        },
        ty: (!options.has_own_encoding()).then(|| translate(&ty.value_ty, &model.self_ty, "static").tokens),
    }
}

fn returned(reply: &Message) -> impl Iterator<Item = Declared<'_>> {
    let named = reply
        .fields
        .iter()
        .map(|Field { wire, ty, .. }| Declared::new(&wire.value(), &ty.shown, &ty.client_ty));
    let flat = reply.flat.iter().map(|ty| Declared {
        presence: quote!(Flattened),
        ..Declared::new("$value", &ty.shown, &ty.client_ty)
    });
    named.chain(flat)
}

fn detail(error: &TypedError) -> Declared<'_> {
    Declared::new("detail", &error.shown, &error.ty)
}

impl Declared<'_> {
    fn new(name: &str, shown: &str, ty: &TokenStream) -> Self {
        Self {
            name: name.to_owned(),
            aliases: &[],
            docs: &[],
            presence: quote!(Required),
            shown: shown.to_owned(),
            ty: Some(ty.clone()),
        }
    }

    fn expand(&self, model: &Model) -> TokenStream {
        let Self { name, aliases, presence, shown, .. } = self;
        let krate = &model.krate;
        let module = quote!(#krate::__private::declared);

        let docs = lines(self.docs);
        let schema = match &self.ty {
            Some(ty) => quote!(#module::SchemaOf::<#ty>::SOURCE),
            None => quote!(#module::SchemaSource::NONE),
        };

        quote! {
            #module::Field {
                name: #name,
                aliases: &[#(#aliases),*],
                docs: #docs,
                presence: #module::Presence::#presence,
                ty: #shown,
                schema: #schema,
            }
        }
    }
}

/// Generates the texts of a doc comment.
fn lines(docs: &[Attribute]) -> TokenStream {
    let texts = docs.iter().filter_map(|attr| Some(&attr.meta.require_name_value().ok()?.value));
    quote!(&[#(#texts),*])
}

fn option(value: Option<impl quote::ToTokens>) -> TokenStream {
    match value {
        Some(value) => quote!(::core::option::Option::Some(#value)),
        None => quote!(::core::option::Option::None),
    }
}
