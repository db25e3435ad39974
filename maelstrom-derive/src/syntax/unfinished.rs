//! Error recovery: completes a method whose signature has a syntax error, as it has while the user is typing
//! it.
//!
//! Both rustc and rust-analyzer parse a block before they expand its macro, so they have already reported that error. The completed method
//! lets the rest of the block compile, and causes no further error.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{
    Attribute, FnArg, Generics, ReturnType, Signature, Token, Visibility, WhereClause,
    parse::{Parse, ParseStream, Parser, Result, discouraged::Speculative},
    parse_quote,
    token::{Brace, Paren},
};

use super::Method;
use crate::reader::Reader;

/// Completes an unfinished method. Returns `None` if the tokens end before the method's name.
pub(super) fn complete(mut attrs: Vec<Attribute>, written: &TokenStream, reader: Reader) -> Option<Method> {
    let parse = |input: ParseStream<'_>| {
        let vis: Visibility = input.parse()?;
        let signature = signature(input, reader)?;

        let body = input.parse::<TokenStream>()?.into_iter().next();
        Ok((vis, syn::parse2(signature)?, body))
    };
    let (vis, sig, body) = parse.parse2(written.clone()).ok()?;

    // rustc would check the body against types that the user has not written.
    let body = body.filter(|_| reader == Reader::Editor);
    let body = body.unwrap_or_else(|| Group::new(Delimiter::Brace, quote!(::core::unimplemented!())).into());
    if reader == Reader::Compiler {
        attrs.push(parse_quote!(#[allow(unused)]));
    }

    let sig = with_placeholders(sig, reader);
    Some(Method { attrs, vis, sig, body, unfinished: Some(written.clone()) })
}

/// Returns the signature with rust-analyzer's placeholders replaced by ordinary identifiers. rust-analyzer
/// completes an unfinished `path::` with a placeholder before it calls the macro, and then removes each token
/// with that span from the expansion, which would leave a syntax error.
pub(super) fn with_placeholders(sig: Signature, reader: Reader) -> Signature {
    fn keep(tokens: TokenStream) -> TokenStream {
        let kept = tokens.into_iter().map(|token| match token {
            TokenTree::Ident(word) if word == "__ra_fixup" => {
                Ident::new("_unnamed", Span::call_site()).into()
            }
            TokenTree::Group(group) => {
                let mut kept = Group::new(group.delimiter(), keep(group.stream()));
                kept.set_span(group.span());
                kept.into()
            }
            other => other,
        });
        kept.collect()
    }

    match reader {
        Reader::Compiler => sig,
        Reader::Editor => syn::parse2(keep(sig.to_token_stream())).unwrap_or(sig),
    }
}

/// Parses up to the body, and returns a valid signature that keeps every part that was complete.
fn signature(input: ParseStream<'_>, reader: Reader) -> Result<TokenStream> {
    let qualifiers = skip_until(input, |input| input.peek(Token![fn]))?;
    let keyword: Token![fn] = input.parse()?;
    let name: Ident = input.parse()?;

    let generics: Option<Generics> = attempt(input, |_| true);
    skip_until(input, |input| input.peek(Paren) || input.peek(Brace))?;

    let parameters = if input.peek(Paren) { input.parse::<Group>()?.stream() } else { TokenStream::new() };
    let parameters = (|input: ParseStream<'_>| self::parameters(input, reader)).parse2(parameters)?;

    let ends_signature =
        |input: ParseStream<'_>| input.is_empty() || input.peek(Brace) || input.peek(Token![;]);
    let output: Option<ReturnType> =
        attempt(input, |input| ends_signature(input) || input.peek(Token![where]));
    let output = output.or_else(|| (reader == Reader::Editor).then(|| parse_quote!(-> _)));

    let where_clause: Option<WhereClause> = attempt(input, ends_signature);
    skip_until(input, |input| input.peek(Brace))?;

    Ok(quote!(#qualifiers #keyword #name #generics (#(#parameters),*) #output #where_clause))
}

fn parameters(input: ParseStream<'_>, reader: Reader) -> Result<Vec<TokenStream>> {
    let ends_parameter = |input: ParseStream<'_>| input.is_empty() || input.peek(Token![,]);
    let mut parameters = Vec::new();

    while !input.is_empty() {
        let parameter = match attempt::<FnArg>(input, ends_parameter) {
            Some(parameter) => parameter.into_token_stream(),
            None => unfinished_parameter(skip_until(input, ends_parameter)?, reader),
        };
        parameters.push(parameter);
        input.parse::<Option<Token![,]>>()?;
    }
    Ok(parameters)
}

/// Returns a parameter that takes any argument.
fn unfinished_parameter(written: TokenStream, reader: Reader) -> TokenStream {
    if reader == Reader::Compiler {
        return quote!(_: impl ::core::marker::Sized);
    }

    // The body may use the name. Without its position, the editor completes the parameter as it does outside a macro.
    let name = written.into_iter().find_map(|token| syn::parse2::<Ident>(token.into()).ok());
    let mut name = name.unwrap_or_else(|| Ident::new("_", Span::call_site()));
    name.set_span(Span::call_site());

    quote!(#name: _)
}

/// Parses a `T` if the input has one, and `ends` holds after it.
fn attempt<T: Parse>(input: ParseStream<'_>, ends: impl Fn(ParseStream<'_>) -> bool) -> Option<T> {
    let ahead = input.fork();
    let parsed = ahead.parse().ok().filter(|_| ends(&ahead))?;

    input.advance_to(&ahead);
    Some(parsed)
}

/// Returns the tokens up to the first position at which `ends` holds, or all.
fn skip_until(input: ParseStream<'_>, ends: impl Fn(ParseStream<'_>) -> bool) -> Result<TokenStream> {
    let mut tokens = TokenStream::new();
    while !input.is_empty() && !ends(input) {
        tokens.extend([input.parse::<TokenTree>()?]);
    }
    Ok(tokens)
}
