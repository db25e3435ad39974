//! Reports uses of `self` in a handler that takes a `Handle`. rustc would suggest adding a receiver, which
//! such a handler can't have.
//!
//! The error takes the place of the `self`. So rustc adds none of its own, and code that a `cfg` disables stays valid.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote_spanned;

use super::receiver::USE_WITH;
use crate::{
    tokens::{is_punct, with_tokens},
    types,
};

/// Replaces the `self` of each `self.` by an error.
pub(super) fn reject(body: &mut TokenTree) {
    reject_with(body, &format!("a handler that takes a `Handle` has no `self`: {USE_WITH}"));
}

/// Like [`reject`], with the text of the error.
pub(super) fn reject_with(body: &mut TokenTree, message: &str) {
    // An item within the body may have a `self` of its own.
    if types::find_ident(body, |word| word == "fn" || word == "macro_rules").is_some() {
        return;
    }

    if let Some(rejected) = with_errors(body, message) {
        *body = rejected;
    }
}

/// Replaces the uses of `self` within a token tree. Returns `None` if there is nothing to replace, because a
/// rebuilt group would lose the separate spans of its two brackets.
fn with_errors(token: &TokenTree, message: &str) -> Option<TokenTree> {
    let TokenTree::Group(group) = token else { return None };
    let tokens: Vec<TokenTree> = group.stream().into_iter().collect();

    let replacement = |position: usize| match (&tokens[..position], &tokens[position..]) {
        (_, [TokenTree::Ident(word), dot, ..]) if word == "self" && is_punct(dot, '.') => {
            Some(quote_spanned!(word.span()=> ::core::compile_error!(#message)))
        }
        // A macro or an attribute may give `self` any meaning.
        ([.., sign], _) if is_punct(sign, '!') || is_punct(sign, '#') => None,
        _ => with_errors(&tokens[position], message).map(TokenStream::from),
    };

    let replacements: Vec<Option<TokenStream>> = (0..tokens.len()).map(replacement).collect();
    if replacements.iter().all(Option::is_none) {
        return None;
    }

    let stream = replacements.into_iter().zip(tokens).map(|(new, old)| new.unwrap_or_else(|| old.into()));
    Some(with_tokens(group, stream.collect()))
}
