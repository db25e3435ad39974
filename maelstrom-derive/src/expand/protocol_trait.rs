//! Generates the trait of a protocol, and the items that only a protocol's payload enum has.
//!
//! No one signature fits all handlers, which differ in their receivers and in `async`. So the trait has none
//! of the user's methods. Instead, each method becomes a `Signature`, and the code from `implementation`
//! makes rustc compare the node's method with it.
//!
//! The macro can't compare the signatures itself, because it can't read a trait in another crate. Exporting the trait's
//! annotations as a macro would break the paths in them.

use proc_macro2::{Ident, Literal, TokenStream};
use quote::quote;
use syn::{ItemTrait, ext::IdentExt, parse_quote};

use super::{
    Names, allow_lints, declared, editor::navigation, fallible, parameters, payload, relaxed_lints, reply,
};
use crate::{
    model::{Callee, Field, Handler, Message, Model},
    reader::Reader,
    syntax::Impl,
    types,
};

/// Generates the protocol's trait. `block` has the methods of the trait, without their annotations.
pub(super) fn expand(item: &ItemTrait, block: &Impl, model: &Model, names: &Names) -> TokenStream {
    [
        declaration(item, block, model, names),
        protocol_impl(model, names),
        signatures(model, names),
        payload_impls(model, names),
    ]
    .into_iter()
    .collect()
}

/// Generates the numeric id of a method, which is the FNV-1a hash of its name. A string cannot be a generic
/// argument.
pub(super) fn method_id(method: &Ident) -> TokenStream {
    let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    let id = Literal::u64_unsuffixed(method.unraw().to_string().bytes().fold(0xcbf2_9ce4_8422_2325, mix));

    quote!(#id)
}

fn signatures(model: &Model, names: &Names) -> TokenStream {
    let (Model { krate, name, .. }, payload) = (model, &names.payload);
    let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();
    let (module, allow_lints) = (quote!(#krate::__private::protocol), allow_lints(model));

    let signature = |arguments: TokenStream| {
        quote! {
            #allow_lints
            impl #impl_generics #module::Signature<#arguments> for dyn #name #ty_generics #where_clause {}
        }
    };

    let of_methods = model.handlers.iter().filter(|handler| !handler.is_alias).map(|handler| {
        let Callee { method, returned, cfg, .. } = &handler.callee;
        let id = method_id(method);
        let types = handler.message.fields.iter().map(|field| &field.ty.payload_ty);
        let signature = signature(quote!(#id, (#(#types,)*), #returned));

        quote!(#cfg #signature)
    });

    let payload = quote!(#payload #ty_generics);
    let of_fallback = signature(quote!({ #module::FALLBACK }, (#payload,), #krate::Result<#payload>));
    of_methods.chain([of_fallback]).collect()
}

fn declaration(item: &ItemTrait, block: &Impl, model: &Model, names: &Names) -> TokenStream {
    let ItemTrait { attrs, vis, trait_token, ident, generics, .. } = item;
    let (krate, where_clause) = (&model.krate, &model.generics.where_clause);
    let Names { dispatch, message, .. } = names;
    let (allow_lints, receive) = (allow_lints(model), receive(model, names));

    let methods = model.handlers.iter().filter(|handler| !handler.is_alias).map(|handler| {
        let parameters = handler.message.fields.iter().map(|Field { ident, ty, .. }| {
            let ty = &ty.payload_ty;
            quote!(#ident: #ty)
        });
        let Callee { method, returned, docs, cfg, .. } = &handler.callee;

        quote!(#(#docs)* #[cfg(doc)] #cfg fn #method(&self, #(#parameters),*) -> #returned { ::core::unimplemented!() })
    });

    // An editor would offer `__receive` as a missing method.
    let items = match model.reader {
        Reader::Editor => navigation::trait_methods(block),
        Reader::Compiler => quote! {
            #(#methods)*

            #[doc(hidden)]
            fn __receive(
                #dispatch: #krate::__private::protocol::Dispatch<'_, Self>,
                #message: &#krate::RawMessage<'_>,
            ) -> #krate::Result<()>
            where
                Self: #krate::Node,
            {
                #receive
            }
        },
    };

    let parameters = (!generics.params.is_empty()).then_some(&model.generics);

    quote! {
        #(#attrs)*
        #allow_lints
        #vis #trait_token #ident #parameters #where_clause {
            #items
        }
    }
}

fn receive(model: &Model, names: &Names) -> TokenStream {
    let Names { payload, message, dispatch, request, .. } = names;
    let (_, ty_generics, _) = model.generics.split_for_impl();
    let turbofish = ty_generics.as_turbofish();
    let arms = model.handlers.iter().map(|handler| message_arm(handler, model, names));

    quote! {
        match #payload #turbofish::decode(&#message.body.payload)? {
            ::core::option::Option::Some(#request) if #dispatch.has_fallback => #dispatch.fall_back(#request),
            #(#arms)*
            _ => ::core::result::Result::Err(#message.body.payload.not_supported()),
        }
    }
}

fn message_arm(handler: &Handler, model: &Model, names: &Names) -> TokenStream {
    let Handler { callee, message, .. } = handler;
    let Callee { cfg, method, returned: returned_ty, .. } = callee;
    let Names { payload, ctx, dispatch, returned, .. } = names;
    let id = method_id(method);

    let mut value = quote!(#returned);
    if let Some(error) = callee.error {
        let result = fallible(&value, error, callee, model);
        value = quote!(#result?);
    }
    let reply = handler.reply.as_ref().map(|reply| reply::send(&value, reply, handler, model, names));
    let respond = reply.unwrap_or_else(|| reply::omit(&quote!(let () = #value), handler, model, names));

    let (variant, pattern) = (&message.variant, payload::contents(message, &names.reply));
    let fields = message.fields.iter().map(|field| &field.ident);

    quote! {
        #cfg
        ::core::option::Option::Some(#payload::#variant #pattern) => {
            #dispatch.call(#id, (#(#fields,)*), |#ctx, #returned: #returned_ty| {
                #respond
                ::core::result::Result::Ok(())
            })
        }
    }
}

fn protocol_impl(model: &Model, names: &Names) -> TokenStream {
    let Model { krate, name, self_ty, .. } = model;
    let Names { client, recipients, .. } = names;
    let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();
    let (allow_lints, messages) = (allow_lints(model), declared::messages(model, names));
    let arguments = types::parameters(&model.generics);
    let reader = parameters::reader(model, names);

    quote! {
        #[automatically_derived]
        #allow_lints
        impl #impl_generics #krate::Protocol for dyn #name #ty_generics #where_clause {
            type Client<'c, #recipients: #krate::Recipients> = #client<'c, #(#arguments,)* #recipients>;
        }

        #[automatically_derived]
        #allow_lints
        impl #impl_generics #krate::__private::protocol::Declares for dyn #name #ty_generics #where_clause {
            type Receiver = #self_ty;

            const DECLARED: &'static #krate::__private::Messages = #messages;

            #reader
        }
    }
}

fn payload_impls(model: &Model, names: &Names) -> TokenStream {
    let krate = &model.krate;
    let Names { payload, incoming, format, serializer, .. } = names;
    let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();
    let (allow_lints, relaxed_lints) = (allow_lints(model), relaxed_lints(model));

    let mut with_input = model.generics.clone();
    with_input.params.insert(0, parse_quote!('de));
    let (with_input, ..) = with_input.split_for_impl();

    let kinds = model.handlers.iter().flat_map(|handler| {
        let cfg = &handler.callee.cfg;
        handler
            .messages()
            .map(move |Message { variant, wire, .. }| quote!(#cfg Self::#variant { .. } => #wire,))
    });
    let marker = payload::marker_arm(model);
    let replies = model.handlers.iter().filter_map(|handler| reply_arm(handler, model, names));

    quote! {
        #[automatically_derived]
        #allow_lints
        #[allow(unreachable_code, unreachable_patterns)]
        impl #impl_generics #payload #ty_generics #where_clause {
            /// Returns its `type` on the wire.
            pub fn kind(&self) -> &'static ::core::primitive::str {
                match self {
                    #(#kinds)*
                    #marker
                }
            }

            /// Reads the body of a reply. An error reply is the `Err`, and what can't be read is error 13.
            pub fn from_reply(#incoming: &[::core::primitive::u8]) -> #krate::Result<Self> {
                #krate::__private::protocol::from_reply(#incoming, Self::read)
            }

            fn read(#incoming: &#krate::RawPayload<'_>) -> #krate::Result<::core::option::Option<Self>> {
                ::core::result::Result::Ok(::core::option::Option::Some(match #incoming.kind() {
                    #(#replies)*
                    _ => return Self::decode(#incoming),
                }))
            }
        }

        #[automatically_derived]
        #relaxed_lints
        impl #with_input #krate::__private::Deserialize<'de> for #payload #ty_generics #where_clause {
            fn deserialize<#format: #krate::__private::Deserializer<'de>>(
                #serializer: #format,
            ) -> ::core::result::Result<Self, #format::Error> {
                #krate::__private::protocol::deserialize(#serializer, Self::read)
            }
        }
    }
}

fn reply_arm(handler: &Handler, model: &Model, names: &Names) -> Option<TokenStream> {
    let Message { wire, variant, fields, flat, .. } = handler.reply.as_ref()?;
    let (krate, cfg, incoming) = (&model.krate, &handler.callee.cfg, &names.incoming);

    if let Some(ty) = flat.as_ref().map(|flat| &flat.payload_ty) {
        return Some(
            quote!(#cfg #wire => Self::#variant(#krate::__private::protocol::flat_reply::<#ty>(#incoming)?),),
        );
    }

    let fields = fields.iter().map(|Field { ident, wire, ty, .. }| {
        let ty = &ty.payload_ty;
        quote!(#ident: #incoming.field::<#ty>(#wire)?)
    });
    Some(quote!(#cfg #wire => Self::#variant { #(#fields),* },))
}
