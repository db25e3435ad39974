//! Connects a protocol's methods with their implementations, and an event's method with its variant.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{Path, Signature};

use crate::{
    annotation,
    expand::Names,
    model::Model,
    syntax::{Impl, Item, Method},
};

/// Generates the methods of a protocol's trait as they are written. For the compiler, the trait has none.
///
/// They have bodies, because an implementation with a `#[fallback]` leaves them out.
pub(in crate::expand) fn trait_methods(block: &Impl) -> TokenStream {
    let methods =
        block.methods().map(|Method { attrs, sig, .. }| quote!(#(#attrs)* #sig { ::core::unimplemented!() }));
    methods.collect()
}

/// Generates an impl of the protocol's trait with the user's methods, from which an editor learns which methods are missing.
///
/// It is for a type of its own. Otherwise a direct call of a handler could resolve to the trait's method, which takes no context.
pub(in crate::expand) fn trait_impl(block: &Impl, model: &Model) -> TokenStream {
    let Some((protocol, _)) = &block.header.trait_ else { return TokenStream::new() };
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();

    let methods = block.items.iter().map(|item| implemented(item, protocol, model));

    quote! {
        const _: () = {
            struct __Implementation;

            impl #impl_generics #protocol for __Implementation #where_clause {
                #(#methods)*
            }
        };
    }
}

/// Generates a method of that impl.
fn implemented(item: &Item, protocol: &Path, model: &Model) -> Option<TokenStream> {
    let method = match item {
        Item::Method(method) => method,
        Item::Begun(written) => {
            let keyword = written.clone().into_iter().find(|token| token.to_string() == "fn")?;
            return Some(replaceable(&quote!(#keyword), &Ident::new("_unnamed", keyword.span())));
        }
        Item::Other(..) => return None,
    };

    let Signature { asyncness, fn_token, ident: name, .. } = &method.sig;
    if method.unfinished.is_some() {
        return Some(replaceable(&quote!(#asyncness #fn_token), name));
    }
    if method.attrs.iter().any(|attr| annotation::name(attr) == Some("fallback")) {
        return None;
    }

    // The typed calls are references to this method of the client.
    let krate = &model.krate;
    Some(quote! {
        fn #name() {
            let _ = <<dyn #protocol as #krate::Protocol>::Client<'static, #krate::NodeId>>::#name;
        }
    })
}

/// Generates a method whose name is being typed. An editor replaces the user's tokens only if the method has no other position.
fn replaceable(keywords: &TokenStream, name: &Ident) -> TokenStream {
    quote_spanned!(name.span()=> #[cfg(any())] #keywords #name() {})
}

/// Generates a reference to each event's variant, in the spelling of its method. An editor follows no token with another spelling.
pub(in crate::expand) fn events(model: &Model, names: &Names) -> TokenStream {
    let event = &names.event;

    let references = model.events.iter().map(|handler| {
        let (cfg, method) = (&handler.callee.cfg, &handler.callee.method);
        let [variant, alias] = [&handler.variant, method].map(|name| {
            let mut name = name.clone();
            name.set_span(Span::call_site());
            name
        });

        quote! {
            #cfg
            const _: () = {
                use #event::#variant as #alias;
                #[cfg(any())]
                use #method;
            };
        }
    });
    references.collect()
}
