//! A conservative analysis of whether a method can have a side effect through its context.
//!
//! An atomic node stores no reply for a handler that can't have side effects. One run without an effect does
//! not prove that, since a delayed duplicate of the same request may take another branch. So the macro
//! inspects the tokens of the body, and treats each use of the context that it does not recognise as an
//! effect.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};
use syn::{FnArg, Pat, ext::IdentExt};

use super::method::MethodParser;
use crate::{model::Arg, tokens::is_punct};

/// The methods of `Context` and of `Storage` that have no effect, and return nothing that can have one.
const CONTEXT_READS: [&str; 9] =
    ["now", "unix_time", "id", "node_ids", "others", "nodes_of", "is_founder", "sender", "log"];
const STORAGE_READS: [&str; 2] = ["get", "contains"];

impl MethodParser<'_> {
    /// Returns whether the method takes the context, and only reads from it. `args` has an item for each
    /// parameter.
    pub(super) fn only_reads_context(&self, args: &[Arg]) -> bool {
        let mut inputs = args.iter().zip(&self.method.sig.inputs);
        let Some((_, FnArg::Typed(context))) = inputs.find(|(arg, _)| matches!(arg, Arg::Context(..))) else {
            return false;
        };

        match &*context.pat {
            Pat::Wild(_) => true,
            Pat::Ident(pat) if pat.subpat.is_none() => {
                only_reads(&pat.ident.unraw(), self.method.body.clone().into(), false)
            }
            _ => false,
        }
    }
}

/// Returns whether the tokens only read from the context. `is_log` says that the tokens are the arguments of
/// `log!`, whose first argument is the context.
fn only_reads(context: &Ident, tokens: TokenStream, is_log: bool) -> bool {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();

    tokens.iter().enumerate().all(|(position, token)| match token {
        TokenTree::Group(group) => only_reads(context, group.stream(), ends_with_log(&tokens[..position])),
        TokenTree::Ident(ident) if ident.unraw() == *context => {
            is_log && position == 0 && tokens.get(1).is_some_and(|next| is_punct(next, ','))
                || begins_with_read(&tokens[position + 1..])
        }
        _ => true,
    })
}

/// Whether the tokens end with `log!` or `maelstrom::log!`.
fn ends_with_log(tokens: &[TokenTree]) -> bool {
    let [path @ .., TokenTree::Ident(name), bang] = tokens else { return false };
    let is_of_other_module = matches!(path, [.., TokenTree::Ident(module), first, second]
        if is_punct(first, ':') && is_punct(second, ':') && module != "maelstrom");

    name == "log" && is_punct(bang, '!') && !is_of_other_module
}

fn begins_with_read(tokens: &[TokenTree]) -> bool {
    match tokens {
        [_, _, TokenTree::Group(arguments), rest @ ..] if begins_with_method(tokens, &["storage"]) => {
            arguments.delimiter() == Delimiter::Parenthesis && begins_with_method(rest, &STORAGE_READS)
        }
        _ => begins_with_method(tokens, &CONTEXT_READS),
    }
}

fn begins_with_method(tokens: &[TokenTree], names: &[&str]) -> bool {
    matches!(tokens, [dot, TokenTree::Ident(method), ..] if is_punct(dot, '.') && names.iter().any(|name| method == name))
}
