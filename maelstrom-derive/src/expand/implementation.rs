//! The implementation of a protocol's trait, which calls the user's methods.

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::{Path, ext::IdentExt, spanned::Spanned};

use super::{Names, allow_lints, call, node, protocol_trait, relocated, state_ty};
use crate::model::{Callee, Implementation, Implemented, Model};

pub(super) fn expand(implementation: &Implementation, model: &Model, names: &Names) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let protocol = &implementation.protocol;
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let allow_lints = allow_lints(model);
    let methods = implementation.methods.iter().map(|method| trait_method(method, protocol, model, names));

    // rustc shows missing methods at the user's `impl`.
    let block = quote_spanned!(protocol.span()=> impl #impl_generics #protocol for #self_ty #where_clause { #(#methods)* });
    let is_listed = quote!(#krate::__private::protocol::require_listed::<#self_ty, dyn #protocol>(););

    let is_generic = !model.generics.params.is_empty();
    let checks =
        implementation.methods.iter().filter(|_| !is_generic).map(|method| check(method, protocol, model));

    quote! {
        #[automatically_derived]
        #allow_lints
        #block

        #[automatically_derived]
        #allow_lints
        impl #impl_generics #krate::__private::protocol::Implements<dyn #protocol> for #self_ty #where_clause {
            const RECEIVE: #krate::__private::protocol::Receive<Self> = <Self as #protocol>::__receive;
        }

        #allow_lints
        const _: () = {
            fn is_listed #impl_generics () #where_clause {
                #is_listed
            }
        };
        #(const _: () = { #checks };)*
    }
}

/// Generates a constant statement that compares with the protocol what the types do not say.
fn check(Implemented { callee, names, .. }: &Implemented, protocol: &Path, model: &Model) -> TokenStream {
    let Callee { method, cfg, is_async, .. } = callee;
    let (krate, name) = (relocated(&model.krate, method.span()), method.unraw().to_string());

    quote_spanned! {method.span()=>
        #cfg #krate::__private::protocol::check_method::<dyn #protocol>(#name, #is_async, &[#(#names),*]);
    }
}

fn trait_method(method: &Implemented, protocol: &Path, model: &Model, names: &Names) -> TokenStream {
    let Implemented { callee, is_valid, parameters, is_later, .. } = method;
    let krate = &model.krate;
    let Names { state, ctx, request, respond, .. } = names;

    let argument = |index: usize| format_ident!("argument_{index}", span = Span::mixed_site());
    let parameters = parameters.iter().enumerate().map(|(index, ty)| {
        let argument = argument(index);
        quote!(#argument: #ty)
    });
    let signature = protocol_trait::signature(callee, parameters, model, names);
    if !is_valid {
        return quote!(#[allow(unused_variables)] #signature { ::core::unimplemented!() });
    }

    let call = call(callee, model, names, false, |index, _| {
        let argument = argument(index);
        quote!(#argument)
    });
    let body = if *is_later {
        quote!(#krate::__private::protocol::respond_later(#ctx, #call, #respond);)
    } else {
        quote!(#respond(#ctx, #call)?;)
    };
    let body = node::run(callee, &callee.method.unraw().to_string(), model, names, body);

    // With type parameters, the protocol is known only where the node is used.
    let check = (!model.generics.params.is_empty()).then(|| check(method, protocol, model));
    let check = check.map(|check| quote!(const { #check };));

    let state_ty = state_ty(model);
    let same_state = quote_spanned!(model.self_ty.span()=> #krate::__private::SameState::<#state_ty>::same(#request.state));

    let body = quote! {
        #check
        let (#ctx, #respond) = (#request.ctx, #request.respond);
        #[allow(unused_variables)]
        let #state = #same_state;

        #body
        ::core::result::Result::Ok(())
    };

    // rustc shows a method that the protocol lacks at its name.
    quote_spanned!(callee.method.span()=> #signature { #body })
}
