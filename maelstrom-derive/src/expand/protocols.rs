//! Generates the code that a node needs for its option `protocols(…)`.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::{Generics, spanned::Spanned};

use super::{Names, allow_lints, client, declared, doc, relocated};
use crate::model::{ListedProtocol, Model};

/// Generates a `Lists` impl for each protocol that the node lists, without which an implementation of the protocol does not
/// compile.
pub(super) fn listed(model: &Model) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let allow_lints = allow_lints(model);

    let impls = model.protocols.iter().map(|ListedProtocol { path, .. }| {
        quote!(#allow_lints impl #impl_generics #krate::__private::protocol::Lists<dyn #path> for #self_ty #where_clause {})
    });
    impls.collect()
}

/// Generates the `PartMessages` of each protocol.
pub(super) fn messages(model: &Model) -> impl Iterator<Item = TokenStream> {
    model.protocols.iter().map(|protocol| {
        let messages = declares(protocol, model, &quote!(DECLARED));
        let span = model.reader.error_span(protocol.path.span());
        let (krate, path) = (relocated(&model.krate, span), &protocol.path);
        let signature = model.atomic.is_some().then(
            || quote_spanned!(span=> <Self as #krate::__private::protocol::Implements<dyn #path>>::signature),
        );

        declared::part(model, &protocol.name, "", &quote!(Protocol), &messages, signature)
    })
}

/// Generates the calls that pass a message to each protocol.
pub(super) fn calls(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    let Names { state, ctx, message, .. } = names;

    model.protocols.iter().map(move |ListedProtocol { path, .. }| {
        let span = model.reader.error_span(path.span());
        let krate = relocated(&model.krate, span);
        quote_spanned!(span=> <Self as #krate::__private::protocol::Implements<dyn #path>>::receive(#state, #ctx, #message))
    })
}

/// Generates the client's methods that return the clients of protocols.
pub(super) fn clients(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    let (krate, recipients) = (&model.krate, &names.recipients);

    model.protocols.iter().map(move |protocol| {
        let ListedProtocol { name, path } = protocol;
        let doc = doc(&format!("Returns the client of the protocol `{name}`."));
        let (receiver, handle) = (declares(protocol, model, &quote!(Receiver)), client::handle(model));

        quote! {
            #doc
            pub fn #name(&self) -> <dyn #path as #krate::Protocol>::Client<'c, #recipients> {
                ::core::convert::From::from(#handle.part::<#receiver>(""))
            }
        }
    })
}

/// Generates the impls that give the node's client the methods of each protocol. `generics` are those of the client.
pub(super) fn client_impls(model: &Model, names: &Names, generics: &Generics) -> TokenStream {
    let (krate, Names { client, recipients, .. }) = (&model.krate, names);
    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
    let (allow_lints, client_of) = (allow_lints(model), client_of(model));

    let impls = model.protocols.iter().map(|ListedProtocol { name, path }| {
        quote! {
            #allow_lints
            impl #impl_generics #client_of<'c, dyn #path, #recipients> for #client #ty_generics #where_clause {
                fn client(&self) -> <dyn #path as #krate::Protocol>::Client<'c, #recipients> {
                    self.#name()
                }
            }
        }
    });
    impls.collect()
}

/// Returns the path of the trait that a node's client implements for each protocol that the node lists. The long name is advice
/// in rustc's errors, where a shorter alias would replace it.
pub(super) fn client_of(Model { krate, .. }: &Model) -> TokenStream {
    quote!(#krate::__private::protocol::is_a_client__call_protocols_on_ctx_peer_or_on_a_concrete_node)
}

pub(super) fn declares(
    ListedProtocol { path, .. }: &ListedProtocol,
    model: &Model,
    item: &TokenStream,
) -> TokenStream {
    let krate = &model.krate;
    quote!(<dyn #path as #krate::__private::protocol::Declares>::#item)
}
