//! Analysis of types, and their translation from a signature into a generated item.

use std::iter::Peekable;

use proc_macro2::{Group, Ident, Punct, Spacing, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{GenericArgument, GenericParam, Generics, PathArguments, PathSegment, Type};

use crate::errors::Errors;

/// The lifetime of a payload enum, which is that of the received message.
pub(crate) const MESSAGE: &str = "m";
/// An elided lifetime.
pub(crate) const ELIDED: &str = "_";

/// A type from a method's signature, rewritten for use in a generated item.
pub(crate) struct Translated {
    pub(crate) tokens: TokenStream,
    /// Whether the type contains the substituted lifetime.
    pub(crate) borrows: bool,
}

/// Translates a type for use outside of the impl: replaces `Self`, and all lifetimes except `'static` by `lifetime`,
/// including elided ones (`m` stands for `'m`, and [`ELIDED`] for `'_`, or for none in `&T`). The lifetimes of a
/// function type, as in `Box<dyn Fn(&str)>`, do not change.
pub(crate) fn translate(ty: &impl ToTokens, self_ty: &Type, lifetime: &str) -> Translated {
    let mut borrows = false;
    let tokens = translate_tokens(ty.to_token_stream(), self_ty, Some(lifetime), &mut borrows);
    Translated { tokens, borrows }
}

/// See [`translate`]. If `lifetime` is `None`, lifetimes do not change.
fn translate_tokens(
    tokens: TokenStream,
    self_ty: &Type,
    lifetime: Option<&str>,
    borrows: &mut bool,
) -> TokenStream {
    let mut out = TokenStream::new();
    let mut tokens = tokens.into_iter().peekable();
    while let Some(token) = tokens.next() {
        if let TokenTree::Group(group) = token {
            let inner = translate_tokens(group.stream(), self_ty, lifetime, borrows);
            let mut translated = Group::new(group.delimiter(), inner);
            translated.set_span(group.span());
            out.extend([TokenTree::Group(translated)]);
            continue;
        }
        match &*token.to_string() {
            "Self" => out.extend(if is(tokens.peek(), ":") { quote!(<#self_ty>) } else { quote!(#self_ty) }),
            "fn" | "Fn" | "FnMut" | "FnOnce" => {
                out.extend([token]);
                if let Some(TokenTree::Group(_)) = tokens.peek() {
                    out.extend(translate_tokens(take_signature(&mut tokens), self_ty, None, borrows));
                }
            }
            "'" => match (lifetime, tokens.next()) {
                (Some(lifetime), Some(name)) if !is(Some(&name), "static") => {
                    *borrows = true;
                    out.extend(lifetime_tokens(lifetime, name.span()));
                }
                (_, name) => out.extend([token].into_iter().chain(name)),
            },
            "&" => {
                let span = token.span();
                out.extend([token]);
                if let Some(lifetime) = lifetime
                    && !is(tokens.peek(), "'")
                {
                    *borrows = true;
                    if lifetime != ELIDED {
                        out.extend(lifetime_tokens(lifetime, span));
                    }
                }
            }
            // The `for<'a>` of a function type.
            "for" => {
                out.extend([token]);
                for token in tokens.by_ref() {
                    let ends = is(Some(&token), ">");
                    out.extend([token]);
                    if ends {
                        break;
                    }
                }
            }
            _ => out.extend([token]),
        }
    }
    out
}

/// Removes and returns the parameters and the return type of a function type.
fn take_signature(tokens: &mut Peekable<impl Iterator<Item = TokenTree>>) -> TokenStream {
    let mut signature: TokenStream = tokens.next().into_iter().collect();
    if !is(tokens.peek(), "-") {
        return signature;
    }
    signature.extend(tokens.by_ref().take(2));
    let mut depth = 0;
    while let Some(token) = tokens.peek() {
        match &*token.to_string() {
            "<" => depth += 1,
            "," | "+" | ">" if depth == 0 => break,
            ">" => depth -= 1,
            _ => {}
        }
        signature.extend(tokens.next());
    }
    signature
}

fn lifetime_tokens(name: &str, span: Span) -> [TokenTree; 2] {
    let mut apostrophe = Punct::new('\'', Spacing::Joint);
    apostrophe.set_span(span);
    [TokenTree::Punct(apostrophe), TokenTree::Ident(Ident::new(name, span))]
}

/// Removes parentheses and invisible groups.
pub(crate) fn peel(mut ty: &Type) -> &Type {
    loop {
        ty = match ty {
            Type::Group(group) => &group.elem,
            Type::Paren(paren) => &paren.elem,
            other => return other,
        };
    }
}

/// Returns the names of type and const parameters.
pub(crate) fn parameters(generics: &Generics) -> impl Iterator<Item = &Ident> {
    generics.params.iter().filter_map(|parameter| match parameter {
        GenericParam::Lifetime(_) => None,
        GenericParam::Type(ty) => Some(&ty.ident),
        GenericParam::Const(constant) => Some(&constant.ident),
    })
}

/// Generates the parameters of a type alias, which can have no bounds.
pub(crate) fn without_bounds(generics: &Generics) -> TokenStream {
    let parameters = generics.params.iter().map(|parameter| match parameter {
        GenericParam::Type(ty) => ty.ident.to_token_stream(),
        other => other.to_token_stream(),
    });
    quote::quote!(<#(#parameters),*>)
}

pub(crate) fn last_segment(ty: &Type) -> Option<&PathSegment> {
    match peel(ty) {
        Type::Path(path) => path.path.segments.last(),
        _ => None,
    }
}

/// Returns the type behind references and `Ref` guards, which is serialized.
pub(crate) fn behind_references(ty: &Type) -> &Type {
    match peel(ty) {
        Type::Reference(reference) => behind_references(&reference.elem),
        ty => {
            first_argument(ty, "Ref").or_else(|| first_argument(ty, "RefMut")).map_or(ty, behind_references)
        }
    }
}

/// Returns whether the type is a path that ends in `name`.
pub(crate) fn is_named(ty: &Type, name: &str) -> bool {
    last_segment(ty).is_some_and(|segment| segment.ident == name)
}

/// Returns the generic arguments of a path.
pub(crate) fn arguments(ty: &Type) -> Vec<&GenericArgument> {
    match last_segment(ty).map(|segment| &segment.arguments) {
        Some(PathArguments::AngleBracketed(arguments)) => arguments.args.iter().collect(),
        _ => Vec::new(),
    }
}

/// Returns the first type argument if the type is a path that ends in `name`.
pub(crate) fn first_argument<'t>(ty: &'t Type, name: &str) -> Option<&'t Type> {
    first_type_argument(ty).filter(|_| is_named(ty, name))
}

pub(crate) fn first_type_argument(ty: &Type) -> Option<&Type> {
    arguments(ty).into_iter().find_map(|argument| match argument {
        GenericArgument::Type(ty) => Some(ty),
        _ => None,
    })
}

/// Returns whether values of the type certainly have no named fields: numbers, strings, lists and tuples, also behind a
/// reference or in an `Option`.
pub(crate) fn has_no_named_fields(ty: &Type) -> bool {
    const TYPES: [&str; 24] = [
        "bool", "char", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32", "u64",
        "u128", "usize", "str", "String", "Vec", "VecDeque", "BTreeSet", "HashSet", "NodeId", "Ulid",
    ];
    match peel(ty) {
        Type::Array(_) | Type::Slice(_) => true,
        Type::Tuple(tuple) => !tuple.elems.is_empty(),
        Type::Reference(reference) => has_no_named_fields(&reference.elem),
        ty => {
            TYPES.iter().any(|name| is_named(ty, name))
                || ["Option", "Box", "Ref"]
                    .iter()
                    .any(|name| first_argument(ty, name).is_some_and(has_no_named_fields))
        }
    }
}

/// Returns whether a type may be a `Result` or an alias of one, as opposed to a well-known other type.
pub(crate) fn may_be_result(ty: &Type) -> bool {
    const OTHERS: [&str; 10] =
        ["Option", "Box", "Rc", "Arc", "Ref", "RefMut", "Cow", "BTreeMap", "HashMap", "Later"];

    matches!(peel(ty), Type::Path(_) | Type::Macro(_))
        && !has_no_named_fields(ty)
        && !OTHERS.iter().any(|name| is_named(ty, name))
}

/// Returns the type behind references, guards and smart pointers, which serialize as their content.
pub(crate) fn behind_pointers(ty: &Type) -> &Type {
    let ty = behind_references(ty);
    let content = ["Box", "Rc", "Arc", "Cow"].iter().find_map(|name| first_argument(ty, name));

    content.map_or(ty, behind_pointers)
}

pub(crate) fn is_unit(ty: &Type) -> bool {
    matches!(peel(ty), Type::Tuple(tuple) if tuple.elems.is_empty())
}

/// Returns the tokens of a type, including those within brackets.
fn flatten(ty: &impl ToTokens) -> Vec<TokenTree> {
    fn extend(flat: &mut Vec<TokenTree>, tokens: TokenStream) {
        for token in tokens {
            match token {
                TokenTree::Group(group) => extend(flat, group.stream()),
                other => flat.push(other),
            }
        }
    }
    let mut flat = Vec::new();
    extend(&mut flat, ty.to_token_stream());
    flat
}

fn is(token: Option<&TokenTree>, text: &str) -> bool {
    token.is_some_and(|token| token.to_string() == text)
}

/// Returns the first `&str` or `&'a str` in a type.
pub(crate) fn find_str_reference(ty: &impl ToTokens) -> Option<TokenStream> {
    let tokens = flatten(ty);
    (0..tokens.len()).filter(|start| is(tokens.get(*start), "&")).find_map(|start| {
        let end = if is(tokens.get(start + 1), "'") { start + 3 } else { start + 1 };
        is(tokens.get(end), "str").then(|| tokens[start..=end].iter().cloned().collect())
    })
}

/// Returns the first `name<` in a type that is not followed by a lifetime.
pub(crate) fn find_without_lifetime(ty: &impl ToTokens, name: &str) -> Option<TokenTree> {
    let tokens = flatten(ty);
    let is_it =
        |i: &usize| is(tokens.get(*i), name) && is(tokens.get(i + 1), "<") && !is(tokens.get(i + 2), "'");
    (0..tokens.len()).find(is_it).map(|i| tokens[i].clone())
}

/// Returns the first lifetime in a type other than `'static`.
pub(crate) fn find_lifetime(ty: &impl ToTokens) -> Option<TokenStream> {
    let tokens = flatten(ty);
    let lifetime = tokens.windows(2).find(|pair| is(pair.first(), "'") && !is(pair.last(), "static"));
    lifetime.map(|pair| pair.iter().cloned().collect())
}

/// Adds an error if a type contains an `impl Trait`, and returns whether it does.
pub(crate) fn refuse_impl_trait(ty: &impl ToTokens, errors: &mut Errors) -> bool {
    let found = find_ident(ty, |ident| ident == "impl");
    if let Some(token) = &found {
        errors.add(token, "`impl Trait` is not supported here: name the type");
    }
    found.is_some()
}

/// Returns whether a type has the lifetime of this name.
pub(crate) fn has_lifetime(ty: &impl ToTokens, name: &str) -> bool {
    flatten(ty).windows(2).any(|pair| is(pair.first(), "'") && is(pair.last(), name))
}

/// Returns the first identifier or keyword in a type for which the condition holds.
pub(crate) fn find_ident(ty: &impl ToTokens, condition: impl Fn(&Ident) -> bool) -> Option<Ident> {
    flatten(ty).into_iter().find_map(|token| match token {
        TokenTree::Ident(ident) if condition(&ident) => Some(ident),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ty(source: &str) -> Type {
        syn::parse_str(source).expect("the source is a type")
    }

    fn translated(source: &str, lifetime: &str) -> (String, bool) {
        let translated = translate(&ty(source), &ty("Store<K>"), lifetime);
        (translated.tokens.to_string(), translated.borrows)
    }

    #[track_caller]
    fn check(source: &str, expected: &str, borrows: bool) {
        let expected = ty(expected).to_token_stream().to_string();
        assert_eq!(translated(source, "m"), (expected, borrows));
    }

    #[test]
    fn all_lifetimes_become_that_of_the_message() {
        check("&str", "&'m str", true);
        check("&'a [Cow<'_, str>]", "&'m [Cow<'m, str>]", true);
        check("(&A, Option<&'b B>)", "(&'m A, Option<&'m B>)", true);
        check("&&u64", "&'m &'m u64", true);
        check("[&u8; 3]", "[&'m u8; 3]", true);
    }

    #[test]
    fn an_elided_lifetime_has_no_name_in_a_reference() {
        for (source, expected) in
            [("&[u64]", "&[u64]"), ("&'a u8", "&'_ u8"), ("Cow<'a, str>", "Cow<'_, str>")]
        {
            assert_eq!(translated(source, ELIDED).0, ty(expected).to_token_stream().to_string());
        }
    }

    #[test]
    fn types_that_do_not_borrow_do_not_change() {
        check("Vec<u64>", "Vec<u64>", false);
        check("View<'static>", "View<'static>", false);
        check("&'static str", "&'static str", false);
    }

    #[test]
    fn the_lifetimes_of_function_types_do_not_change() {
        for source in [
            "fn(&u8) -> &u8",
            "Box<dyn Fn(&str, &'_ [u8]) -> Option<&str> + Send>",
            "Arc<dyn for<'a> FnMut(&'a u8) -> &'a u8>",
        ] {
            check(source, source, false);
        }
        check("(fn(&u8) -> Vec<&u8>, &u8)", "(fn(&u8) -> Vec<&u8>, &'m u8)", true);
        check("Box<dyn FnOnce(&mut Self)>", "Box<dyn FnOnce(&mut Store<K>)>", false);
    }

    #[test]
    fn self_is_replaced() {
        check("Vec<Self>", "Vec<Store<K>>", false);
        check("Self::Key", "<Store<K>>::Key", false);
        check("[u8; Self::SIZE]", "[u8; <Store<K>>::SIZE]", false);
    }

    #[test]
    fn the_type_behind_references_and_guards_is_found() {
        for source in ["Entry", "&Entry", "&'a &Entry", "Ref<'_, Entry>", "&(Ref<'_, &Entry>)"] {
            let source = ty(source);
            assert_eq!(behind_references(&source).to_token_stream().to_string(), "Entry");
        }
    }

    #[test]
    fn a_str_reference_is_found_at_any_depth() {
        for (source, found) in
            [("Vec<&str>", true), ("(u8, [&'a str; 2])", true), ("&String", false), ("Vec<&u8>", false)]
        {
            assert_eq!(find_str_reference(&ty(source)).is_some(), found, "{source}");
        }
    }

    #[test]
    fn a_missing_lifetime_is_found_at_any_depth() {
        for (source, found) in
            [("Cow<str>", true), ("Vec<(Cow<str>,)>", true), ("Cow<'_, str>", false), ("Cow", false)]
        {
            assert_eq!(find_without_lifetime(&ty(source), "Cow").is_some(), found, "{source}");
        }
    }
}
