//! Generates the impl of a protocol's trait, which calls the user's methods.

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::{Path, ext::IdentExt, spanned::Spanned};

use super::{Names, allow_lints, call, declared, node, protocol_trait, relocated, sharing_span, state_ty};
use crate::{
    model::{Callee, Implementation, Implemented, Model},
    reader::Reader,
};

pub(super) fn expand(implementation: &Implementation, model: &Model, names: &Names) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let protocol = &implementation.protocol;
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let allow_lints = allow_lints(model);
    let Names { state, ctx, message, request, .. } = names;
    let module = quote!(#krate::__private::protocol);

    // An editor needs neither the checks nor the calls, and would show all their names over the name of a method.
    let is_compiled = model.reader == Reader::Compiler;
    let methods = if is_compiled { &implementation.methods[..] } else { &[] };

    let comparisons = methods.iter().map(|method| comparison(method, protocol, model));
    let arms = methods.iter().filter(|method| method.is_valid).map(|method| arm(method, model, names));
    let signatures = methods.iter().map(|method| signature_arm(method, model));
    let has_fallback = methods.iter().any(|method| method.is_fallback);
    let mark = has_fallback.then(|| quote!(#module::fallback_runs::<Self, dyn #protocol>(#ctx, #message);));

    let checks =
        methods.iter().filter(|method| !method.is_fallback).map(|method| check(method, protocol, model));
    let completeness = (is_compiled && !implementation.has_unfinished)
        .then(|| completeness(implementation, has_fallback, model));
    let checks = checks.chain(completeness);

    // With type parameters, the protocol is known only where the node is used.
    let (checks, late_checks) = if model.generics.params.is_empty() {
        (Some(quote!(#(const _: () = { #checks };)*)), None)
    } else {
        (None, Some(quote!(#(const { #checks };)*)))
    };

    let state_ty = state_ty(model);
    let same_state = quote_spanned! {sharing_span(self_ty.span(), model)=> {
        // rustc shows the error at the argument, but never at a local variable of the macro.
        let state = #state;
        #krate::__private::SameState::<#state_ty>::same(state)
    }};

    // For an editor, the trait has only the user's methods, and `navigation::trait_impl` implements it.
    let (of_trait, receive) = match model.reader {
        Reader::Editor => (TokenStream::new(), quote!(::core::unimplemented!())),
        Reader::Compiler => (
            quote! {
                #[automatically_derived]
                #allow_lints
                impl #impl_generics #protocol for #self_ty #where_clause {}
            },
            quote! {
                <Self as #protocol>::__receive(
                    #module::Dispatch {
                        state: #state,
                        ctx: #ctx,
                        has_fallback: #has_fallback,
                        run: <Self as #module::Implements<dyn #protocol>>::run,
                    },
                    #message,
                )
            },
        ),
    };

    quote! {
        #of_trait

        #[automatically_derived]
        #allow_lints
        impl #impl_generics #module::Implements<dyn #protocol> for #self_ty #where_clause {
            #[allow(unreachable_patterns)]
            fn signature(#request: &::core::primitive::str) -> #krate::__private::declared::Signature {
                match #request {
                    #(#signatures)*
                    _ => #krate::__private::declared::Signature::Other,
                }
            }

            fn receive(
                #state: &mut <Self as #krate::Node>::State,
                #ctx: &#krate::Context<Self>,
                #message: &#krate::RawMessage<'_>,
            ) -> #krate::Result<()> {
                #module::require_listed::<#self_ty, dyn #protocol>();
                #(#comparisons)*
                #late_checks
                #mark

                #receive
            }

            #[allow(unused_variables)]
            fn run(
                #state: &mut <Self as #krate::Node>::State,
                #ctx: &#krate::Context<Self>,
                #request: #module::Request<'_>,
            ) -> #krate::Result<()> {
                let #state = #same_state;
                match #request.method {
                    #(#arms)*
                    _ => ::core::unreachable!(),
                }
            }
        }

        #checks
    }
}

/// Generates a match arm from the name of a protocol's method to the `Signature` of its implementation. The arm of a fallback
/// matches any name.
fn signature_arm(method: &Implemented, model: &Model) -> TokenStream {
    let Callee { method: name, cfg, .. } = &method.callee;
    let name = name.unraw().to_string();
    let pattern = if method.is_fallback { quote!(_) } else { quote!(#name) };

    let signature = declared::signature(&method.callee, !method.is_later, model);
    quote!(#cfg #pattern => #signature,)
}

fn id(method: &Implemented, model: &Model) -> TokenStream {
    let krate = &model.krate;
    if method.is_fallback {
        quote!(#krate::__private::protocol::FALLBACK)
    } else {
        protocol_trait::method_id(&method.callee.method)
    }
}

/// Generates a statement that compiles only if the protocol has this method, with these types.
fn comparison(method: &Implemented, protocol: &Path, model: &Model) -> TokenStream {
    let Implemented { callee: Callee { method: name, returned, cfg, .. }, parameters, .. } = method;
    let (krate, id) = (&model.krate, id(method, model));
    let parameters = quote_spanned!(name.span()=> (#(#parameters,)*));
    let protocol = relocated(quote!(dyn #protocol), name.span());

    quote! {
        #cfg
        #krate::__private::protocol::declared::<#protocol, { #id }, _, _>().require::<#parameters, #returned>();
    }
}

/// Generates a constant statement that fails if a message of the protocol has no handler.
fn completeness(implementation: &Implementation, has_fallback: bool, model: &Model) -> TokenStream {
    let Implementation { protocol, methods, .. } = implementation;
    let krate = relocated(&model.krate, protocol.span());
    if has_fallback {
        return quote_spanned!(protocol.span()=> #krate::__private::protocol::check_fallback::<dyn #protocol>(););
    }

    let names = methods.iter().map(|Implemented { callee: Callee { method, cfg, .. }, .. }| {
        let name = method.unraw().to_string();
        quote!(#cfg #name)
    });
    quote_spanned!(protocol.span()=> #krate::__private::protocol::check_complete::<dyn #protocol>(&[#(#names),*]);)
}

/// Generates a constant statement that checks a method against the protocol for the properties that types
/// don't express.
fn check(Implemented { callee, names, .. }: &Implemented, protocol: &Path, model: &Model) -> TokenStream {
    let Callee { method, cfg, is_async, .. } = callee;
    let (krate, name) = (relocated(&model.krate, method.span()), method.unraw().to_string());

    quote_spanned! {method.span()=>
        #cfg #krate::__private::protocol::check_method::<dyn #protocol>(#name, #is_async, &[#(#names),*]);
    }
}

fn arm(method: &Implemented, model: &Model, names: &Names) -> TokenStream {
    let Implemented { callee, parameters, is_later, .. } = method;
    let (krate, Callee { returned, cfg, .. }) = (&model.krate, callee);
    let Names { ctx, request, respond, .. } = names;

    let argument = |index: usize| format_ident!("argument_{index}", span = Span::mixed_site());
    let arguments = (0..parameters.len()).map(argument);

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

    let id = id(method, model);
    quote! {
        #cfg
        #id => {
            let ((#(#arguments,)*), #respond) = #request.open::<Self, (#(#parameters,)*), #returned>();
            #body
            ::core::result::Result::Ok(())
        }
    }
}
