//! Generates the functions through which tests call a node's `#[invariant]` methods.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;
use syn::ext::IdentExt;

use super::{Names, relocated};
use crate::model::{Invariant, Model};

/// Generates a reference to the list of the runtime's `Invariant`s.
pub(super) fn declared(model: &Model, names: &Names) -> TokenStream {
    let invariants = model.invariants.iter().map(|invariant| expand(invariant, model, names));
    quote!(&[#(#invariants),*])
}

fn expand(Invariant { method, cfg, before }: &Invariant, model: &Model, names: &Names) -> TokenStream {
    let (krate, state) = (&model.krate, &names.state);
    let module = quote!(#krate::__private::invariant);
    let name = method.unraw().to_string();
    let node = quote!(#module::node::<Self>(#state));

    let condition = if let Some(span) = before {
        let before = Ident::new("before", Span::mixed_site());
        let this = relocated(quote!(Self), *span);

        quote!(OfChange {
            copy: #module::copy::<#this>,
            holds: |#state, #before| Self::#method(#node, #module::node::<Self>(#before)),
        })
    } else {
        quote!(OfState(|#state| Self::#method(#node)))
    };

    quote!(#cfg #module::Invariant { name: #name, condition: #module::Condition::#condition })
}
