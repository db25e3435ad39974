//! `#[derive(Merge)]`, which makes a struct of CRDTs a CRDT that merges field by field.

use proc_macro2::{Ident, TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote};
use syn::{Fields, Generics, Item, ItemStruct, LitStr, Path, Type, Visibility, ext::IdentExt};

use crate::{errors::Errors, names};

/// A struct with named fields, and the names of what is generated for it.
struct Model {
    krate: Path,
    visibility: Visibility,
    name: Ident,
    /// The struct's own generics, plus the bounds that `Merge` needs.
    generics: Generics,
    fields: Vec<Field>,
    delta: Ident,
}

struct Field {
    name: Ident,
    /// The field's name in messages and in storage.
    wire_name: String,
    ty: Type,
    variant: Ident,
}

pub(crate) fn derive(item: TokenStream) -> (TokenStream, Vec<syn::Error>) {
    let mut errors = Errors::default();
    let tokens = parse(item, &mut errors).map(|model| expand(&model));
    (tokens.unwrap_or_default(), errors.into_vec())
}

fn parse(item: TokenStream, errors: &mut Errors) -> Option<Model> {
    let item = named_struct(item).map_err(|error| errors.add_result(Err(error))).ok()?;
    let krate = crate_path(&item, errors);

    let mut fields: Vec<Field> = Vec::new();
    for field in item.fields {
        let renamed = renamed(&field, errors);
        let name = field.ident?;
        let literal = renamed.unwrap_or_else(|| LitStr::new(&name.unraw().to_string(), name.span()));

        let wire_name = literal.value();
        if let Some(Field { name: other, .. }) = fields.iter().find(|other| other.wire_name == wire_name) {
            errors.add(
                &literal,
                format!(
                    "the deltas of `{other}` are named `{wire_name}` already: each field needs its own name"
                ),
            );
        }

        let variant = names::variant(&name.unraw().to_string(), name.span());
        fields.push(Field { name, wire_name, ty: field.ty, variant });
    }

    // With a `for` binder on the bounds, rustc does not report an unsuitable field at each generated item.
    // `field_checks` reports it once.
    let mut generics = item.generics;
    let bounds = &mut generics.make_where_clause().predicates;
    for Field { ty, .. } in &fields {
        bounds.push(syn::parse_quote!(for<'__any> #ty: #krate::gossip::Merge));
    }

    let delta = format_ident!("{}Delta", item.ident);
    Some(Model { krate, visibility: item.vis, name: item.ident, generics, fields, delta })
}

fn named_struct(item: TokenStream) -> syn::Result<ItemStruct> {
    const NOT_A_STRUCT: &str = "`Merge` can only be derived for a struct: to keep one of several variants, put the value \
                                in a `Register`, or in a `Max` if they are ordered";
    const NO_NAMES: &str = "`Merge` needs a struct with named fields, since a delta names its field";

    match syn::parse2(item)? {
        Item::Struct(item) if matches!(item.fields, Fields::Named(_)) && !item.fields.is_empty() => Ok(item),
        Item::Struct(item) => Err(syn::Error::new(item.ident.span(), NO_NAMES)),
        Item::Enum(item) => Err(syn::Error::new(item.enum_token.span, NOT_A_STRUCT)),
        item => Err(syn::Error::new_spanned(item, NOT_A_STRUCT)),
    }
}

/// Reads `#[merge(crate = path)]`.
fn crate_path(item: &ItemStruct, errors: &mut Errors) -> Path {
    let mut krate = syn::parse_quote!(::maelstrom);

    for attribute in item.attrs.iter().filter(|attribute| attribute.path().is_ident("merge")) {
        errors.add_result(attribute.parse_nested_meta(|option| {
            if !option.path.is_ident("crate") {
                return Err(
                    option.error("the only option is `crate = path`, for the path of the maelstrom crate")
                );
            }
            krate = option.value()?.call(Path::parse_mod_style)?;
            Ok(())
        }));
    }
    krate
}

/// Reads `#[merge(rename = "name")]`.
fn renamed(field: &syn::Field, errors: &mut Errors) -> Option<LitStr> {
    const UNKNOWN: &str =
        "the only option of a field is `rename = \"name\"`: keep what is not merged outside this struct";
    let mut name = None;

    for attribute in field.attrs.iter().filter(|attribute| attribute.path().is_ident("merge")) {
        errors.add_result(attribute.parse_nested_meta(|option| {
            if !option.path.is_ident("rename") {
                return Err(option.error(UNKNOWN));
            }
            if name.is_some() {
                return Err(
                    option.error("a field has one `rename`: keep the name that its deltas have always had")
                );
            }
            name = Some(option.value()?.parse()?);
            Ok(())
        }));
    }
    name
}

fn expand(model: &Model) -> TokenStream {
    [delta_enum, delta_on_the_wire, merge_impl, edit_trait, field_checks]
        .iter()
        .map(|part| part(model))
        .collect()
}

fn delta_enum(model: &Model) -> TokenStream {
    let Model { krate, visibility, name, generics, fields, delta } = model;
    let (parameters, arguments, bounds) = generics.split_for_impl();
    let variants: Vec<_> = fields.iter().map(|field| &field.variant).collect();
    let types = fields.iter().map(|field| &field.ty);

    let doc = format!("A change of one field of `{name}`.");
    let docs = fields.iter().map(|field| format!("A change of `{}`.", field.name.unraw()));

    quote! {
        #[doc = #doc]
        #[allow(private_bounds, private_interfaces)]
        #visibility enum #delta #parameters #bounds {
            #(#[doc = #docs] #variants(<#types as #krate::gossip::Merge>::Delta),)*
        }

        #[automatically_derived]
        impl #parameters ::core::clone::Clone for #delta #arguments #bounds {
            fn clone(&self) -> Self {
                match self {
                    #(Self::#variants(delta) => Self::#variants(::core::clone::Clone::clone(delta)),)*
                }
            }
        }

        #[automatically_derived]
        impl #parameters ::core::fmt::Debug for #delta #arguments #bounds {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                #krate::__private::debug_payload(self, f)
            }
        }
    }
}

/// Generates the serialization of the delta enum, whose wire format is `{"field": delta}`.
fn delta_on_the_wire(model: &Model) -> TokenStream {
    let Model { krate, generics, fields, delta, .. } = model;
    let (parameters, arguments, bounds) = generics.split_for_impl();
    let with_input = with_lifetime(generics, quote!('__de));
    let (parameters_with_input, ..) = with_input.split_for_impl();

    let private = quote!(#krate::__private);
    let variants: Vec<_> = fields.iter().map(|field| &field.variant).collect();
    let names: Vec<_> = fields.iter().map(|field| &field.wire_name).collect();
    let indices = (0_u32..).take(fields.len());
    let delta_name = delta.to_string();

    quote! {
        #[automatically_derived]
        impl #parameters #private::Serialize for #delta #arguments #bounds {
            fn serialize<__S: #private::Serializer>(&self, serializer: __S) -> ::core::result::Result<__S::Ok, __S::Error> {
                match self {
                    #(Self::#variants(delta) => serializer.serialize_newtype_variant(#delta_name, #indices, #names, delta),)*
                }
            }
        }

        #[automatically_derived]
        impl #parameters #private::FieldDelta for #delta #arguments #bounds {
            const NAME: &'static ::core::primitive::str = #delta_name;
            const FIELDS: &'static [&'static ::core::primitive::str] = &[#(#names),*];

            fn read<'__de, __A: #private::VariantAccess<'__de>>(
                field: &::core::primitive::str,
                delta: __A,
            ) -> ::core::option::Option<::core::result::Result<Self, __A::Error>> {
                match field {
                    #(#names => ::core::option::Option::Some(delta.newtype_variant().map(Self::#variants)),)*
                    _ => ::core::option::Option::None,
                }
            }
        }

        #[automatically_derived]
        impl #parameters_with_input #private::Deserialize<'__de> for #delta #arguments #bounds {
            fn deserialize<__D: #private::Deserializer<'__de>>(deserializer: __D) -> ::core::result::Result<Self, __D::Error> {
                #private::read_field_delta(deserializer)
            }
        }
    }
}

fn merge_impl(model: &Model) -> TokenStream {
    let Model { krate, name, fields, delta, .. } = model;
    let generics = merging_generics(model);
    let (parameters, arguments, bounds) = generics.split_for_impl();

    let variants: Vec<_> = fields.iter().map(|field| &field.variant).collect();
    let names: Vec<_> = fields.iter().map(|field| &field.name).collect();
    let types: Vec<_> = fields.iter().map(|field| &field.ty).collect();
    let nesting = nesting_methods(model);

    quote! {
        #[automatically_derived]
        impl #parameters #krate::gossip::Merge for #name #arguments #bounds {
            type Delta = #delta #arguments;

            fn merge(&mut self, delta: Self::Delta) -> ::core::primitive::bool {
                match delta {
                    #(#delta::#variants(delta) => <#types as #krate::gossip::Merge>::merge(&mut self.#names, delta),)*
                }
            }

            fn deltas(&self) -> impl ::core::iter::Iterator<Item = Self::Delta> {
                let all = ::core::iter::empty();
                #(
                    let of_field = <#types as #krate::gossip::Merge>::deltas(&self.#names);
                    let all = ::core::iter::Iterator::chain(all, ::core::iter::Iterator::map(of_field, #delta::#variants));
                )*
                all
            }

            fn annotate(&self, delta: &mut Self::Delta) {
                match delta {
                    #(#delta::#variants(delta) => <#types as #krate::gossip::Merge>::annotate(&self.#names, delta),)*
                }
            }

            const NESTING: #krate::gossip::Nesting<Self> = #krate::__private::nesting::of();
        }

        #[automatically_derived]
        impl #parameters #krate::__private::nesting::Nested for #name #arguments #bounds {
            type Delta = #delta #arguments;

            #nesting
        }
    }
}

/// Generates the methods that a CRDT map with removal calls on its values. Each delegates to the struct's
/// fields.
fn nesting_methods(Model { krate, fields, delta, .. }: &Model) -> TokenStream {
    let variants: Vec<_> = fields.iter().map(|field| &field.variant).collect();
    let names: Vec<_> = fields.iter().map(|field| &field.name).collect();
    let wire_names: Vec<_> = fields.iter().map(|field| &field.wire_name).collect();
    let types: Vec<_> = fields.iter().map(|field| &field.ty).collect();
    let nesting = quote!(#krate::__private::nesting);

    quote! {
        fn effect(delta: &Self::Delta) -> #nesting::Effect {
            match delta {
                #(#delta::#variants(delta) => #nesting::effect::<#types>(delta).under(&#wire_names),)*
            }
        }

        fn show(&mut self, delta: Self::Delta, amount: ::core::primitive::i128) -> ::core::primitive::bool {
            match delta {
                #(#delta::#variants(delta) => #nesting::show::<#types>(&mut self.#names, delta, amount),)*
            }
        }

        fn hide(&mut self, delta: &Self::Delta, kept: ::core::primitive::usize) {
            match delta {
                #(#delta::#variants(delta) => #nesting::hide::<#types>(&mut self.#names, delta, kept.saturating_sub(1)),)*
            }
        }

        fn claim(&self, delta: &mut Self::Delta) -> #nesting::Claim<Self::Delta> {
            match delta {
                #(#delta::#variants(delta) => #nesting::claim::<#types>(&self.#names, delta).map(#delta::#variants),)*
            }
        }

        fn read_foreign(json: #nesting::RawJson<'_>) -> #nesting::Foreign<Self::Delta> {
            #nesting::Foreign::in_field(json, |field, delta| match field {
                #(#wire_names => ::core::option::Option::Some(#nesting::read_foreign::<#types>(delta).map(#delta::#variants)),)*
                _ => ::core::option::Option::None,
            })
        }

        fn overwritten(&self, delta: &Self::Delta) -> ::std::vec::Vec<::core::primitive::u64> {
            match delta {
                #(#delta::#variants(delta) => #nesting::overwritten::<#types>(::core::option::Option::Some(&self.#names), delta),)*
            }
        }

        fn fields() -> ::std::vec::Vec<::std::string::String> {
            #nesting::fields_of_struct(&[#((#wire_names, #nesting::fields::<#types>())),*])
        }
    }
}

/// Generates the extension trait of `Edit`. Only a trait can add methods to that type, because another crate
/// defines it.
fn edit_trait(model: &Model) -> TokenStream {
    let Model { krate, visibility, name, fields, delta, .. } = model;
    let (_, arguments, _) = model.generics.split_for_impl();
    let generics = with_lifetime(&merging_generics(model), quote!('__edit));
    let (parameters, trait_arguments, bounds) = generics.split_for_impl();

    let variants = fields.iter().map(|field| &field.variant);
    let names: Vec<_> = fields.iter().map(|field| &field.name).collect();
    let types: Vec<_> = fields.iter().map(|field| &field.ty).collect();

    let edit = format_ident!("{name}Edit");
    let doc = format!("The fields of an `Edit<{name}>`.");
    let docs = names.iter().map(|name| format!("Narrows it to `{}`.", name.unraw()));

    quote! {
        #[doc = #doc]
        #[allow(dead_code, private_bounds, private_interfaces, clippy::wrong_self_convention)]
        #visibility trait #edit #parameters #bounds {
            #(#[doc = #docs] fn #names(self) -> #krate::gossip::Edit<'__edit, #types>;)*
        }

        #[automatically_derived]
        impl #parameters #edit #trait_arguments for #krate::gossip::Edit<'__edit, #name #arguments> #bounds {
            #(
                fn #names(self) -> #krate::gossip::Edit<'__edit, #types> {
                    self.within::<#types, _, _>(|state| ::core::option::Option::Some(&state.#names), #delta::#variants)
                }
            )*
        }
    }
}

/// Requires `Merge` of each field whose type is known here. The others are checked where the struct is used.
fn field_checks(model: &Model) -> TokenStream {
    let Model { krate, generics, fields, .. } = model;
    let types = fields.iter().map(|field| &field.ty);
    let known = types.filter(|ty| !mentions_parameter(ty.to_token_stream(), generics));

    quote!(const _: () = { #(#krate::__private::require_merge::<#known>();)* };)
}

fn mentions_parameter(tokens: TokenStream, generics: &Generics) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Group(group) => mentions_parameter(group.stream(), generics),
        TokenTree::Ident(word) => {
            generics.type_params().any(|parameter| parameter.ident == word)
                || generics.const_params().any(|parameter| parameter.ident == word)
                || generics.lifetimes().any(|parameter| parameter.lifetime.ident == word)
        }
        _ => false,
    })
}

/// Returns the struct's generics, plus the bounds that `Merge` requires of a generic struct itself: `Default + 'static`.
fn merging_generics(Model { name, generics, .. }: &Model) -> Generics {
    let (_, arguments, _) = generics.split_for_impl();
    let mut merging = generics.clone();

    if !generics.params.is_empty() {
        let bound = syn::parse_quote!(#name #arguments: ::core::default::Default + 'static);
        merging.make_where_clause().predicates.push(bound);
    }
    merging
}

fn with_lifetime(generics: &Generics, lifetime: TokenStream) -> Generics {
    let mut generics = generics.clone();
    generics.params.insert(0, syn::parse_quote!(#lifetime));
    generics
}
