//! Generates the payload enum, which has a variant for each message type that the node receives or sends.
//!
//! A protocol's enum always has `Deserialize`. A node's enum has it [only on request](super::deserialize), since existing programs may have
//! written that impl themselves.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{Generics, Path, parse_quote};

use super::{Names, allow_lints, deserialize, doc, docs_or, fields, guards, relaxed_lints, type_docs};
use crate::{
    model::{Block, Callee, Cfg, Field, FieldType, Handler, Message, Model, OPTIONAL_FIELD},
    types,
};

/// A variant of the enum. Handlers whose messages have the same type and fields share it.
struct Variant<'m> {
    message: &'m Message,
    shape: String,
    /// The handlers that use this variant. The variant is compiled if the `cfg` of at least one of them
    /// holds.
    users: Vec<&'m Callee>,
    docs: TokenStream,
}

fn variants(model: &Model) -> Vec<Variant<'_>> {
    let mut variants: Vec<Variant<'_>> = Vec::new();
    for handler in &model.handlers {
        let callee = &handler.callee;
        let docs = [
            docs_or(&callee.docs, &format!("The message `{}`.", handler.message.wire.value())),
            doc(&format!("The reply to `{}`.", callee.method)),
        ];
        for (message, docs) in handler.messages().zip(docs) {
            let shape = message.shape();
            match variants.iter_mut().find(|other| other.shape == shape) {
                Some(other) => other.users.push(callee),
                None => variants.push(Variant { message, shape, users: vec![callee], docs }),
            }
        }
    }
    variants
}

impl Variant<'_> {
    fn cfg(&self) -> Option<Cfg> {
        let conditions = self.users.iter().map(|callee| callee.cfg.as_ref().map(|cfg| cfg.0.clone()));
        let mut conditions = conditions.collect::<Option<Vec<TokenStream>>>()?;
        conditions.dedup_by_key(|condition| condition.to_string());
        Some(match &conditions[..] {
            [condition] => Cfg(condition.clone()),
            several => Cfg(quote!(any(#(#several),*))),
        })
    }

    fn declaration(&self) -> TokenStream {
        let (cfg, docs, Message { variant, fields, flat, .. }) = (self.cfg(), &self.docs, self.message);
        let named = fields.iter().map(|Field { ident, wire, ty, docs, .. }| {
            let doc = docs_or(docs, &format!("The field `{}`.", wire.value()));
            let ty = &ty.payload_ty;
            quote!(#doc #ident: #ty,)
        });
        let fields = match flat {
            Some(FieldType { payload_ty, .. }) => quote!((#payload_ty)),
            None if fields.is_empty() => TokenStream::new(),
            None => quote!({ #(#named)* }),
        };
        quote!(#docs #cfg #variant #fields,)
    }

    fn serialize_arm(&self, names: &Names, krate: &Path) -> TokenStream {
        let (cfg, Message { variant, wire, fields, flat, is_optional }) = (self.cfg(), self.message);
        let Names { incoming, serializer, written, .. } = names;
        let pattern = contents(self.message, incoming);
        let wire = wire.value();

        let added = fields.iter().map(|field| fields::serialize(field, self.message, names, krate));
        let returned = flat.as_ref().map(|FieldType { value_ty, client_ty, .. }| {
            quote! {
                .returned::<#value_ty>(#incoming, {
                    use #krate::__private::Otherwise as _;
                    #krate::__private::Probe::<#client_ty>::empty_is_null
                })
            }
        });

        let mark = is_optional.then(|| quote!(.field(#OPTIONAL_FIELD, &true)));

        let mut payload =
            quote!(#krate::PayloadSerializer::new(#serializer, #wire) #(#added)* #returned #mark .end());
        if fields.iter().any(|field| field.options.flatten.is_some()) {
            payload = quote!({
                let mut #written: #krate::__private::Written = ::core::default::Default::default();
                #payload
            });
        }
        quote!(#cfg Self::#variant #pattern => #payload,)
    }
}

/// Generates the field list that follows a variant's name in a pattern or an expression. `flat` is the variable for the flattened
/// value, if the message has one.
pub(super) fn contents(message: &Message, flat: &Ident) -> TokenStream {
    let idents = message.fields.iter().map(|field| &field.ident);
    match message.flat {
        Some(_) => quote!((#flat)),
        None if message.fields.is_empty() => TokenStream::new(),
        None => quote!({ #(#idents),* }),
    }
}

fn deserialize_arm(handler: &Handler, names: &Names, krate: &Path) -> TokenStream {
    let Message { variant, wire, fields, .. } = &handler.message;
    let (cfg, wire) = (&handler.callee.cfg, wire.value());
    let values = fields.iter().map(|field| {
        let (ident, value) = (&field.ident, fields::deserialize(field, &handler.message, names, krate));
        quote!(#ident: #value,)
    });
    let fields = (!fields.is_empty()).then(|| quote!({ #(#values)* }));
    quote!(#cfg #wire => ::core::option::Option::Some(Self::#variant #fields),)
}

/// Returns whether the enum has the lifetime of the message.
fn borrows(model: &Model) -> bool {
    model.handlers.iter().flat_map(Handler::messages).any(Message::borrows)
}

/// Returns the generics of the payload enum: those of the node, plus the message's lifetime if the enum borrows from it.
pub(super) fn generics(model: &Model) -> Generics {
    let mut generics = model.generics.clone();

    if borrows(model) {
        generics.params.insert(0, parse_quote!('m));
    }
    generics
}

/// Returns the enum as a type argument, if the node has type parameters: rustc cannot infer them from a variant. (They
/// cannot be written in the path of a variant, which allows no lifetimes.)
pub(super) fn type_argument(model: &Model, names: &Names) -> Option<TokenStream> {
    let (payload, arguments) = (&names.payload, types::parameters(&model.generics));
    let lifetime = borrows(model).then(|| quote!('_,));
    (!model.generics.params.is_empty()).then(|| quote!(#payload<#lifetime #(#arguments),*>))
}

/// Returns whether the enum has variants that are never received, for which a match needs another arm.
pub(super) fn has_sent_variants(model: &Model) -> bool {
    model.handlers.iter().any(|handler| handler.reply.is_some()) || needs_marker(model)
}

/// Returns whether the enum needs a variant that is never used: for type parameters or a lifetime that no other variant
/// may use, or because there may be no other (a match on a reference to an empty enum needs an arm).
fn needs_marker(model: &Model) -> bool {
    let always = model.handlers.iter().filter(|handler| handler.callee.cfg.is_none());
    let uses_lifetime = |message: &Message| message.borrows() || !borrows(model);
    model.generics.type_params().next().is_some() || !always.flat_map(Handler::messages).any(uses_lifetime)
}

/// Generates the arm for the marker variant, in a match on `&self`.
pub(super) fn marker_arm(model: &Model) -> Option<TokenStream> {
    needs_marker(model).then(|| quote!(Self::__Parameters(never, _) => match *never {},))
}

/// Generates the attribute for the traits that the user wants, and that the enum does not have anyway.
fn derives(model: &Model) -> Option<TokenStream> {
    let is_implemented = |name: &Ident| {
        name == "Debug" || name == "Serialize" || (name == "Deserialize" && model.block == Block::Protocol)
    };
    let is_missing = |path: &&Path| {
        !deserialize::is_serdes(path) && !path.segments.last().is_some_and(|last| is_implemented(&last.ident))
    };
    let missing: Vec<&Path> = model.derives.iter().filter(is_missing).collect();

    (!missing.is_empty()).then(|| quote!(#[derive(#(#missing),*)]))
}

pub(super) fn expand(model: &Model, names: &Names) -> TokenStream {
    let Model { krate, name, .. } = model;
    let Names { payload, incoming, serializer, format, .. } = names;
    let (allow_lints, relaxed_lints) = (allow_lints(model), relaxed_lints(model));
    let variants = variants(model);
    let declarations = variants.iter().map(Variant::declaration);
    let serialize_arms = variants.iter().map(|variant| variant.serialize_arm(names, krate));
    let deserialize_arms = model.handlers.iter().map(|handler| deserialize_arm(handler, names, krate));

    let generics = generics(model);
    let lifetime = if borrows(model) { quote!('m) } else { quote!('_) };
    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
    let marker = needs_marker(model).then(|| {
        let types = generics.type_params().map(|ty| &ty.ident);
        let reference = borrows(model).then(|| quote!(&'m (),));
        quote! {
            #[doc(hidden)]
            __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<(#reference #(#types,)*)>),
        }
    });
    let marker_arm = marker_arm(model);
    let about = type_docs(&format!("The messages that `{name}` receives or sends."), model);
    let derives = derives(model);
    let clone_advice = guards::clone_advice(model, names, &generics);
    let declaration = quote_spanned! {Span::call_site().located_at(model.payload_span)=>
        pub enum #payload #impl_generics #where_clause {
            #(#declarations)*
            #marker
        }
    };

    quote! {
        #about
        #allow_lints
        #derives
        #declaration
        #clone_advice

        #[automatically_derived]
        #allow_lints
        impl #impl_generics #payload #ty_generics #where_clause {
            /// Deserializes a message. Returns `None` if the node has no handler for its type.
            pub fn decode(
                #incoming: &#krate::RawPayload<#lifetime>,
            ) -> #krate::Result<::core::option::Option<Self>> {
                ::core::result::Result::Ok(match #incoming.kind() {
                    #(#deserialize_arms)*
                    _ => ::core::option::Option::None,
                })
            }
        }

        #[automatically_derived]
        #relaxed_lints
        impl #impl_generics #krate::__private::Serialize for #payload #ty_generics #where_clause {
            fn serialize<#format: #krate::__private::Serializer>(
                &self,
                #serializer: #format,
            ) -> ::core::result::Result<#format::Ok, #format::Error> {
                match self {
                    #(#serialize_arms)*
                    #marker_arm
                }
            }
        }

        #[automatically_derived]
        impl #impl_generics ::core::fmt::Debug for #payload #ty_generics #where_clause {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                #krate::__private::debug_payload(self, f)
            }
        }
    }
}
