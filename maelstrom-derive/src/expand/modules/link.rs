//! Generates a node's event enum and the dispatch of its modules' events, once the summaries of all modules
//! are known.

use proc_macro2::{Group, Ident, Literal, Span, TokenStream};
use quote::{format_ident, quote};
use syn::{
    ext::IdentExt,
    parse::{ParseStream, Parser},
};

use super::{
    callback_name, import_module,
    summary::{self, Event, Parameter, Summary},
};
use crate::{
    check::{self, EventOption},
    errors::Errors,
    expand::{Names, allow_lints, doc, events, parts, unlinted, unlinted_name},
    model::{Block, Model, Part},
    parse,
    reader::Reader,
    syntax::Impl,
};

/// A node with the summaries of its modules.
struct Linked<'m> {
    model: &'m Model,
    names: &'m Names,
    /// The modules that have events.
    modules: Vec<(&'m Part, &'m [Event])>,
    /// Whether each event of a module is a variant of the node's enum. If two variants would have the same name, each module has an enum of
    /// its own instead, which one variant wraps.
    is_merged: bool,
}

/// Generates the invocation of the modules' callback macros, which ends in [`expand`]. `options` and `block` are the node's.
pub(in crate::expand) fn invocation(
    model: &Model,
    names: &Names,
    options: &TokenStream,
    block: &Impl,
) -> TokenStream {
    let krate = &model.krate;
    let callbacks = model.modules().map(|part| {
        let (module, name) = (&part.ty, parts::at_type(part, model, callback_name(names)));
        quote!(#module::#name)
    });
    let mut macros = callbacks.chain([quote!(#krate::__private::modules::link_modules)]);
    let (first, signatures) = (macros.next(), block.signatures());

    quote!(#first! { #([#macros])* { #options } { #signatures } })
}

/// Expands `link_modules! { { options } { block } summaries… }`.
pub(crate) fn expand(reader: Reader, input: TokenStream) -> syn::Result<(TokenStream, Vec<syn::Error>)> {
    let parse = |input: ParseStream<'_>| Ok((input.parse()?, input.parse()?, summary::all(input)?));
    let (options, item, summaries): (Group, Group, Vec<Summary>) = parse.parse2(input)?;

    // The node's attribute has reported these errors.
    let reported = &mut Errors::default();
    let arguments = parse::arguments(Block::Node, reader, options.stream(), reported);
    let model = parse::model(&Impl::parse(item.stream(), reader)?, arguments, reported);
    let Some(model) = &model else { return Ok(Default::default()) };

    let mut errors = Errors::default();
    for (part, summary) in model.modules().zip(&summaries) {
        check::rename_all_of_module(model, &part.field, &summary.unrenamed_fields, &mut errors);
    }

    let modules = model.modules().zip(summaries.iter().map(|summary| &summary.events[..]));
    let modules: Vec<_> = modules.filter(|(_, events)| !events.is_empty()).collect();
    let names = &Names::new(model, &item.stream());
    let linked = Linked { model, names, is_merged: have_distinct_variants(model, &modules), modules };

    let mut all_events = linked.modules.iter().flat_map(|(_, events)| *events);
    let is_certain = !linked.is_merged || all_events.any(|event| event.cfg().is_empty());
    let of_modules =
        events::ModuleVariants { variants: linked.variants(), debug_arms: linked.debug_arms(), is_certain };

    let mut tokens = events::expand(model, names, &of_modules);
    tokens.extend(linked.dispatch(&mut errors));
    tokens.extend(linked.merging());
    Ok((tokens, errors.into_vec()))
}

/// Generates the path of an associated function that [`expand`] adds to the event enum. If a module is missing, so is that enum,
/// and rustc reports no further errors for its functions.
pub(in crate::expand) fn function(name: &str, model: &Model, names: &Names) -> TokenStream {
    let (event, (_, ty_generics, _)) = (&names.event, model.generics.split_for_impl());
    let name = Ident::new(name, Span::call_site());
    quote!(<#event #ty_generics>::#name)
}

/// Returns the name of the function that converts an event of this module to one of the node.
pub(in crate::expand) fn conversion(module: &Part) -> String {
    format!("__of_{}", module.field.unraw())
}

/// Returns the name of the function that makes the event of a module's method from its only parameter.
pub(in crate::expand) fn constructor(method: &Ident) -> String {
    format!("__new_{}", method.unraw())
}

/// Returns whether the events of all modules can be merged into the node's enum: no variant's name clashes with that of a part,
/// or of an event in another block.
fn have_distinct_variants(model: &Model, modules: &[(&Part, &[Event])]) -> bool {
    let of_events = model.events.iter().map(|event| event.variant.clone());
    let of_parts = model.node_parts().map(|part| part.variant.clone());
    let mut taken: Vec<Ident> = of_events.chain(of_parts).collect();

    modules.iter().all(|(_, events)| {
        let is_distinct = events.iter().all(|event| !taken.contains(&event.variant()));
        taken.extend(events.iter().map(Event::variant));
        is_distinct
    })
}

impl Linked<'_> {
    /// Generates the variants that the modules add to the node's enum.
    fn variants(&self) -> TokenStream {
        let variants = self.modules.iter().flat_map(|&(part, events)| {
            if !self.is_merged {
                return vec![parts::event_variant_declaration(part, self.model, self.names)];
            }

            let variants = events.iter().enumerate().map(|(index, event)| {
                let fields = event.parameters.iter().zip(self.parameter_types(part, events, index));
                let fields = fields.map(|(Parameter { docs, name }, ty)| {
                    let (docs, name) = (unlinted(quote!(#(#docs)*)), unlinted_name(name));
                    quote!(#docs #name: #ty,)
                });
                let fields = (!event.parameters.is_empty()).then(|| quote!({ #(#fields)* }));

                let (attrs, variant) = (&event.attrs, event.variant());
                let attrs = unlinted(quote!(#(#attrs)*));
                quote!(#attrs #variant #fields,)
            });
            variants.collect()
        });
        variants.collect()
    }

    /// Generates the types of the parameters of `events[index]`. A module numbers the parameters of all its events in order.
    fn parameter_types(&self, part: &Part, events: &[Event], index: usize) -> Vec<TokenStream> {
        let Model { krate, self_ty, .. } = self.model;
        let block = parts::block_ty(part, self.model, self.names);
        let first: usize = events[..index].iter().map(|event| event.parameters.len()).sum();

        let numbers = (first..first + events[index].parameters.len()).map(Literal::usize_unsuffixed);
        numbers
            .map(|number| quote!(<#self_ty as #krate::__private::modules::EventParameter<#block, #number>>::Type))
            .collect()
    }

    /// Generates match arms that bind each event of a module to `event`. `body` gets that module.
    fn arms(&self, body: impl Fn(&Part) -> TokenStream) -> TokenStream {
        let enum_ = &self.names.event;

        let arms = self.modules.iter().flat_map(|&(part, events)| {
            let (body, wrapper) = (body(part), &part.variant);
            if !self.is_merged {
                return vec![quote!(#enum_::#wrapper(event) => #body,)];
            }

            let arms = events.iter().map(|event| {
                let (cfg, variant) = (event.cfg(), self.model.reader.with_error_span(event.variant()));
                quote!(#cfg event @ #enum_::#variant { .. } => #body,)
            });
            arms.collect()
        });
        arms.collect()
    }

    /// Generates the arms of `Debug`, which print `Election(Expire)` for the event `expire` of the module `election`.
    fn debug_arms(&self) -> TokenStream {
        self.arms(|part| {
            let (name, format) = (part.variant.to_string(), self.item(part, "fmt_event"));
            quote!(f.debug_tuple(#name).field(&::core::fmt::from_fn(|f| #format(event, f))).finish())
        })
    }

    /// Generates the functions through which the rest of the node's code reaches the events of modules.
    fn dispatch(&self, errors: &mut Errors) -> TokenStream {
        let Self { model, names, .. } = *self;
        let (Model { krate, self_ty, .. }, Names { event, state, ctx, .. }) = (model, names);
        let (impl_generics, ty_generics, where_clause) = model.generics.split_for_impl();
        let allow_lints = allow_lints(model);

        let handle_arms = self.arms(|part| {
            let (handle, accessor) = (self.item(part, "event"), parts::accessor(part, model));
            quote!(#handle(<#self_ty>::#accessor(#state), #ctx, event))
        });
        let name_arms = self.arms(|part| parts::event_name(part, model, names, &quote!(event)));

        let conversions = model.modules().map(|part| {
            let (conversion, of_module, variant) =
                (format_ident!("{}", conversion(part)), self.item(part, "Event"), &part.variant);
            let is_wrapped =
                !self.is_merged && self.modules.iter().any(|(other, _)| other.variant == *variant);
            let converted = if is_wrapped { quote!(#event::#variant(event)) } else { quote!(event) };

            quote!(fn #conversion(event: #of_module) -> Self { #converted })
        });
        let constructors = self.constructors(errors);

        quote! {
            #[doc(hidden)]
            #allow_lints
            impl #impl_generics #event #ty_generics #where_clause {
                fn __handle(
                    #state: &mut <#self_ty as #krate::Node>::State,
                    #ctx: &#krate::Context<#self_ty>,
                    event: Self,
                ) -> #krate::Result<()> {
                    match event {
                        #handle_arms
                        _ => ::core::unreachable!(),
                    }
                }

                fn __name(event: &Self) -> #krate::__private::EventName {
                    match event {
                        #name_arms
                        _ => ::core::unreachable!(),
                    }
                }

                #(#conversions)*
                #constructors
            }
        }
    }

    /// Generates a [`constructor`] for each method in `on_due` or `on_change` that is not in the node's own block.
    fn constructors(&self, errors: &mut Errors) -> TokenStream {
        let Self { model, names, .. } = *self;

        let options: Vec<_> =
            model.event_options().filter(|(_, method)| model.event(method).is_none()).collect();
        let mut tokens = TokenStream::new();

        for (position, &(option, method)) in options.iter().enumerate() {
            let found = self.find(option, method);
            errors.add_result(found.clone().map(drop));
            if options[..position].iter().any(|(_, earlier)| *earlier == method) {
                continue;
            }

            let constructor = format_ident!("{}", constructor(method));
            let Ok((part, events, index)) = found else {
                tokens.extend(quote!(fn #constructor(_: impl ::core::marker::Sized) -> Self { ::core::unimplemented!() }));
                continue;
            };

            let (ty, field) =
                (&self.parameter_types(part, events, index)[0], &events[index].parameters[0].name);
            let (module, of_module) = (&part.ty, names.module_event());
            let (conversion, variant) = (
                format_ident!("{}", conversion(part)),
                model.reader.with_error_span(events[index].variant()),
            );

            tokens.extend(quote! {
                fn #constructor(value: #ty) -> Self {
                    Self::#conversion(#module::#of_module::#variant { #field: value })
                }
            });
        }
        tokens
    }

    /// Returns the module and the index of the event that an option names, or the error if that event is missing or does not fit.
    fn find(&self, option: EventOption, method: &Ident) -> syn::Result<(&Part, &[Event], usize)> {
        let found = self.modules.iter().find_map(|&(part, events)| {
            Some((part, events, events.iter().position(|event| event.method == *method)?))
        });
        let (part, events, index) = found.ok_or_else(|| option.missing_event(method))?;

        option.check(method, events[index].is_async, events[index].parameters.len())?;
        Ok((part, events, index))
    }

    /// Generates the items that tell the modules that their events are variants of the node's enum, and that
    /// let them import the enum.
    fn merging(&self) -> Option<TokenStream> {
        if !self.is_merged || self.modules.is_empty() {
            return None;
        }
        let (event, source) = (&self.names.event, import_module(self.names));
        let blocks = self.modules.iter().map(|(part, _)| parts::block_ty(part, self.model, self.names));
        let (function, qualified_forms) = (unlinted_name(event), self.qualified_forms());

        // A module imports `alias::#event` by name. Here that name is not a type, so the type still comes
        // from the glob import.
        Some(quote! {
            #(impl #blocks { pub(crate) const EVENTS_ARE_MERGED: ::core::primitive::bool = true; })*

            #[doc(hidden)]
            #[allow(dead_code, unreachable_pub, unused_imports)]
            pub(crate) mod #source {
                pub use super::#event;

                pub mod alias {
                    #[doc(hidden)]
                    pub fn #function() {}
                }
            }

            #qualified_forms
        })
    }

    /// Generates what lets a caller qualify an event with its module, as in `RaftEvent::Election(election::RaftEvent::Expire)`.
    fn qualified_forms(&self) -> TokenStream {
        let (event, allow_lints) = (&self.names.event, allow_lints(self.model));
        let (impl_generics, ty_generics, where_clause) = self.model.generics.split_for_impl();

        let functions = self.modules.iter().map(|(part, _)| {
            let variant = format_ident!("{}", part.variant, span = Span::call_site());
            let about = doc(&format!("Returns an event of the module `{}` unchanged.", part.field));
            quote!(#about #[doc(hidden)] pub const fn #variant(event: Self) -> Self { event })
        });

        // A variant without fields hides the function of the same name. A call then dereferences that variant.
        let mut all_events = self.modules.iter().flat_map(|(_, events)| *events);
        let is_hidden = all_events.any(|event| {
            event.parameters.is_empty()
                && self.modules.iter().any(|(part, _)| part.variant == event.variant())
        });
        let callable_variants = is_hidden.then(|| {
            quote! {
                #[doc(hidden)]
                #allow_lints
                impl #impl_generics ::core::ops::Deref for #event #ty_generics #where_clause {
                    type Target = fn(Self) -> Self;

                    fn deref(&self) -> &Self::Target {
                        const { &(::core::convert::identity as Self::Target) }
                    }
                }
            }
        });

        quote! {
            #allow_lints
            impl #impl_generics #event #ty_generics #where_clause {
                #(#functions)*
            }

            #callable_variants
        }
    }

    fn item(&self, part: &Part, item: &str) -> TokenStream {
        parts::item(part, self.model, self.names, item)
    }
}
