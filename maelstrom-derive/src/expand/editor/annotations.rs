//! Makes each annotation and option refer to its documentation, which is a module below `maelstrom::annotations`.
//!
//! `#[rpc(peers_only)]` becomes `use …::method::rpc;` and `use …::method::rpc::{peers_only,};`. An editor shows the comment of that
//! module, and completes the names between the braces. This reads only tokens, so it also works for options that are being typed.

use proc_macro2::{Delimiter, Group, Ident, TokenStream, TokenTree};
use quote::quote;
use syn::{Attribute, Meta, Path, parse::Parser};

use crate::{
    annotation::{self, FIELD},
    model::Block,
};

/// Generates code that lets an editor resolve the options of a block's attribute, and the annotations within the block.
pub(in crate::expand) fn expand(
    kind: Block,
    krate: &Path,
    arguments: &TokenStream,
    item: &TokenStream,
) -> TokenStream {
    let root = quote!(#krate::annotations);
    let of_block = block_options(kind, &root, arguments);

    let body = item.clone().into_iter().last();
    let body = body.and_then(|body| group(&body, Delimiter::Brace)).unwrap_or_default();

    let of_methods = attributes(&body).into_iter().map(|attr| attribute(&quote!(#root::method), &attr));
    let signatures = body.clone().into_iter().filter_map(|token| group(&token, Delimiter::Parenthesis));
    let of_parameters = signatures.flat_map(|parameters| attributes(&parameters));
    let of_parameters = of_parameters.map(|attr| attribute(&quote!(#root::parameter), &attr));

    quote! {
        const _: () = {
            #of_block
            #(#of_methods)*
            #(#of_parameters)*
        };
    }
}

fn block_options(kind: Block, root: &TokenStream, arguments: &TokenStream) -> TokenStream {
    let module = match kind {
        Block::Node => quote!(#root::block::node),
        Block::Handlers => quote!(#root::block::handlers),
        Block::Protocol => quote!(#root::block::protocol),
    };

    let options = entries(arguments);
    let mut tokens = import(&module, &options);

    for Entry { word, list } in &options {
        let module = quote!(#module::#word);

        match (&*word.to_string(), list) {
            ("crate", _) => {
                let name = Ident::new("crate_path", word.span());
                tokens.extend(disabled(&quote!(use #root::block::#name;)));
            }
            ("names", Some(list)) => tokens.extend(import(&module, &entries(list))),
            ("durable" | "gossip", Some(fields)) => {
                let lists = entries(fields).into_iter().filter_map(|field| field.list);
                tokens.extend(lists.map(|list| import(&module, &entries(&list))));
            }
            _ => {}
        }
    }
    tokens
}

/// Generates code that lets an editor resolve one attribute and its options. `module` documents the annotations that are allowed
/// at that position.
fn attribute(module: &TokenStream, brackets: &Group) -> TokenStream {
    let attr = Attribute::parse_outer.parse2(quote!(# #brackets)).ok().and_then(|mut attrs| attrs.pop());
    let Some((attr, name)) = attr.as_ref().and_then(|attr| Some((attr, annotation::exact_name(attr)?)))
    else {
        return unknown_attribute(module, brackets);
    };

    let word = attr.path().segments.last();
    let module = quote!(#module::#word);
    let mut tokens = disabled(&quote!(use #module;));

    if let Meta::List(list) = &attr.meta {
        match name {
            "rpc" | "message" | FIELD => tokens.extend(import(&module, &entries(&list.tokens))),
            "every" => {
                tokens.extend(after_interval(&list.tokens).map(|rest| import(&module, &entries(&rest))));
            }
            _ => {}
        }
    }
    tokens
}

/// Repeats an attribute that may be an unfinished annotation, in a scope where an editor's completion offers the annotations
/// beside Rust's own attributes.
fn unknown_attribute(module: &TokenStream, brackets: &Group) -> TokenStream {
    let word = match &brackets.stream().into_iter().collect::<Vec<_>>()[..] {
        [] => quote!(_unnamed),
        [TokenTree::Ident(word)] => quote!(#word),
        _ => return TokenStream::new(),
    };

    let item = disabled(&quote!(#[#word] fn method() {}));
    quote!({ use #module::*; #item })
}

/// Returns what follows the first comma of `#[every(…)]`, if it has one.
fn after_interval(arguments: &TokenStream) -> Option<TokenStream> {
    let mut tokens = arguments.clone().into_iter();
    tokens.find(is_comma)?;
    Some(tokens.collect())
}

fn import(module: &TokenStream, options: &[Entry]) -> TokenStream {
    let words = options.iter().filter(|option| option.word != "crate").map(|Entry { word, .. }| {
        if word == "async" { Ident::new_raw("async", word.span()) } else { word.clone() }
    });
    disabled(&quote!(use #module::{#(#words,)*};))
}

/// Wraps an item in a false `cfg`. An editor resolves the names in a disabled item, but reports no error
/// there. The macro has better errors for unknown options.
fn disabled(item: &TokenStream) -> TokenStream {
    quote!(#[cfg(any())] #item)
}

/// One entry of a comma-separated list of options: `word`, `word = …` or `word(list)`.
struct Entry {
    word: Ident,
    list: Option<TokenStream>,
}

fn entries(list: &TokenStream) -> Vec<Entry> {
    let tokens: Vec<TokenTree> = list.clone().into_iter().collect();

    let entry = |tokens: &[TokenTree]| match tokens {
        [TokenTree::Ident(word), rest @ ..] => {
            let list = rest.first().and_then(|next| group(next, Delimiter::Parenthesis));
            Some(Entry { word: word.clone(), list })
        }
        _ => None,
    };
    tokens.split(is_comma).filter_map(entry).collect()
}

/// Returns the brackets of each attribute that is not within a group.
fn attributes(tokens: &TokenStream) -> Vec<Group> {
    let tokens: Vec<TokenTree> = tokens.clone().into_iter().collect();

    let brackets = |pair: &[TokenTree]| match pair {
        [TokenTree::Punct(sign), TokenTree::Group(brackets)] if sign.as_char() == '#' => {
            Some(brackets.clone())
        }
        _ => None,
    };
    tokens.windows(2).filter_map(brackets).collect()
}

fn group(token: &TokenTree, delimiter: Delimiter) -> Option<TokenStream> {
    match token {
        TokenTree::Group(group) if group.delimiter() == delimiter => Some(group.stream()),
        _ => None,
    }
}

fn is_comma(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == ',')
}
