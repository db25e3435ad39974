//! Helpers for the code that looks into the tokens of a method's body.

use proc_macro2::{Group, TokenStream, TokenTree};
use quote::quote;

pub(crate) fn is_punct(token: &TokenTree, expected: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == expected)
}

pub(crate) fn is_word(token: &TokenTree, expected: &str) -> bool {
    matches!(token, TokenTree::Ident(word) if word == expected)
}

/// Returns a copy of `group`, with the same brackets and span, that contains `tokens` instead.
pub(crate) fn with_tokens(group: &Group, tokens: TokenStream) -> TokenTree {
    let mut changed = Group::new(group.delimiter(), tokens);
    changed.set_span(group.span());
    changed.into()
}

/// Puts items at the start of a body, after its inner attributes.
pub(crate) fn prepend(body: &mut TokenTree, items: &TokenStream) {
    let TokenTree::Group(block) = &*body else { return };
    let tokens: Vec<TokenTree> = block.stream().into_iter().collect();

    let is_inner_attribute = |tokens: &&[TokenTree]| matches!(tokens, [hash, bang, _] if is_punct(hash, '#') && is_punct(bang, '!'));
    let (attributes, statements) =
        tokens.split_at(3 * tokens.chunks(3).take_while(is_inner_attribute).count());

    *body = with_tokens(block, quote!(#(#attributes)* #items #(#statements)*));
}
