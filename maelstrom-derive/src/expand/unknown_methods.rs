//! Generates better compile errors for calls of methods that don't exist.
//!
//! The calling body gets a local trait with such a method, whose bound no type meets. The trait is implemented for the receiver that method
//! resolution tries last, so any real method wins. If there is none, rustc shows the bound's text, and does not suggest a handler that merely
//! has a similar name.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};

use super::{Names, allow_lints, client, unlinted_name};
use crate::{
    mistakes::{Receiver, UnknownMethod},
    model::Model,
};

/// Generates the items for one method's body.
pub(super) fn expand(calls: &[UnknownMethod], model: &Model, names: &Names) -> TokenStream {
    let (krate, allow_lints) = (&model.krate, allow_lints(model));

    let items = calls.iter().enumerate().map(|(index, call)| {
        let (extension, method, bound) =
            (format_ident!("__Unknown{index}"), unlinted_name(&call.method), bound(call, model));
        let parameters = (0..call.arguments).map(|_| quote!(_: impl ::core::marker::Sized));

        let implementation = match call.receiver {
            Receiver::Context => quote!(impl<N: #krate::Node> #extension for &#krate::Context<N>),
            Receiver::Handle => quote!(impl<N: #krate::Node> #extension for &#krate::Handle<N>),
            Receiver::Client if model.is_complete_node() => {
                let (generics, client) = (client::with_recipients(model, names), &names.client);
                let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
                quote!(impl #impl_generics #extension for #client #ty_generics #where_clause)
            }
            Receiver::Client => {
                quote!(impl<N, To> #extension for #krate::__private::modules::Innermost<'_, N, To>)
            }
        };

        // rustc tries `&mut self` after `&self`. The client is a temporary, but the other receivers are parameters without `mut`.
        let receiver = if call.receiver == Receiver::Client { quote!(&mut self) } else { quote!(&self) };

        quote! {
            #allow_lints
            trait #extension {
                fn #method(#receiver, #(#parameters),*) -> <Self as #bound>::Output where Self: #bound {
                    ::core::unreachable!()
                }
            }

            #allow_lints
            #implementation {}
        }
    });
    items.collect()
}

/// Generates the path of the trait that has the advice for a call.
fn bound(UnknownMethod { receiver, method, is_in_block, .. }: &UnknownMethod, model: &Model) -> TokenStream {
    let name = match receiver {
        Receiver::Handle => quote!(CallsWithoutNode),
        Receiver::Context => quote!(SendsWithoutClient),
        Receiver::Client if model.event(method).is_some() => quote!(SendsEvent),
        Receiver::Client if *is_in_block => quote!(AnnotatesMethod),
        Receiver::Client => quote!(DeclaresMessage),
    };

    let krate = &model.krate;
    quote!(#krate::__private::unknown_methods::#name)
}
