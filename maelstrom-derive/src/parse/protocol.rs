//! The trait of a protocol. What is left of it after the rules of protocols is read as a node's block.

use proc_macro2::{Punct, Spacing, Span, TokenStream};
use syn::{
    FnArg, ItemTrait, ReturnType, TraitItem, TraitItemFn, Type, Visibility, parse_quote, spanned::Spanned,
};

use super::Arguments;
use crate::{
    annotation::{self, FIELD},
    conditions,
    errors::Errors,
    model::Model,
    owned_type::{find_borrowed, format_type, owned},
    syntax::{Impl, Item, Method},
    types,
};

/// Returns the trait as it is written, and the model of its valid methods. `None` if the item is no trait.
pub(crate) fn protocol(
    item: &TokenStream,
    mut arguments: Arguments,
    errors: &mut Errors,
) -> Option<(ItemTrait, Model)> {
    let mut declared = parse_trait(item).map_err(|error| errors.add_result(Err(error))).ok()?;
    arguments.take_derives(&mut declared.attrs, errors);
    let ItemTrait { attrs, ident, generics, supertraits, items, .. } = &declared;

    if !supertraits.is_empty() {
        errors.add(
            supertraits,
            "a protocol has no supertraits: let the node list both, as in `protocols(A, B)`",
        );
    }
    if items.is_empty() {
        errors.add(ident, "the protocol has no messages: declare a method with `#[rpc]` or `#[message]`");
    }

    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
    let start = match &declared.vis {
        Visibility::Inherited => declared.trait_token.span,
        written => written.span(),
    };
    let block = Impl {
        start,
        header: parse_quote!(#(#attrs)* impl #impl_generics #ident #ty_generics #where_clause {}),
        items: items.iter().filter_map(|item| method(item, errors)).collect(),
    };

    if let Some(condition) = conditions::first_condition(&block) {
        errors.add(condition, "a protocol has no annotations within `cfg_attr`: declare the method twice, with different `cfg`s");
    }

    let mut model = super::model(&block, arguments, errors)?;
    model.self_ty = parse_quote!(::core::marker::PhantomData<dyn #ident #ty_generics>);
    Some((declared, model))
}

fn parse_trait(item: &TokenStream) -> syn::Result<ItemTrait> {
    match syn::parse2(item.clone())? {
        syn::Item::Trait(declared) => Ok(declared),
        _ => Err(syn::Error::new(
            Span::call_site(),
            "expected a trait: `#[maelstrom::protocol] pub trait Kv { … }`",
        )),
    }
}

/// Returns an item as the method of a node, or reports why a protocol cannot have it.
fn method(item: &TraitItem, errors: &mut Errors) -> Option<Item> {
    let TraitItem::Fn(TraitItemFn { attrs, sig, default, .. }) = item else {
        errors.add(item, "a protocol has only methods: use a type parameter, or move this out of the trait");
        return None;
    };
    let errors_before = errors.len();

    let is_annotated = matches!(attrs.iter().find_map(annotation::name), Some("rpc" | "message" | FIELD));
    if !is_annotated && !attrs.iter().any(conditions::is_conditional_annotation) {
        errors.add(&sig.ident, "a method of a protocol is a message: annotate it with `#[rpc]` or `#[message]`, or move it to the node");
    }
    if let Some(body) = default {
        errors.add(body, "a method of a protocol has no body: write `;`, and implement it in each node");
    }
    if let Some(token) = &sig.asyncness {
        errors.add(token, "each node decides whether its handler is `async`: remove it here");
    }

    for input in &sig.inputs {
        if let FnArg::Typed(parameter) = input {
            check_type(&parameter.ty, errors);
        }
    }
    if let ReturnType::Type(_, returned) = &sig.output {
        check_type(returned, errors);
    }

    let body = Punct::new(';', Spacing::Alone).into();
    let method = Method { attrs: attrs.clone(), vis: Visibility::Inherited, sig: sig.clone(), body };
    (errors.len() == errors_before).then(|| Item::Method(Box::new(method)))
}

fn check_type(ty: &Type, errors: &mut Errors) {
    if matches!(types::peel(ty), Type::Reference(_))
        && types::is_named(types::behind_references(ty), "Context")
    {
        errors.add(ty, "each node decides whether its handler takes the context: remove it here");
    } else if let Some(later) = types::find_ident(ty, |ident| ident == "Later") {
        errors.add(later, "each node decides whether it replies later: declare the type within `Later`");
    } else if let Some(this) = types::find_ident(ty, |ident| ident == "Self") {
        errors.add(
            this,
            "the messages of a protocol are the same for all nodes: use a type parameter of the trait",
        );
    } else if let Some(borrowed) = find_borrowed(ty) {
        // A caller deserializes the reply, and an `async` handler outlives the message.
        let instead = format_type(owned(borrowed));
        let instead = if instead.contains('\'') {
            "a type without a lifetime".to_owned()
        } else {
            format!("`{instead}`")
        };
        errors.add(borrowed, format_args!("the types of a protocol own their data: use {instead}"));
    }
}
