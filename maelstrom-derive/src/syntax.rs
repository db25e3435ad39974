//! The syntax of an impl block. The bodies of methods are not parsed.
//!
//! This makes the macro fast, and passes incomplete code on to rustc, so that completion works in editors.

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{
    Attribute, FnArg, ImplItem, ItemImpl, Signature, Token, Visibility, braced,
    parse::{Parse, ParseStream, Parser, Result, discouraged::Speculative},
    token,
};

use crate::annotation;

#[derive(Clone)]
pub(crate) struct Impl {
    /// The first token after its attributes.
    pub(crate) start: Span,
    /// The block without its items.
    pub(crate) header: ItemImpl,
    pub(crate) items: Vec<Item>,
}

#[derive(Clone)]
pub(crate) enum Item {
    Method(Box<Method>),
    /// The attributes, and the remaining tokens.
    Other(Vec<Attribute>, TokenStream),
    /// An unfinished method, whose annotations are not checked.
    Unfinished(TokenStream, syn::Error),
}

#[derive(Clone)]
pub(crate) struct Method {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) sig: Signature,
    /// The block, or a semicolon, which rustc reports.
    pub(crate) body: TokenTree,
}

impl Impl {
    pub(crate) fn parse(item: TokenStream) -> Result<Self> {
        let mut tokens: Vec<TokenTree> = item.into_iter().collect();
        let body: TokenStream = tokens.pop().into_iter().collect();
        tokens.push(Group::new(Delimiter::Brace, TokenStream::new()).into());
        let mut header: ItemImpl = syn::parse2(tokens.into_iter().collect())?;
        // Where the user's `impl` is, rustc would suggest lifetime parameters, which a node cannot have.
        let start = std::mem::take(&mut header.impl_token).span;
        let mut items = Vec::new();
        let parse_items = |input: ParseStream<'_>| {
            let content;
            braced!(content in input);
            header.attrs.extend(content.call(Attribute::parse_inner)?);
            while !content.is_empty() {
                items.push(content.parse()?);
            }
            Ok(())
        };
        parse_items.parse2(body)?;
        Ok(Self { start, header, items })
    }

    pub(crate) fn methods(&self) -> impl Iterator<Item = &Method> + Clone {
        self.items.iter().filter_map(|item| match item {
            Item::Method(method) => Some(&**method),
            Item::Other(..) | Item::Unfinished(..) => None,
        })
    }

    /// Returns the name of a method's annotation. In an implementation of a protocol, each method handles a message.
    pub(crate) fn annotation_of(&self, method: &Method) -> Option<&'static str> {
        method.attrs.iter().find_map(annotation::name).or(self.header.trait_.as_ref().map(|_| "rpc"))
    }

    pub(crate) fn into_tokens(mut self) -> TokenStream {
        let tokens = |item: Item| match item {
            Item::Method(method) => {
                let Method { attrs, vis, sig, body } = *method;
                quote!(#(#attrs)* #vis #sig #body)
            }
            Item::Other(attrs, item) => quote!(#(#attrs)* #item),
            Item::Unfinished(item, _) => item,
        };
        self.header.items = self.items.into_iter().map(tokens).map(ImplItem::Verbatim).collect();
        self.header.into_token_stream()
    }
}

impl Method {
    /// Returns its attributes, and those of its parameters.
    pub(crate) fn all_attrs(&self) -> impl Iterator<Item = &Attribute> {
        let of_parameters = self.sig.inputs.iter().flat_map(|argument| match argument {
            FnArg::Receiver(receiver) => &receiver.attrs,
            FnArg::Typed(parameter) => &parameter.attrs,
        });
        self.attrs.iter().chain(of_parameters)
    }
}

impl Parse for Item {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let ahead = input.fork();
        let error = match ahead.parse() {
            Ok(method) => {
                input.advance_to(&ahead);
                return Ok(Self::Method(Box::new(method)));
            }
            Err(error) => error,
        };
        let attrs = input.call(Attribute::parse_outer)?;
        let item = other_item(input)?;
        let mut before_punctuation =
            item.clone().into_iter().take_while(|token| !matches!(token, TokenTree::Punct(_)));
        Ok(if before_punctuation.any(|token| token.to_string() == "fn") {
            Self::Unfinished(quote!(#(#attrs)* #item), error)
        } else {
            Self::Other(attrs, item)
        })
    }
}

impl Parse for Method {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let attrs = input.call(Attribute::parse_outer)?;
        let vis = input.parse()?;
        let sig = input.parse()?;
        if input.peek(token::Brace) || input.peek(Token![;]) {
            Ok(Self { attrs, vis, sig, body: input.parse()? })
        } else {
            Err(input.error("expected the body of the method, in braces"))
        }
    }
}

/// Parses the tokens of a constant, a macro call or an unfinished method: up to a semicolon, to braces that are not a value,
/// or to the attributes of the next item. So the other handlers keep their completion.
fn other_item(input: ParseStream<'_>) -> Result<TokenStream> {
    let (mut tokens, mut has_value) = (TokenStream::new(), false);
    while !input.is_empty() {
        has_value |= input.peek(Token![=]);
        let is_end = input.peek(Token![;]) || (input.peek(token::Brace) && !has_value);
        tokens.extend([input.parse::<TokenTree>()?]);
        if is_end || input.peek(Token![#]) {
            break;
        }
    }
    Ok(tokens)
}
