//! Parses the chain of method calls, field accesses, `.await` and `?` that follows a variable.

use proc_macro2::{Delimiter, Group, Ident, TokenTree};

use crate::tokens::{is_punct, is_word};

pub(super) enum Link {
    Call(Call),
    Field(Ident),
    Await(Ident),
    Try(TokenTree),
}

pub(super) struct Call {
    pub(super) method: Ident,
    pub(super) brackets: Group,
    pub(super) arguments: Vec<TokenTree>,
}

/// Returns the links at the start of these tokens, and the remaining tokens. A call with type arguments ends the chain.
pub(super) fn parse(mut tokens: &[TokenTree]) -> (Vec<Link>, &[TokenTree]) {
    let mut links = Vec::new();

    loop {
        let (link, rest) = match tokens {
            [sign, rest @ ..] if is_punct(sign, '?') => (Link::Try(sign.clone()), rest),
            [dot, TokenTree::Ident(name), rest @ ..] if is_punct(dot, '.') => match rest {
                _ if name == "await" => (Link::Await(name.clone()), rest),
                [TokenTree::Group(group), rest @ ..] if group.delimiter() == Delimiter::Parenthesis => {
                    let arguments = group.stream().into_iter().collect();
                    (Link::Call(Call { method: name.clone(), brackets: group.clone(), arguments }), rest)
                }
                [colon, ..] if is_punct(colon, ':') => return (links, tokens),
                _ => (Link::Field(name.clone()), rest),
            },
            _ => return (links, tokens),
        };
        links.push(link);
        tokens = rest;
    }
}

impl Call {
    pub(super) fn is(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.method == name)
    }

    /// Returns the arguments, or `None` if a comma may belong to one of them, as it does in a closure's parameters or in type arguments.
    pub(super) fn split_arguments(&self) -> Option<Vec<&[TokenTree]>> {
        let is_ambiguous = self.arguments.iter().any(|token| is_punct(token, '|') || is_punct(token, '<'));
        let arguments =
            self.arguments.split(|token| is_punct(token, ',')).filter(|tokens| !tokens.is_empty());

        (!is_ambiguous).then(|| arguments.collect())
    }
}

/// Returns the tokens after `async` and `move`, with which a closure or a block may begin.
pub(super) fn without_qualifiers(expression: &[TokenTree]) -> &[TokenTree] {
    let count =
        expression.iter().take_while(|token| is_word(token, "async") || is_word(token, "move")).count();
    &expression[count..]
}

/// Returns whether a last argument is `async { … }`, and nothing more.
pub(super) fn is_async_block(argument: &[TokenTree]) -> bool {
    let is_block = matches!(without_qualifiers(argument), [TokenTree::Group(_), rest @ ..] if rest.iter().all(|token| is_punct(token, ',')));
    is_block && is_word(&argument[0], "async")
}

/// Splits the parameters of the closure that an expression begins with. Returns `None` for another expression.
pub(crate) fn closure_parameters(expression: &[TokenTree]) -> Option<Vec<&[TokenTree]>> {
    let (bar, rest) = without_qualifiers(expression).split_first()?;
    let end = rest.iter().position(|token| is_punct(token, '|')).filter(|_| is_punct(bar, '|'))?;
    let mut depth = 0_usize;

    let is_separator = |token: &TokenTree| {
        depth = (depth + usize::from(is_punct(token, '<'))).saturating_sub(is_punct(token, '>').into());
        depth == 0 && is_punct(token, ',')
    };
    Some(rest[..end].split(is_separator).filter(|parameter| !parameter.is_empty()).collect())
}
