//! Generates the code for the parts of a node, and for its other blocks of handlers.

use proc_macro2::{Ident, Literal, Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::{ext::IdentExt, spanned::Spanned};

use super::{
    Names, client, declared, doc, gossip, modules::link, protocols, relaxed_lints, relocated, sharing_span,
    state_ty,
};
use crate::model::{Model, Part, PartKind};

/// Generates an accessor for each part, which returns the part's field, or the state for another block of
/// handlers. rustc then reports a wrong name or type only once, in the accessor.
pub(super) fn accessors(model: &Model, names: &Names) -> Option<TokenStream> {
    let Model { krate, self_ty, .. } = model;
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let (preparation, relaxed_lints) = (gossip::preparation(model, names), relaxed_lints(model));
    let accessors = written(model).map(|part| {
        let (accessor, Part { field, ty, .. }) = (accessor(part, model), part);
        let (krate, span) = (at_type(part, model, krate), type_span(part, model));

        if part.kind == PartKind::Module {
            let (own, other) = (state_ty(model), item(part, model, names, "State"));
            let span = sharing_span(span, model);
            let conversion = Ident::new(if model.is_shared() { "SameState" } else { "OwnedState" }, span);

            return quote_spanned! {span=>
                fn #accessor(state: &mut #own) -> &mut #other {
                    #krate::__private::#conversion::<#other>::same(state)
                }
            };
        }

        let at_field = model.reader.error_span(field.span());
        let this = quote_spanned!(at_field=> self);
        let field = quote_spanned!(at_field=> &#this.#field);

        // rustc cannot see through `PartOf` if the part is a type parameter.
        let wrapper = if model.generics.params.is_empty() { quote!(PartOf) } else { quote!(PartOfGeneric) };
        let wrapper = at_type(part, model, wrapper);
        quote_spanned! {span=>
            fn #accessor(&#this) -> &#krate::__private::#wrapper<#ty> { #field }
        }
    });
    (!model.parts.is_empty()).then(|| {
        quote! {
            #[doc(hidden)]
            #relaxed_lints
            impl #impl_generics #self_ty #where_clause {
                #(#accessors)*
                #preparation
            }
        }
    })
}

/// Returns the parts that the user has declared, excluding the implicit parts within gossiped fields.
fn written(model: &Model) -> impl Iterator<Item = &Part> {
    model.parts.iter().filter(|part| part.gossip.is_none())
}

/// Generates a path of an item of the part's `Node` impl, or of the block's `Handlers` impl.
pub(super) fn item(part: &Part, model: &Model, names: &Names, item: &str) -> TokenStream {
    let (Model { krate, self_ty, .. }, ty) = (model, &part.ty);
    let span = type_span(part, model);
    let item = Ident::new(item, span);

    match part.kind {
        PartKind::Node => quote_spanned!(span=> <#ty as #krate::Node>::#item),
        PartKind::Module => {
            let block = block_ty(part, model, names);
            quote_spanned!(span=> <#self_ty as #krate::__private::Handlers<#block>>::#item)
        }
    }
}

/// Generates the path of the marker type that identifies a module's block of handlers in its `Handlers` impl.
pub(super) fn block_ty(part: &Part, model: &Model, names: &Names) -> TokenStream {
    let (module, name) = (&part.ty, at_type(part, model, &names.handlers));
    quote!(#module::#name)
}

/// Returns the tokens with the span of the part's type. If all code that depends on the part's `Node` impl
/// has this span, rustc reports a missing impl only once.
pub(super) fn at_type(part: &Part, model: &Model, tokens: impl ToTokens) -> TokenStream {
    relocated(tokens, type_span(part, model))
}

fn type_span(part: &Part, model: &Model) -> Span {
    model.reader.error_span(part.ty.span())
}

fn event_variant(part: &Part, model: &Model, names: &Names) -> TokenStream {
    let (event, variant) = (&names.event, &part.variant);
    at_type(part, model, quote!(#event::#variant))
}

fn local_event(part: &Part, model: &Model) -> Ident {
    Ident::new("__event", type_span(part, model))
}

/// Generates the call of a part's accessor. `node` is a reference to the node.
fn access(part: &Part, model: &Model, node: &impl ToTokens) -> TokenStream {
    let accessor = accessor(part, model);
    at_type(part, model, quote!(Self::#accessor(#node)))
}

pub(super) fn accessor(part: &Part, model: &Model) -> Ident {
    format_ident!("__{}", part.field.unraw(), span = model.reader.error_span(part.field.span()))
}

/// Generates the `PartMessages` of each part.
pub(super) fn messages(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    model.parts.iter().map(|part| {
        let kind = match part.kind {
            PartKind::Module => quote!(Module),
            PartKind::Node if part.is_extended => quote!(Extended),
            PartKind::Node if part.gossip.is_some() => quote!(Gossip),
            PartKind::Node => quote!(Node),
        };
        let messages = item(part, model, names, "MESSAGES");

        declared::part(model, part.name(), &part.prefix, &kind, &messages, None)
    })
}

/// Generates the methods that return all parts, and pass a message to one.
pub(super) fn methods(model: &Model, names: &Names) -> Option<TokenStream> {
    let krate = &model.krate;
    let parts = model.parts.iter().map(|part| {
        let event = event_variant(part, model, names);
        match part.kind {
            PartKind::Node => {
                let field = if part.gossip.is_some() {
                    gossip::part(part, model)
                } else {
                    access(part, model, &quote!(self))
                };
                quote!(#krate::Part::bind::<Self>(#field, #event))
            }
            PartKind::Module => {
                let (block, conversion) =
                    (block_ty(part, model, names), link::function(&link::conversion(part), model, names));
                quote!(#krate::__private::BoundPart::handlers::<#block>(#conversion))
            }
        }
    });
    // The messages of a generic node are known only when it is instantiated, so its checks go into an inline
    // `const`.
    let checks = (!model.generics.params.is_empty()).then(|| {
        let checks = checks(model, &quote!(Self));
        quote!(const { #checks };)
    });
    let receive = receive(model, names);
    has_others(model).then(|| {
        quote! {
            fn parts(&self) -> ::std::vec::Vec<#krate::__private::BoundPart<Self>> {
                #checks
                ::core::convert::From::from([#(#parts),*])
            }

            #receive
        }
    })
}

/// Returns whether anything but the node's own block handles messages. In `MESSAGES`, the protocols follow the parts.
fn has_others(model: &Model) -> bool {
    !model.parts.is_empty() || !model.protocols.is_empty()
}

/// Generates the check that no two parts handle messages of one type.
pub(super) fn check(model: &Model) -> Option<TokenStream> {
    let is_checked_here = has_others(model) && model.generics.params.is_empty();
    is_checked_here.then(|| {
        let (self_ty, span) = (&model.self_ty, Span::call_site());
        let checks = checks(model, &quote!(#self_ty));
        quote_spanned!(span=> const _: () = { #checks };)
    })
}

fn checks(model: &Model, node: &TokenStream) -> TokenStream {
    let krate = &model.krate;
    let of_protocols = model.protocols.iter().map(|protocol| &protocol.name);
    let names = model.parts.iter().map(|part| &part.field).chain(of_protocols);

    let checks = names.enumerate().map(|(index, name)| {
        let index = Literal::usize_unsuffixed(index);
        quote_spanned!(model.reader.error_span(name.span())=> <#node as #krate::Node>::MESSAGES.check_part(#index);)
    });
    checks.collect()
}

/// Generates the call that passes a message or an event to a part.
fn call(part: &Part, model: &Model, names: &Names, method: &str, argument: &Ident) -> TokenStream {
    let (krate, ctx) = (&model.krate, &names.ctx);
    let state = if part.gossip.is_some() {
        gossip::lent_part(part, model, names)
    } else {
        access(part, model, &names.state)
    };
    let method = match part.kind {
        PartKind::Node => {
            let method = Ident::new(method, Span::call_site());
            quote!(#krate::Part::#method)
        }
        PartKind::Module => item(part, model, names, method),
    };
    quote!(#method(#state, #ctx, #argument))
}

/// Generates the method that passes a message to a part.
fn receive(model: &Model, names: &Names) -> TokenStream {
    let (krate, Names { state, ctx, message, .. }) = (&model.krate, names);
    let of_parts = model.parts.iter().map(|part| call(part, model, names, "receive", message));
    let arms = of_parts.chain(protocols::calls(model, names)).enumerate().map(|(index, call)| {
        let index = Literal::usize_unsuffixed(index);
        quote!(#index => #call,)
    });
    let state_ty = state_ty(model);
    quote! {
        fn receive_part(
            #state: &mut #state_ty,
            #ctx: &#krate::Context<Self>,
            part: usize,
            #message: &mut #krate::RawMessage<'_>,
        ) -> #krate::Result<()> {
            match part {
                #(#arms)*
                _ => ::core::unreachable!(),
            }
        }
    }
}

/// Generates the match arms that pass events to their parts.
pub(super) fn event_arms(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    model.node_parts().map(|part| {
        let (event, variant) = (local_event(part, model), event_variant(part, model, names));
        let call = call(part, model, names, "event", &event);
        quote!(#variant(#event) => #call,)
    })
}

/// Generates the match arms that name the events of parts.
pub(super) fn name_arms(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    model.node_parts().map(|part| {
        let (event, variant) = (local_event(part, model), event_variant(part, model, names));
        let name = event_name(part, model, names, &event);
        quote!(#variant(#event) => #name,)
    })
}

/// Generates the `EventName` of an event of a part or a module.
pub(super) fn event_name(part: &Part, model: &Model, names: &Names, event: &impl ToTokens) -> TokenStream {
    let inner_name = item(part, model, names, "__event_name");
    let (spelling, field) = (part.variant.to_string(), part.field.unraw().to_string());

    quote!(#inner_name(#event).in_part(#spelling, #field))
}

/// Generates the match arms that format the events of parts.
pub(super) fn debug_arms(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    model.node_parts().map(|part| {
        let (name, event, variant) =
            (part.variant.to_string(), local_event(part, model), event_variant(part, model, names));
        quote!(#variant(#event) => f.debug_tuple(#name).field(#event).finish(),)
    })
}

/// Generates the variant that wraps the events of a part or a module.
pub(super) fn event_variant_declaration(part: &Part, model: &Model, names: &Names) -> TokenStream {
    let (variant, event) = (&part.variant, item(part, model, names, "Event"));
    let doc = doc(&format!("An event of the {} `{}`.", part.noun(), part.field));
    quote!(#doc #variant(#event),)
}

/// Generates the client's methods that return the clients of parts.
pub(super) fn clients(model: &Model, names: &Names) -> impl Iterator<Item = TokenStream> {
    let recipients = &names.recipients;
    written(model).map(move |part| {
        let handle = client::handle(model);
        let (client, Part { field, ty, prefix, .. }) = (item(part, model, names, "Client"), part);
        let doc = doc(&format!("Returns the client of the {} `{field}`.", part.noun()));
        let client = quote_spanned!(type_span(part, model)=> #client<'c, #recipients>);
        let node = if part.kind == PartKind::Node { ty } else { &model.self_ty };

        // This method hides a handler of the same name, whose call would otherwise compile and send nothing.
        let must_use = (part.kind == PartKind::Module).then(|| {
            let reason = format!(
                "this is the client of the module `{field}`, and sends nothing. To call a handler `{field}`, rename that module, or \
                 write `.{field}().{field}(…)`"
            );
            quote!(#[must_use = #reason])
        });

        quote! {
            #doc
            #must_use
            pub fn #field(&self) -> #client { ::core::convert::From::from(#handle.part::<#node>(#prefix)) }
        }
    })
}
