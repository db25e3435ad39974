//! Generates the serialization and deserialization of each field of a message.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote, quote_spanned};
use syn::{LitStr, Path, spanned::Spanned};

use super::Names;
use crate::{
    field_options::FieldDefault,
    model::{Field, Message, OPTIONAL_FIELD, Passing},
};

/// Generates the call of `PayloadSerializer` that serializes a field. It expects the value in a variable with the field's name.
pub(super) fn serialize(field: &Field, message: &Message, names: &Names, krate: &Path) -> TokenStream {
    let Field { ident, wire, ty, passing, options, .. } = field;
    let Names { serializer, written, .. } = names;
    let ty = &ty.value_ty;

    // The user's functions get the type of the parameter, not that of its wrapper in the payload enum.
    let value = match passing {
        Passing::Value | Passing::CowStr => quote!(#ident),
        Passing::Str | Passing::Reference { .. } => quote!(&**#ident),
        Passing::OptionalReference { .. } => quote!(&#ident.as_deref()),
    };

    let add = if options.flatten.is_some() {
        let place = place(field, message, krate);
        quote!(.flattened::<#ty>(#value, #place, &mut #written))
    } else if options.has_own_encoding() {
        let function = options.serialize_with.clone();
        let function = function.unwrap_or_else(|| quote!(#krate::__private::Serialize::serialize));
        quote!(.field_with(#wire, |#serializer| #function(#value, #serializer)))
    } else if let Passing::OptionalReference { .. } = passing {
        quote!(.field::<#ty>(#wire, #value))
    } else {
        // rustc reports a missing trait impl at this type argument.
        let argument = (!passing.is_str()).then(|| quote!(::<#ty>));
        quote!(.field #argument (#wire, #ident))
    };

    match &options.skip_serializing_if {
        Some(is_skipped) => quote!(.unless(#is_skipped(#value), |#serializer| #serializer #add)),
        None => add,
    }
}

/// Generates the expression that deserializes a field, as its variant of the payload enum stores it.
pub(super) fn deserialize(field: &Field, message: &Message, names: &Names, krate: &Path) -> TokenStream {
    let Field { wire, passing, options, .. } = field;
    let incoming = &names.incoming;
    let ty = decoded_type(field);
    let default = default_function(field);
    let name = match &options.aliases[..] {
        [] => wire.to_token_stream(),
        aliases => quote!(#incoming.name_or_alias(#wire, &[#(#aliases),*])?),
    };

    let read = if options.flatten.is_some() {
        let place = place(field, message, krate);
        quote!(flattened::<#ty>(#place))
    } else if let Some(function) = &options.deserialize_with {
        let absent = default.map_or_else(|| quote!(None), |default| quote!(Some((#default)())));
        quote!(field_with::<#ty>(#name, #function, || ::core::option::Option::#absent))
    } else {
        match (passing.is_str(), default) {
            (true, None) => quote!(str_field(#name)),
            (true, Some(default)) => quote!(str_field_or_else(#name, #default)),
            (false, None) => quote!(field::<#ty>(#name)),
            (false, Some(default)) => quote!(field_or_else::<#ty>(#name, #default)),
        }
    };

    let value = quote!(#incoming.#read?);
    match passing {
        Passing::Reference { .. } => quote!(#krate::MaybeBorrowed::Owned(#value)),
        Passing::OptionalReference { .. } => quote!(#value.map(#krate::MaybeBorrowed::Owned)),
        Passing::Str if options.deserialize_with.is_some() => quote!(::std::borrow::Cow::Owned(#value)),
        _ => value,
    }
}

pub(super) fn decoded_type(field: &Field) -> TokenStream {
    match &field.passing {
        Passing::Reference { owned } | Passing::OptionalReference { owned } => owned.clone(),
        Passing::Str => quote!(::std::string::String),
        Passing::Value | Passing::CowStr => field.ty.payload_ty.clone(),
    }
}

/// Generates the function that returns the value of an absent field.
fn default_function(field: &Field) -> Option<TokenStream> {
    field.options.default.as_ref().map(|default| match default {
        FieldDefault::Trait(span) => quote_spanned!(*span=> || ::core::default::Default::default()),
        FieldDefault::Path(path) if field.passing.is_str() => {
            let value = quote_spanned!(path.span()=> ::core::convert::Into::into(#path()));
            quote!(|| #value)
        }
        FieldDefault::Path(path) => path.clone(),
    })
}

/// Generates the `Place` of a flattened parameter, which has the names that the other parameters use.
fn place(field: &Field, message: &Message, krate: &Path) -> TokenStream {
    let spare = &field.wire;
    let others = || message.fields.iter().filter(|other| other.ident != field.ident);
    let names = others().flat_map(Field::wire_names).map(LitStr::value);
    let names = names.chain(message.is_optional.then(|| OPTIONAL_FIELD.to_owned()));
    let flattened = others().filter(|other| other.options.flatten.is_some()).map(decoded_type);

    quote! {
        #krate::__private::Place {
            spare: #spare,
            taken: &[&[#(#names),*] #(, #krate::__private::declared_names::<#flattened>())*],
        }
    }
}
