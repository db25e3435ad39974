//! Generates the node's event enum, which has the events of timers and injectors.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};

use super::{Names, allow_lints, docs_or, parts, relaxed_lints, type_docs};
use crate::model::{Block, EventField, EventHandler, Model};

/// The variants that a node's modules add to its enum.
#[derive(Default)]
pub(super) struct ModuleVariants {
    pub(super) variants: TokenStream,
    pub(super) debug_arms: TokenStream,
    /// Whether one of the variants has no `cfg`.
    pub(super) is_certain: bool,
}

/// Generates the node's enum and its `Debug`.
pub(super) fn expand(model: &Model, names: &Names, of_modules: &ModuleVariants) -> TokenStream {
    let ModuleVariants { variants: module_variants, debug_arms: module_arms, is_certain } = of_modules;
    let (event, relaxed_lints) = (&names.event, relaxed_lints(model));
    let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();

    let about = type_docs(&format!("The events of timers and injectors for `{}`.", model.name), model);
    let part_variants = model.node_parts().map(|part| parts::event_variant_declaration(part, model, names));
    let declaration = declaration(model, event, &quote!(#(#part_variants)* #module_variants), *is_certain);

    let (arms, part_arms) = (debug_arms(model, names), parts::debug_arms(model, names));
    let marker_arm =
        needs_marker(model, *is_certain).then(|| quote!(Self::__Parameters(never, _) => match *never {},));

    quote! {
        #about
        #declaration

        #[automatically_derived]
        #relaxed_lints
        impl #impl_generics ::core::fmt::Debug for #event #ty_generics #where_clause {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                match self {
                    #arms
                    #(#part_arms)*
                    #module_arms
                    #marker_arm
                }
            }
        }
    }
}

/// Generates an enum with a variant for each event of the block, followed by `further_variants`.
pub(super) fn declaration(
    model: &Model,
    name: &Ident,
    further_variants: &TokenStream,
    has_module_variant: bool,
) -> TokenStream {
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let (allow_lints, variants) = (allow_lints(model), model.events.iter().map(variant));

    let types = model.generics.type_params().map(|ty| &ty.ident);
    let marker = needs_marker(model, has_module_variant).then(|| {
        quote! {
            #[doc(hidden)]
            __Parameters(::core::convert::Infallible, ::core::marker::PhantomData<fn() -> (#(#types,)*)>),
        }
    });

    quote! {
        #allow_lints
        pub enum #name #impl_generics #where_clause {
            #(#variants)*
            #further_variants
            #marker
        }
    }
}

/// Returns whether the enum needs a variant that is never used: for type parameters that no other variant may use, or
/// because there may be no other (a match on a reference to an empty enum needs an arm).
pub(super) fn needs_marker(model: &Model, has_module_variant: bool) -> bool {
    let has_variant = has_module_variant
        || model.node_parts().next().is_some()
        || model.events.iter().any(|event| event.callee.cfg.is_none());

    model.generics.type_params().next().is_some() || !has_variant
}

/// Generates the arms of `Debug` for the events of the block.
pub(super) fn debug_arms(model: &Model, names: &Names) -> TokenStream {
    model.events.iter().map(|event| debug_arms_of(event, model, names)).collect()
}

/// Generates the doc comment and the `cfg` of an event's variant.
pub(super) fn variant_attributes(event: &EventHandler) -> TokenStream {
    let what = if event.every.is_some() { "timer" } else { "event" };
    let docs = docs_or(&event.callee.docs, &format!("The {what} `{}`.", event.callee.method));
    let cfg = &event.callee.cfg;

    quote!(#docs #cfg)
}

pub(super) fn field_docs(EventField { ident, docs, .. }: &EventField) -> TokenStream {
    docs_or(docs, &format!("The parameter `{ident}`."))
}

/// Generates the arms of `Debug` for an event. The event's fields are included only with the format flag `-`,
/// which the model checker uses.
fn debug_arms_of(event: &EventHandler, model: &Model, names: &Names) -> TokenStream {
    let (krate, hasher) = (&model.krate, &names.hasher);
    let (cfg, variant) = (&event.callee.cfg, &event.variant);
    let (name, enum_) = (variant.to_string(), &names.event);
    let enum_ = if model.block == Block::Node { quote!(Self) } else { quote!(#enum_) };

    let fields = event.fields.iter().map(|field| &field.ident);
    let local = |index| format_ident!("field_{index}", span = Span::mixed_site());
    let locals: Vec<_> = (0..event.fields.len()).map(local).collect();

    let with_fields = (!locals.is_empty()).then(|| {
        quote! {
            #cfg
            #enum_::#variant { #(#fields: #locals),* } if f.sign_minus() => {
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
    quote!(#with_fields #cfg #enum_::#variant { .. } => f.write_str(#name),)
}

fn variant(event: &EventHandler) -> TokenStream {
    let (attributes, variant) = (variant_attributes(event), &event.variant);
    let fields = event.fields.iter().map(|field| {
        let (docs, EventField { ident, ty, .. }) = (field_docs(field), field);
        quote!(#docs #ident: #ty,)
    });

    let body = (!event.fields.is_empty()).then(|| quote!({ #(#fields)* }));
    quote!(#attributes #variant #body,)
}
