//! Finds the uses of a variable in the tokens of a method's body.
//!
//! The body is not parsed, so scopes are approximated. The search leaves out whatever follows a token that
//! could bind the name again. It may miss a use, but never mistakes another variable for this one.

use proc_macro2::{Delimiter, Group, Ident, TokenStream, TokenTree};
use quote::quote;

use crate::tokens::{is_punct, is_word, with_tokens};

/// One use of a variable.
#[derive(Clone, Copy)]
pub(super) struct Use<'t> {
    /// The tokens around the variable, within its brackets.
    pub(super) before: &'t [TokenTree],
    pub(super) variable: &'t Ident,
    pub(super) after: &'t [TokenTree],
    /// The brackets around it, from the outermost, each with the tokens that precede them.
    pub(super) enclosing: &'t [(&'t [TokenTree], &'t Group)],
}

/// The tokens that replace a use of the variable.
pub(super) struct Replacement {
    pub(super) expression: TokenStream,
    /// The number of tokens after the variable that are replaced too.
    pub(super) further_tokens: usize,
}

/// Replaces the variable by a compile error. An expression that begins with an error has no type, so rustc adds no advice of its
/// own.
impl From<syn::Error> for Replacement {
    fn from(error: syn::Error) -> Self {
        let error = error.to_compile_error();
        Self { expression: quote!((#error)), further_tokens: 0 }
    }
}

/// Calls `check` for each use of the variable, and returns the body with its replacements. Returns `None` if there are none.
pub(super) fn replace(
    body: &TokenTree,
    name: &Ident,
    check: &mut dyn FnMut(Use<'_>) -> Option<Replacement>,
) -> Option<TokenTree> {
    let TokenTree::Group(group) = body else { return None };
    within(group, &[(&[], group)], name, check)
}

fn within(
    group: &Group,
    enclosing: &[(&[TokenTree], &Group)],
    name: &Ident,
    check: &mut dyn FnMut(Use<'_>) -> Option<Replacement>,
) -> Option<TokenTree> {
    let tokens: Vec<TokenTree> = group.stream().into_iter().collect();
    let (mut replaced, mut copied) = (TokenStream::new(), 0);

    for position in 0..end_of_scope(&tokens, name) {
        let (before, after) = (&tokens[..position], &tokens[position + 1..]);

        let replacement = match &tokens[position] {
            _ if position < copied => None,
            TokenTree::Group(_) if is_macro_input(before) => None,
            TokenTree::Group(inner) => within(inner, &[enclosing, &[(before, inner)]].concat(), name, check)
                .map(|inner| Replacement { expression: inner.into(), further_tokens: 0 }),
            TokenTree::Ident(variable) if is_variable(&tokens, position, name) => {
                check(Use { before, variable, after, enclosing })
            }
            _ => None,
        };

        if let Some(Replacement { expression, further_tokens }) = replacement {
            replaced.extend(tokens[copied..position].iter().cloned().chain(expression));
            copied = position + 1 + further_tokens;
        }
    }

    (copied > 0)
        .then(|| with_tokens(group, replaced.into_iter().chain(tokens[copied..].iter().cloned()).collect()))
}

/// Returns the index of the first token from which on the name may be shadowed by another variable.
fn end_of_scope(tokens: &[TokenTree], name: &Ident) -> usize {
    let has_arms = tokens.windows(2).any(|pair| is_punct(&pair[0], '=') && is_punct(&pair[1], '>'));
    let mut is_in_pattern = has_arms;

    let end = (0..tokens.len()).find(|&position| {
        let token = &tokens[position];

        if is_word(token, "let") || is_word(token, "for") || is_punct(token, '|') {
            is_in_pattern = true;
        } else if is_punct(token, ';') || is_word(token, "in") || is_assignment(tokens, position) {
            is_in_pattern = has_arms;
        }

        // A macro may bind any name that it is given.
        let is_input = is_macro_input(&tokens[..position]) && !is_word(&tokens[position - 2], "log");
        let is_item = is_word(token, "fn") || is_word(token, "macro_rules");
        is_item || ((is_in_pattern || is_input) && may_bind(tokens, position, name))
    });
    end.unwrap_or(tokens.len())
}

/// Returns whether the token at this position could bind the name, if it were part of a pattern.
fn may_bind(tokens: &[TokenTree], position: usize, name: &Ident) -> bool {
    match (&tokens[..position], &tokens[position]) {
        // No pattern has the arguments of a method.
        ([.., dot, TokenTree::Ident(_)], TokenTree::Group(group))
            if is_dot(dot) && group.delimiter() == Delimiter::Parenthesis =>
        {
            false
        }
        (_, TokenTree::Group(group)) => {
            let inner: Vec<TokenTree> = group.stream().into_iter().collect();
            (0..inner.len()).any(|position| may_bind(&inner, position, name))
        }
        _ => is_variable(tokens, position, name) && !tokens.get(position + 1).is_some_and(is_dot),
    }
}

/// Returns whether the token is the name, and neither a field, a method nor a segment of a path.
fn is_variable(tokens: &[TokenTree], position: usize, name: &Ident) -> bool {
    let is_path =
        |pair: &[TokenTree]| matches!(pair, [first, second] if is_punct(first, ':') && is_punct(second, ':'));
    let (before, after) = (&tokens[..position], &tokens[position + 1..]);

    matches!(&tokens[position], TokenTree::Ident(word) if word == name)
        && !before.last().is_some_and(is_dot)
        && !is_path(&before[before.len().saturating_sub(2)..])
        && !is_path(&after[..after.len().min(2)])
}

/// Returns whether the token is the `=` that ends a pattern, and not part of a range such as `1..=5`.
fn is_assignment(tokens: &[TokenTree], position: usize) -> bool {
    is_punct(&tokens[position], '=') && !tokens[..position].last().is_some_and(is_dot)
}

/// Returns whether the brackets after these tokens are the input of a macro. `if !(…)` looks the same.
pub(super) fn is_macro_input(before: &[TokenTree]) -> bool {
    matches!(before, [.., TokenTree::Ident(_), bang] if is_punct(bang, '!'))
}

fn is_dot(token: &TokenTree) -> bool {
    is_punct(token, '.')
}

#[cfg(test)]
mod tests {
    use proc_macro2::Span;

    use super::*;

    /// Returns the field after each use of `node` that is found.
    fn fields(body: &str) -> String {
        let body: TokenStream = format!("{{ {body} }}").parse().unwrap();
        let mut found = String::new();

        replace(&body.into_iter().next().unwrap(), &Ident::new("node", Span::call_site()), &mut |used| {
            found.extend(used.after.get(1).filter(|_| is_dot(&used.after[0])).map(ToString::to_string));
            None
        });
        found
    }

    #[test]
    fn uses_are_found_in_any_block_and_after_a_closure() {
        assert_eq!(fields("let x = node.a; if x { f(node.b) } log!(node); self.g(node); node.c"), "abc");
        assert_eq!(fields("node.a(|node| node.x); for y in node.b { node.c } node.d"), "abcd");
    }

    #[test]
    fn another_variable_of_the_same_name_is_left_out() {
        for body in [
            "let node = other; node.x",
            "let Some((_, node)) = other else { return }; node.x",
            "let Pair { key: 1..=5, node } = other; node.x",
            "for (node, _) in pairs { node.x }",
            "if let Ok(node) = other { node.x }",
            "match other { None => {} Some(node) if ready => node.x }",
            "let f = |a: u8, ref node: Node| node.x;",
            "fn inner(node: Node) { node.x }",
            "bind!(node); node.x",
            "select! { node = other => node.x }",
            "self.node.x; node::x; other::node.x",
        ] {
            assert_eq!(fields(body), "", "{body}");
        }
    }
}
