//! Generates what a block with `#[maelstrom::handlers]` contributes to its node's event enum.

use proc_macro2::{Ident, Literal, TokenStream};
use quote::{format_ident, quote};

use super::{callback_name, import_module, summary::Summary, with_name_for};
use crate::{
    expand::{Names, allow_lints, doc, events},
    model::Model,
    reader::Reader,
    types,
};

pub(in crate::expand) fn expand(model: &Model, names: &Names) -> TokenStream {
    let mut tokens = callback(model, names);

    if !model.events.is_empty() {
        tokens.extend([event_type(model, names), parameter_types(model, names), public_name(model, names)]);
    }
    tokens
}

/// Generates the macro that appends the module's summary to its input, and invokes the macro that the input names first.
///
/// The macro is unused unless the node lists the module. rustc reports that before it checks types, so the warning also explains why a
/// call can't find one of these handlers.
fn callback(model: &Model, names: &Names) -> TokenStream {
    let (exported, summary) = (callback_name(names), Summary::tokens(model));

    let reason = format!(
        "these handlers never run: add their module to the node, as in `#[maelstrom::node(handlers(module))] impl {}`",
        model.name
    );
    let is_allowed = ["dead_code", "unused", "unused_macros"]
        .iter()
        .any(|allowed| model.relaxed_lints.of_block.iter().any(|lint| lint.is_ident(allowed)));
    let lint =
        if is_allowed { quote!(allow(unused_macros)) } else { quote!(warn(unused_macros, reason = #reason)) };

    // rustc reports no lints on macro-generated tokens, so use the span of the user's type.
    let name =
        Ident::new("add_this_module_to_the_handlers_of_its_node", model.reader.error_span(model.name.span()));

    quote! {
        #[#lint]
        macro_rules! #name {
            ([$($next:tt)*] $($input:tt)*) => { $($next)*! { $($input)* #summary } };
        }

        #[allow(unused_imports)]
        pub(crate) use #name as #exported;
    }
}

/// Generates the type of the module's events. That is the node's enum if the node has merged these events into it. Otherwise, as when
/// the node does not list the module, it is an enum of the module.
fn event_type(model: &Model, names: &Names) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let Names { event, handlers, .. } = names;
    let (separate, allow_lints) = (names.separate_events(), allow_lints(model));

    let (_, arguments, _) = model.generics.split_for_impl();
    let parameters = types::without_bounds(&model.generics);

    let of_node = quote!(<#self_ty as #krate::Node>::Event);
    let is_merged = quote!({
        use #krate::__private::modules::NotMerged as _;
        #handlers::EVENTS_ARE_MERGED
    });
    let ty = match model.reader {
        Reader::Compiler => {
            quote!(#krate::__private::modules::Choice<#is_merged, #of_node, #separate #arguments>)
        }
        Reader::Editor => of_node,
    };

    let about = doc(&format!("The events of timers and injectors for `{}`.", model.name));
    let declaration = events::declaration(model, &separate, &TokenStream::new(), false);

    quote! {
        #about
        #allow_lints
        pub type #event #parameters = #ty;

        #[doc(hidden)]
        #declaration
    }
}

/// Generates the impls by which the node's enum names the type of each parameter of an event.
fn parameter_types(model: &Model, names: &Names) -> TokenStream {
    let (Model { krate, self_ty, .. }, handlers) = (model, &names.handlers);
    let (module, allow_lints) = (quote!(#krate::__private::modules), allow_lints(model));

    let fields = model.events.iter().flat_map(|event| event.fields.iter().map(move |field| (event, field)));
    let impls = fields.enumerate().map(|(index, (event, field))| {
        let (cfg, ty, index) = (&event.callee.cfg, &field.ty, Literal::usize_unsuffixed(index));

        let (generics, parameter) = with_name_for(ty, &model.generics, model, names);
        let (impl_generics, _, where_clause) = generics.split_for_impl();

        quote! {
            #cfg
            #allow_lints
            impl #impl_generics #module::EventParameter<#handlers, #index> for #self_ty #where_clause {
                type Type = #parameter;
            }
        }
    });
    impls.collect()
}

/// Makes the event enum available in the module under its usual name, however the module imports from its parent.
///
/// An alias would conflict with `use super::RaftEvent`, and a glob import of an alias would be ambiguous beside `use super::*`. A glob
/// import of the enum itself is neither, but needs its path. So a child of the node's module imports the enum from a hidden module of the
/// node, and any other module gets the alias.
fn public_name(model: &Model, names: &Names) -> TokenStream {
    let Names { event, public_event, .. } = names;
    let (source, search) = (import_module(names), format_ident!("{event}Import"));

    // rust-analyzer would settle on the fallback before it has expanded the node, and completes no variants of that alias.
    if model.reader == Reader::Editor && model.chosen_names.event.is_none() {
        return quote! {
            mod #search {
                pub use super::super::*;
                pub fn #public_event() {}
            }
            pub use self::#search::#public_event;
        };
    }

    // An import takes each namespace that exists. The function always does, and the node's module then hides the fallback.
    quote! {
        #[allow(dead_code, unreachable_pub, unused_imports)]
        mod #search {
            mod parent {
                pub(crate) use super::super::super::*;
                pub(crate) fn #source() {}
            }
            mod fallback {
                pub(crate) mod #source {
                    pub mod alias {
                        pub use super::super::super::super::#event as #public_event;
                    }
                }
            }
            pub(crate) use self::{fallback::*, parent::#source};
        }

        #[allow(unreachable_pub, unused_imports)]
        pub use self::#search::#source::{alias::#public_event, *};
    }
}
