//! The enum of the events of timers and injectors.

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote};

use super::{Names, allow_lints, docs_or, parts, relaxed_lints};
use crate::model::{EventField, EventHandler, Model};

pub(super) fn expand(model: &Model, names: &Names) -> TokenStream {
    let event = &names.event;
    let (allow_lints, relaxed_lints) = (allow_lints(model), relaxed_lints(model));
    let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();
    let declarations = model.events.iter().map(declaration);
    let arms = model.events.iter().map(|event| debug_arms(event, model, names));
    let part_declarations = parts::event_variants(model, names);
    let part_arms = parts::debug_arms(model, names);
    let types = model.generics.type_params().map(|ty| &ty.ident);
    let marker = needs_marker(model).then(|| {
        quote! {
            #[doc(hidden)]
            __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<fn() -> (#(#types,)*)>),
        }
    });
    let marker_arm = marker.is_some().then(|| quote!(Self::__Parameters(never, _) => match *never {},));
    let about = super::type_docs(&format!("The events of timers and injectors for `{}`.", model.name), model);
    quote! {
        #about
        #allow_lints
        pub enum #event #impl_generics #where_clause {
            #(#declarations)*
            #(#part_declarations)*
            #marker
        }

        #[automatically_derived]
        #relaxed_lints
        impl #impl_generics ::core::fmt::Debug for #event #ty_generics #where_clause {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                match self {
                    #(#arms)*
                    #(#part_arms)*
                    #marker_arm
                }
            }
        }
    }
}

/// Returns whether the enum needs a variant that is never used: for type parameters that no other variant may use, or
/// because there may be no other (a match on a reference to an empty enum needs an arm).
pub(super) fn needs_marker(model: &Model) -> bool {
    model.generics.type_params().next().is_some()
        || (model.parts.is_empty() && model.events.iter().all(|event| event.callee.cfg.is_some()))
}

/// Generates the arms of `Debug` for an event. It has its fields only with the flag `-`, for the model checker.
fn debug_arms(event: &EventHandler, model: &Model, names: &Names) -> TokenStream {
    let (krate, hasher) = (&model.krate, &names.hasher);
    let (cfg, variant) = (&event.callee.cfg, &event.variant);
    let name = variant.to_string();

    let fields = event.fields.iter().map(|field| &field.ident);
    let local = |index| format_ident!("field_{index}", span = Span::mixed_site());
    let locals: Vec<_> = (0..event.fields.len()).map(local).collect();

    let with_fields = (!locals.is_empty()).then(|| {
        quote! {
            #cfg
            Self::#variant { #(#fields: #locals),* } if f.sign_minus() => {
                use #krate::__private::{WithoutDebug as _, WithoutHash as _};
                f.debug_tuple(#name)
                    #(.field(&#krate::__private::EventField::new(
                        &|#hasher| #krate::__private::HashIfPossible(#locals).write_to(#hasher),
                        #krate::__private::DebugIfPossible(#locals).as_debug(),
                    )))*
                    .finish()
            }
        }
    });
    quote!(#with_fields #cfg Self::#variant { .. } => f.write_str(#name),)
}

fn declaration(event: &EventHandler) -> TokenStream {
    let (cfg, variant) = (&event.callee.cfg, &event.variant);
    let what = if event.every.is_some() { "timer" } else { "event" };
    let docs = docs_or(&event.callee.docs, &format!("The {what} `{}`.", event.callee.method));
    let fields = event.fields.iter().map(|EventField { ident, ty, docs }| {
        let doc = docs_or(docs, &format!("The parameter `{ident}`."));
        quote!(#doc #ident: #ty,)
    });
    let body = (!event.fields.is_empty()).then(|| quote!({ #(#fields)* }));
    quote!(#docs #cfg #variant #body,)
}
