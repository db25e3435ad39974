//! Generates the function through which the load generator of a derived test discovers the types of
//! parameters and replies.

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::{Names, fields, parts, protocols};
use crate::{
    model::{Field, Message, Model},
    types,
};

/// Generates `__read_parameter`, for the impl of `Node`, `Handlers` or `Declares`.
pub(super) fn reader(model: &Model, names: &Names) -> Option<TokenStream> {
    let krate = &model.krate;
    let Names { format, incoming, request, .. } = names;
    let module = quote!(#krate::__private::parameters);

    let mut arms = Vec::new();
    for handler in &model.handlers {
        let (cfg, kind) = (&handler.callee.cfg, handler.message.wire.value());

        for (index, field) in handler.message.fields.iter().enumerate() {
            let index = Literal::usize_unsuffixed(index);
            let read = read(field, model, &module, names);
            arms.push(quote!(#cfg ([], #kind, #index) => #read,));
        }

        // A type that is only ever serialized may require any lifetime of its input.
        let returned = handler.reply.iter().flat_map(Message::types);
        for (index, ty) in (handler.message.fields.len()..).zip(returned) {
            let (index, ty) = (Literal::usize_unsuffixed(index), &ty.client_ty);
            let read = quote!(#module::Plain::<#ty>::read_parameter(#module::Input::into_static(#incoming)));
            arms.push(quote!(#cfg ([], #kind, #index) => #read,));
        }
    }
    for (index, reader) in readers_of_parts(model, names) {
        let index = Literal::usize_unsuffixed(index);
        arms.push(quote!(([#index, ..], ..) => #reader(#request.in_part(), #incoming),));
    }

    (!arms.is_empty()).then(|| {
        quote! {
            fn __read_parameter<'m, #format: #module::Input<'m>>(
                #request: #module::Parameter<'_, 'm>,
                #incoming: #format,
            ) -> ::core::result::Result<(), #format::Error> {
                #[allow(unused_imports)]
                use #module::Unreadable as _;

                match (#request.parts, #request.kind, #request.index) {
                    #(#arms)*
                    _ => ::core::result::Result::Ok(()),
                }
            }
        }
    })
}

fn read(field: &Field, model: &Model, module: &TokenStream, names: &Names) -> TokenStream {
    let Names { incoming, request, .. } = names;
    let ty = fields::decoded_type(field);

    let Some(function) = &field.options.deserialize_with else {
        return quote!(#module::Plain::<#ty>::read_parameter(#incoming));
    };

    // `pairs::deserialize` is known to accept any deserializer, so call it directly. The map's own
    // `Deserialize` would not reveal the type of its keys.
    if function.to_string().replace(' ', "").ends_with("maelstrom::pairs::deserialize") {
        return quote!(#function(#incoming).map(|_: #ty| ()));
    }

    // The node never uses this type's own `Deserialize`, which may demand any lifetime of its input.
    let any_lifetime = types::translate(&ty, &model.self_ty, types::ELIDED).tokens;

    quote! {
        match #request.encoded {
            ::core::option::Option::Some(#incoming) => {
                #module::decoded(#incoming.field_with::<#ty>("value", #function, || ::core::option::Option::None))
            }
            ::core::option::Option::None => {
                #module::Plain::<#any_lifetime>::read_parameter(#module::Input::into_static(#incoming))
            }
        }
    }
}

/// Returns the `__read_parameter` function of each part that clients can call, with the part's index in
/// `MESSAGES`.
fn readers_of_parts(model: &Model, names: &Names) -> impl Iterator<Item = (usize, TokenStream)> {
    let written = model.parts.iter().enumerate().filter(|(_, part)| part.gossip.is_none());
    let of_parts = written.map(|(index, part)| (index, parts::item(part, model, names, "__read_parameter")));
    let of_protocols = model
        .protocols
        .iter()
        .map(|protocol| protocols::declares(protocol, model, &quote!(__read_parameter)));

    of_parts.chain((model.parts.len()..).zip(of_protocols))
}
