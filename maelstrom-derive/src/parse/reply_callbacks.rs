//! Adds the type `&mut Self` to the first parameter of each `on_reply` closure in a method's body.
//!
//! The type of a call does not name the calling node, so rustc could not infer it. Only a closure with three parameters is changed, and only
//! if its first has no type. That leaves a user's own method `on_reply` alone, unless it takes just such a closure.

use proc_macro2::{Delimiter, TokenTree};
use quote::{ToTokens, quote};

use super::self_use;
use crate::{
    mistakes::closure_parameters,
    syntax::{Impl, Item, Method},
    tokens::{is_punct, is_word, prepend, with_tokens},
};

const METHOD: &str = "on_reply";

/// Declares the node's type in each callback, and reports the callback's uses of `self`.
pub(crate) fn annotate_callbacks(block: &mut Impl, krate: &impl ToTokens) {
    for item in &mut block.items {
        if let Item::Method(method) = item {
            annotate(method, krate);
        }
    }
}

fn annotate(method: &mut Method, krate: &impl ToTokens) {
    // Most bodies have no callback, and this test is much faster than a walk through their tokens.
    if !method.body.to_string().contains(METHOD) {
        return;
    }

    // A callback can keep a `self` that the method owns, such as an `Rc<Self>`.
    let owns_self =
        method.sig.receiver().is_some_and(|receiver| !quote!(#receiver).to_string().contains('&'));
    let Some(body) = within(&method.body, owns_self) else { return };
    method.body = body;

    // The import only improves the error message for a callback on a `#[message]`.
    prepend(&mut method.body, &quote!(use #krate::__private::OneWayMessage as _;));
}

/// Annotates the callbacks within a token tree. Returns `None` if there is nothing to change, because a
/// rebuilt group would lose the separate spans of its two brackets.
fn within(token: &TokenTree, owns_self: bool) -> Option<TokenTree> {
    let TokenTree::Group(group) = token else { return None };
    let mut tokens: Vec<TokenTree> = group.stream().into_iter().collect();
    let (mut is_changed, mut is_in_item) = (false, false);

    for position in 0..tokens.len() {
        let (before, token) = (&tokens[..position], &tokens[position]);

        // In a nested function, `Self` is another type, or none.
        is_in_item |= matches!((before, token), ([.., word], TokenTree::Ident(_)) if is_word(word, "fn"));
        if is_in_item {
            is_in_item = !matches!(token, TokenTree::Group(body) if body.delimiter() == Delimiter::Brace);
            continue;
        }

        let is_argument = matches!(before, [receiver @ .., dot, name]
            if !ends_in_field_of_self(receiver) && is_punct(dot, '.') && is_word(name, METHOD));
        let inner = within(token, owns_self);
        let annotated = is_argument.then(|| callback(inner.as_ref().unwrap_or(token), owns_self)).flatten();

        if let Some(changed) = annotated.or(inner) {
            (tokens[position], is_changed) = (changed, true);
        }
    }
    is_changed.then(|| with_tokens(group, tokens.into_iter().collect()))
}

/// Returns whether the tokens end in `self` or `self.a.b`. Such a receiver is the user's own type, because `on_reply` would move a call out of it.
fn ends_in_field_of_self(tokens: &[TokenTree]) -> bool {
    match tokens {
        [.., last] if is_word(last, "self") => true,
        [owner @ .., dot, TokenTree::Ident(_) | TokenTree::Literal(_)] if is_punct(dot, '.') => {
            ends_in_field_of_self(owner)
        }
        _ => false,
    }
}

/// Adds `: &mut Self` to the first parameter of the closure that is passed to `on_reply`. Returns `None` if the argument is not
/// such a closure, or if that parameter already has a type.
fn callback(argument: &TokenTree, owns_self: bool) -> Option<TokenTree> {
    let TokenTree::Group(group) = argument else { return None };
    let tokens: Vec<TokenTree> = group.stream().into_iter().collect();

    let parameters = closure_parameters(&tokens).filter(|parameters| parameters.len() == 3)?;
    if parameters[0].iter().any(|token| is_punct(token, ':')) {
        return None;
    }

    let opening = tokens.iter().position(|token| is_punct(token, '|'))?;
    let (head, tail) = tokens.split_at(opening + 1 + parameters[0].len());
    let mut annotated = with_tokens(group, quote!(#(#head)*: &mut Self #(#tail)*));
    if !owns_self {
        let message = "the callback of `on_reply` runs after this method has returned, so it cannot use `self`: use its first \
                       parameter, which is the node, or copy the value into a variable before the call";
        self_use::reject_with(&mut annotated, message);
    }
    Some(annotated)
}

#[cfg(test)]
mod tests {
    use proc_macro2::TokenStream;

    use super::*;

    fn annotated(body: &TokenStream) -> String {
        let mut method: Method = syn::parse_quote!(fn run(&self) { #body });
        annotate(&mut method, &quote!(maelstrom));
        method.body.to_string().replace(' ', "")
    }

    fn text(body: &TokenStream) -> String {
        quote!({ #body }).to_string().replace(' ', "")
    }

    #[test]
    fn the_first_parameter_of_each_callback_gets_the_type() {
        let body = |ty: TokenStream| {
            quote! {
                fn nested() {}
                a.on_reply(move |node #ty, ctx, reply: Result<u8, Error>,| b.on_reply(|_ #ty, _, _| x | y));
            }
        };
        let expected = body(quote!(: &mut Self));
        let expected = quote!(use maelstrom::__private::OneWayMessage as _; #expected);
        assert_eq!(annotated(&body(quote!())), text(&expected));
    }

    #[test]
    fn an_inner_attribute_stays_first() {
        let body = quote!(#![allow(unused)] call.on_reply(|node, ctx, reply| {}));
        let expected = quote! {
            #![allow(unused)]
            use maelstrom::__private::OneWayMessage as _;
            call.on_reply(|node: &mut Self, ctx, reply| {})
        };
        assert_eq!(annotated(&body), text(&expected));
    }

    #[test]
    fn other_code_is_unchanged() {
        for body in [
            quote!(call.on_reply(|node: &mut Other, ctx, reply| {})),
            quote!(own.on_reply(|reply| self.count)),
            quote!(own.on_reply(|| a | b)),
            quote!(own.on_reply(ctx, |node, ctx, reply| {})),
            quote!(own.on_reply(a, b, c | d)),
            quote!(own.on_reply()),
            quote!(self.on_reply(|a, b, c| {})),
            quote!(self.own.0.on_reply(|a, b, c| self.count += 1)),
            quote!(on_reply(|a, b, c| {})),
            quote!(
                fn nested(call: Call) {
                    call.on_reply(|node, ctx, reply| {})
                }
            ),
        ] {
            assert_eq!(annotated(&body), text(&body));
        }
    }
}
