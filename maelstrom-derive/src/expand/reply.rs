//! Generates the code that turns a handler's return value into its reply.
//!
//! A handler's own error type is sent only if the handler has `typed_error`. Sending every serializable error would
//! leak its contents to the caller.

use proc_macro2::{Ident, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::{Names, fallible, payload};
use crate::model::{Handler, Message, Model, Outcome};

/// Generates the statements that reply with the value of `call`.
pub(super) fn send(
    call: &TokenStream,
    reply: &Message,
    handler: &Handler,
    model: &Model,
    names: &Names,
) -> TokenStream {
    let Names { payload, ctx, reply: local, .. } = names;
    let variant = &reply.variant;
    let fields = payload::contents(reply, local);
    let payload = quote!(#payload::#variant #fields);
    let payload_ty = payload::type_argument(model, names);
    let pattern = pattern(reply, local);
    let check = check(&handler.outcome, model);

    if handler.is_later {
        let argument = payload_ty.map(|ty| quote!(::<_, #ty>));
        let value = success(&quote!(#local), handler, model);
        return quote! {
            #check
            #ctx.try_reply_later #argument (#call, |#local| {
                let #pattern = #value;
                ::core::result::Result::Ok(#payload)
            });
        };
    }

    let argument = payload_ty.map(|ty| quote!(::<#ty>));
    let binding = reply.types().next().map(|_| quote!(let #pattern =));
    let value = success(call, handler, model);
    quote! {
        #check
        #binding #value;
        #ctx.send_reply #argument (&#payload);
    }
}

/// Generates the expression that unwraps a handler's return value, and returns early if that is an error.
fn success(returned: &TokenStream, handler: &Handler, model: &Model) -> TokenStream {
    let result = match &handler.outcome {
        Outcome::Value | Outcome::Checked(_) => return returned.clone(),
        Outcome::Result(span) => fallible(returned, *span, &handler.callee, model),
        Outcome::ByType { trait_, span } => {
            fallible(&quote!(<_ as #trait_>::into_result(#returned)), *span, &handler.callee, model)
        }
    };

    quote!(#result?)
}

/// Generates a statement that does not compile if a type that was assumed to be a plain value is a `Result`.
fn check(outcome: &Outcome, model: &Model) -> Option<TokenStream> {
    let Outcome::Checked(ty) = outcome else { return None };
    let krate = &model.krate;
    let kind = quote_spanned!(ty.span()=> _);

    Some(quote!({
        use #krate::__private::Otherwise as _;
        #krate::__private::require_plain_value::<#kind>(#krate::__private::Probe::<#ty>::KIND);
    }))
}

/// Returns the pattern for the value from which a reply is made.
fn pattern(reply: &Message, local: &Ident) -> TokenStream {
    let idents = reply.fields.iter().map(|field| &field.ident);

    match (&reply.flat, reply.fields.len()) {
        (Some(_), _) => quote!(#local),
        (None, 1) => quote!(#(#idents)*),
        (None, _) => quote!((#(#idents),*)),
    }
}

/// Generates the call of a `#[message]` handler, and the hint for a sender that expects a reply.
pub(super) fn omit(call: &TokenStream, handler: &Handler, model: &Model, names: &Names) -> TokenStream {
    let (krate, ctx, kind) = (&model.krate, &names.ctx, handler.message.wire.value());

    quote! {
        #call;
        #krate::__private::one_way_handled(#ctx, #kind);
    }
}
