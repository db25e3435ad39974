//! Parses the trait of a protocol. The methods that pass the rules for protocols are then parsed like those
//! of a node's block.

use proc_macro2::{Span, TokenStream, TokenTree};
use quote::quote;
use syn::{FnArg, ItemTrait, ReturnType, Type, Visibility, parse_quote, spanned::Spanned};

use super::Arguments;
use crate::{
    annotation::{self, FIELD},
    conditions,
    errors::Errors,
    model::Model,
    owned_type::{find_borrowed, format_type, owned},
    reader::Reader,
    syntax::{self, Impl, Item, Method},
    types,
};

/// Returns the trait without its items, its valid methods as a node's impl block, and their model. Returns
/// `None` if the item is not a trait.
pub(crate) fn protocol(
    item: &TokenStream,
    mut arguments: Arguments,
    errors: &mut Errors,
) -> Option<(ItemTrait, Impl, Model)> {
    let parsed = parse_trait(item, arguments.reader);
    let (mut declared, items) = parsed.map_err(|error| errors.add_result(Err(error))).ok()?;
    arguments.take_derives(&mut declared.attrs, errors);
    let ItemTrait { attrs, ident, generics, supertraits, .. } = &declared;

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
        items: items.into_iter().filter(|item| is_allowed(item, errors)).collect(),
    };

    if let Some(condition) = conditions::first_condition(&block) {
        errors.add(condition, "a protocol has no annotations within `cfg_attr`: declare the method twice, with different `cfg`s");
    }

    let mut model = super::model(&block, arguments, errors)?;
    model.self_ty = parse_quote!(::core::marker::PhantomData<dyn #ident #ty_generics>);
    Some((declared, block, model))
}

fn parse_trait(item: &TokenStream, reader: Reader) -> syn::Result<(ItemTrait, Vec<Item>)> {
    let (header, body) = syntax::split_body(item.clone());
    let Ok(mut declared) = syn::parse2::<ItemTrait>(header) else {
        syn::parse2::<syn::Item>(item.clone())?;
        return Err(syn::Error::new(
            Span::call_site(),
            "expected a trait: `#[maelstrom::protocol] pub trait Kv { … }`",
        ));
    };

    let items = syntax::parse_body(body, &mut declared.attrs, reader)?;
    Ok((declared, items))
}

/// Returns whether a protocol can have an item. If not, it reports why.
fn is_allowed(item: &Item, errors: &mut Errors) -> bool {
    let Method { attrs, vis, sig, body, .. } = match item {
        Item::Method(method) if method.unfinished.is_none() => &**method,
        Item::Method(_) | Item::Begun(_) => return true,
        Item::Other(attrs, item) => {
            let message = "a protocol has only methods: use a type parameter, or move this out of the trait";
            errors.add(quote!(#(#attrs)* #item), message);
            return false;
        }
    };
    let errors_before = errors.len();

    let is_annotated = matches!(attrs.iter().find_map(annotation::name), Some("rpc" | "message" | FIELD));
    if !is_annotated && !attrs.iter().any(conditions::is_conditional_annotation) {
        errors.add(&sig.ident, "a method of a protocol is a message: annotate it with `#[rpc]` or `#[message]`, or move it to the node");
    }
    if !matches!(vis, Visibility::Inherited) {
        errors.add(vis, "a method of a protocol is as public as its trait: remove this");
    }
    if let TokenTree::Group(body) = body {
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

    errors.len() == errors_before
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
