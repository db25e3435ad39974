//! Connects a protocol's methods with their implementations, an event's method with its variant, and options with what they name.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{Path, Signature};

use crate::{
    expand::Names,
    model::{Block, Implementation, Model},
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

/// Generates the impl of a protocol's trait with the user's methods, from which an editor learns which methods are missing. For the
/// compiler, that impl is empty.
pub(in crate::expand) fn trait_impl(
    block: &Impl,
    implementation: &Implementation,
    model: &Model,
) -> TokenStream {
    let (Implementation { protocol, methods, .. }, self_ty) = (implementation, &model.self_ty);
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();

    let has_fallback = methods.iter().any(|method| method.is_fallback);
    let methods = block.items.iter().filter(|_| !has_fallback).map(|item| implemented(item, protocol, model));

    quote! {
        #[allow(unused)]
        impl #impl_generics #protocol for #self_ty #where_clause {
            #(#methods)*
        }
    }
}

/// Generates a method of that impl.
fn implemented(item: &Item, protocol: &Path, model: &Model) -> Option<TokenStream> {
    let method = match item {
        Item::Method(method) => method,
        Item::Begun(written) => {
            let keyword = written.clone().into_iter().last().filter(|token| token.to_string() == "fn")?;
            return Some(replaceable(written, &Ident::new("_unnamed", keyword.span())));
        }
        Item::Other(..) => return None,
    };

    let Method { attrs, sig, unfinished, .. } = &**method;
    let Signature { asyncness, fn_token, ident: name, .. } = sig;
    if unfinished.is_some() {
        return Some(replaceable(&quote!(#asyncness #fn_token), name));
    }

    // The typed calls are references to this method of the client.
    let (krate, cfgs) = (&model.krate, attrs.iter().filter(|attr| attr.path().is_ident("cfg")));
    Some(quote! {
        #(#cfgs)*
        #sig {
            let _ = <<dyn #protocol as #krate::Protocol>::Client<'static, #krate::NodeId>>::#name;
            ::core::unimplemented!()
        }
    })
}

/// Generates a method whose name is still being typed, entirely with the span of that name. An editor's completion replaces the
/// user's tokens only if the method has no other span.
fn replaceable(keywords: &TokenStream, name: &Ident) -> TokenStream {
    quote_spanned!(name.span()=> #[cfg(any())] #keywords #name() {})
}

/// Generates code that lets an editor navigate from each event's method to its variant. The variant is imported under the
/// method's name, because an editor follows only tokens with the same spelling.
pub(in crate::expand) fn events(model: &Model, names: &Names) -> TokenStream {
    let event = &names.public_event;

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
    let references: TokenStream = references.collect();

    if model.block != Block::Handlers || references.is_empty() {
        return references;
    }

    // The glob import has the node's enum if this module is a child of the node's. Otherwise the module's own enum has the variants.
    let separate = names.separate_events();
    quote!(const _: () = { use self::#separate as #event; { use super::*; #references } };)
}

/// Generates code that lets an editor resolve the names in options, such as `on_due`, that the macro resolves itself and that
/// would not otherwise appear in the expansion.
pub(in crate::expand) fn options(model: &Model) -> Option<TokenStream> {
    let events = model.event_options().filter_map(|(_, method)| {
        let cfg = &model.event(method)?.callee.cfg;
        Some(quote!(#cfg let _ = Self::#method;))
    });

    let is_field = |name: &&Ident| model.node_parts().any(|part| part.field == **name);
    let fields = model.peers_only.listed.iter().filter(is_field).map(|field| quote!(let _ = &self.#field;));

    let references: TokenStream = events.chain(fields).collect();
    let (self_ty, (impl_generics, _, where_clause)) = (&model.self_ty, model.generics.split_for_impl());

    (!references.is_empty())
        .then(|| quote!(impl #impl_generics #self_ty #where_clause { fn __options(&self) { #references } }))
}
