//! Generates the code that a field in `gossip(…)` needs in addition to the code for any part.

use proc_macro2::{Ident, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;

use super::{Names, modules::link, parts::at_type};
use crate::model::{Gossip, Model, Part};

/// Generates the method that gives each field its options, once `#[init]` has made the node.
pub(super) fn preparation(model: &Model, names: &Names) -> Option<TokenStream> {
    let (krate, ctx) = (&model.krate, &names.ctx);
    let fields = fields(model).map(|(part, gossip)| prepare(part, gossip, model, names));

    has_fields(model).then(|| {
        quote! {
            fn __prepare_gossip(mut self, #ctx: &#krate::Context<Self>) -> Self {
                #(#fields)*
                self
            }
        }
    })
}

/// Wraps the expression that creates the node, so that the node's gossiped fields get their options.
pub(super) fn prepared(node: TokenStream, model: &Model, names: &Names) -> TokenStream {
    let ctx = &names.ctx;
    if has_fields(model) { quote!(Self::__prepare_gossip(#node, &#ctx)) } else { node }
}

pub(super) fn has_fields(model: &Model) -> bool {
    fields(model).next().is_some()
}

/// Returns whether the part with this name is a gossiped field that is known at compile time to be durable.
/// The value of any other expression is known only at run time.
pub(super) fn is_durable(model: &Model, name: &Ident) -> bool {
    let mut options =
        fields(model).filter(|(part, _)| part.name() == name).flat_map(|(_, gossip)| &gossip.options);
    options.any(|(option, value)| option == "durable" && value.to_string() == "true")
}

/// Generates a reference to the part within a gossiped field of `self`.
pub(super) fn part(part: &Part, model: &Model) -> TokenStream {
    let (module, field) = (module(part, model), &part.field);
    let field = place(&quote!((*self)), field);

    quote!(&*{
        use #module::NoField as _;
        #module::Named(&#field).part()
    })
}

/// Generates a reference to the part within a gossiped field of the local variable `state`, after the field
/// has lent its value to that part.
pub(super) fn lent_part(part: &Part, model: &Model, names: &Names) -> TokenStream {
    let (module, state, span) =
        (module(part, model), &names.state, model.reader.error_span(part.field.span()));

    if model.is_shared() {
        let field = place(&quote_spanned!(span=> (**#state)), &part.field);
        return quote_spanned!(span=> &#module::SharedField::lend(&#field));
    }

    let field = place(&quote!((*#state)), &part.field);
    quote!(&*{
        use #module::NoField as _;
        #module::Named(&mut #field).lend()
    })
}

/// Generates an access to a field of the dereferenced node. All errors about a wrong field name are then
/// identical, and rustc shows only one.
fn place(node: &TokenStream, field: &Ident) -> TokenStream {
    quote_spanned!(field.span()=> #node.#field)
}

fn fields(model: &Model) -> impl Iterator<Item = (&Part, &Gossip)> {
    model.parts.iter().filter_map(|part| Some((part, part.gossip.as_ref()?)))
}

fn module(part: &Part, model: &Model) -> TokenStream {
    let krate = &model.krate;
    at_type(part, model, quote!(#krate::__private::gossip))
}

fn prepare(part: &Part, gossip: &Gossip, model: &Model, names: &Names) -> TokenStream {
    let (krate, module, field, ctx) = (&model.krate, module(part, model), &part.field, &names.ctx);
    let local = format_ident!("__{}_options", field.unraw(), span = proc_macro2::Span::mixed_site());
    let this = quote!(self);
    let name = field.unraw().to_string();

    let options = gossip.options.iter().map(|(name, value)| quote!(#name: #value,));
    let on_change = on_change(gossip.on_change.as_ref(), model, names);
    let call = quote_spanned!(model.reader.error_span(field.span())=> #module::prepare(&mut #this.#field, #ctx, #local, #on_change));

    quote! {
        #[allow(clippy::needless_update)]
        let #local = #krate::__private::gossip::Options { field: #name, #(#options)* ..::core::default::Default::default() };
        #call;
    }
}

/// Generates the function that makes an event from deltas, in an `Option`.
fn on_change(method: Option<&Ident>, model: &Model, names: &Names) -> TokenStream {
    let Some(method) = method else { return quote!(::core::option::Option::None) };
    let Some(event) = model.event(method) else {
        let constructor = link::function(&link::constructor(method), model, names);
        return quote!(::core::option::Option::Some(#constructor));
    };

    let (events, variant, deltas) = (&names.event, &event.variant, &event.fields[0].ident);
    quote!(::core::option::Option::Some(|#deltas| #events::#variant { #deltas }))
}
