//! Generates `Deserialize` for the payload enum of a node with the option `derive(Deserialize)`.
//!
//! serde's own derive would ignore the tag `type`, and the options of fields. So requests are deserialized by
//! the same code that the dispatch uses. A reply is deserialized if its type allows that. Otherwise
//! deserializing it fails at run time with an error that names the field, so that such a node can still
//! deserialize its requests.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Path, Type, parse_quote};

use super::{Names, allow_lints, fields, payload};
use crate::{
    model::{Block, Field, FieldType, Handler, Message, Model, Passing},
    types,
};

/// How a handler's return value can be deserialized from a reply.
#[derive(Clone, Copy, PartialEq)]
enum Reading {
    Owned,
    /// The value may borrow from the text of the message.
    Borrowed,
    /// The value borrows from the node, so it can't be deserialized.
    Impossible,
}

/// Returns whether a path in `derive(…)` names serde's trait.
pub(super) fn is_serdes(path: &Path) -> bool {
    let names: Vec<String> = path.segments.iter().map(|segment| segment.ident.to_string()).collect();

    match &names[..] {
        [name] => name == "Deserialize",
        [.., module, name] => name == "Deserialize" && (module.starts_with("serde") || module == "de"),
        [] => false,
    }
}

pub(super) fn expand(model: &Model, names: &Names) -> Option<TokenStream> {
    let path = model.derives.iter().find(|path| is_serdes(path))?;
    let Model { krate, self_ty, .. } = model;
    let Names { payload, handlers, incoming, serializer, format, .. } = names;

    // An enum that borrows nothing from its input can also be read from a stream or a `Value`.
    let borrows_input = model.handlers.iter().any(borrows_input);
    let function = if borrows_input { quote!(borrowed) } else { quote!(owned) };

    let generics = payload::generics(model);
    let (_, ty_generics, where_clause) = generics.split_for_impl();
    let mut with_input = generics.clone();
    with_input.params.insert(0, if borrows_input { parse_quote!('de: 'm) } else { parse_quote!('de) });
    let (impl_generics, ..) = with_input.split_for_impl();

    let block =
        if model.block == Block::Node { quote!(Node) } else { quote!(__private::Handlers<#handlers>) };
    let requests = model.handlers.iter().map(|handler| request_arm(handler, borrows_input, names, krate));
    let replies = model.handlers.iter().filter_map(|handler| reply_arm(handler, borrows_input, names, krate));
    let allow_lints = allow_lints(model);

    Some(quote! {
        #[automatically_derived]
        #allow_lints
        #[allow(unreachable_code, unreachable_patterns, unused_imports)]
        impl #impl_generics #krate::__private::Deserialize<'de> for #payload #ty_generics #where_clause {
            fn deserialize<#format: #krate::__private::Deserializer<'de>>(
                #serializer: #format,
            ) -> ::core::result::Result<Self, #format::Error> {
                // The first import prevents a warning that the user's own import is unused.
                use #path as _;
                use #krate::__private::payload::Unreadable as _;

                #krate::__private::payload::#function(#serializer, <#self_ty as #krate::#block>::MESSAGES, |#incoming| {
                    ::core::result::Result::Ok(match #incoming.kind() {
                        #(#requests)*
                        #(#replies)*
                        _ => ::core::option::Option::None,
                    })
                })
            }
        }
    })
}

/// Returns whether a handler's request borrows from the input. Replies don't count: a getter that returns a
/// reference must not prevent the enum from deserializing its requests within a flattened field.
fn borrows_input(handler: &Handler) -> bool {
    let is_borrowed = |field: &Field| match field.passing {
        Passing::Str => false,
        Passing::CowStr => field.options.deserialize_with.is_some(),
        _ => types::has_lifetime(&fields::decoded_type(field), types::MESSAGE),
    };

    handler.message.fields.iter().any(is_borrowed)
}

fn reading(ty: &FieldType) -> Reading {
    const BORROWABLE: [&str; 3] = ["str", "RawValue", "Path"];

    let Ok(parsed) = syn::parse2::<Type>(ty.payload_ty.clone()) else { return Reading::Impossible };
    let is_static = types::has_lifetime(&parsed, "static");

    match types::peel(&parsed) {
        cow if types::is_named(cow, "Cow") && !ty.payload_ty.to_string().contains('&') => Reading::Owned,
        _ if is_static => Reading::Impossible,
        _ if !ty.borrows => Reading::Owned,
        Type::Reference(it) if !BORROWABLE.iter().any(|name| types::is_named(&it.elem, name)) => {
            Reading::Impossible
        }
        guard if types::is_named(guard, "Ref") || types::is_named(guard, "RefMut") => Reading::Impossible,
        _ => Reading::Borrowed,
    }
}

fn request_arm(handler: &Handler, borrows_input: bool, names: &Names, krate: &Path) -> TokenStream {
    let Message { variant, wire, fields, .. } = &handler.message;

    let values = fields.iter().map(|field| {
        let (ident, value) = (&field.ident, fields::deserialize(field, &handler.message, names, krate));

        if field.passing.is_str() && !borrows_input {
            quote!(#ident: #krate::__private::payload::detached(#value))
        } else {
            quote!(#ident: #value)
        }
    });

    let (cfg, wire) = (&handler.callee.cfg, wire.value());
    quote!(#cfg #wire => ::core::option::Option::Some(Self::#variant { #(#values),* }),)
}

fn reply_arm(handler: &Handler, borrows_input: bool, names: &Names, krate: &Path) -> Option<TokenStream> {
    let Message { variant, wire, fields, flat, .. } = handler.reply.as_ref()?;
    let (cfg, wire, incoming) = (&handler.callee.cfg, wire.value(), &names.incoming);
    let module = quote!(#krate::__private::payload);

    let by_name = fields.iter().map(|Field { ident, wire, ty, .. }| {
        let payload_ty = &ty.payload_ty;

        match reading(ty) {
            Reading::Owned => quote!(#ident: #module::Returned::<#payload_ty>::field(#incoming, #wire)?),
            Reading::Borrowed if borrows_input => {
                quote!(#ident: #module::Returned::<#payload_ty>::borrowed_field(#incoming, #wire)?)
            }
            Reading::Borrowed | Reading::Impossible => {
                quote!(#ident: #module::refuse_field(#incoming, #wire)?)
            }
        }
    });
    let flat = flat.iter().map(|ty| {
        let payload_ty = &ty.payload_ty;

        match reading(ty) {
            Reading::Owned => quote!(0: #module::Returned::<#payload_ty>::flat(#incoming)?),
            Reading::Borrowed | Reading::Impossible => quote!(0: #module::refuse_flat(#incoming)?),
        }
    });

    let values = by_name.chain(flat);
    Some(quote!(#cfg #wire => ::core::option::Option::Some(Self::#variant { #(#values),* }),))
}
