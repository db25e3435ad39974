//! A shallow parser for an impl block, which leaves the bodies of methods as unparsed tokens.
//!
//! This makes the macro fast, and passes incomplete code on to rustc, so that completion works in editors.

mod unfinished;

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{
    AttrStyle, Attribute, FnArg, Ident, ImplItem, ItemImpl, Signature, Token, Visibility, braced,
    parse::{Parse, ParseStream, Parser, Result, discouraged::Speculative},
    token,
};

use crate::{annotation, reader::Reader};

#[derive(Clone)]
pub(crate) struct Impl {
    /// The span of the first token after the block's attributes.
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
    /// The beginning of an item that has no name yet. It is omitted from the expansion.
    Begun(TokenStream),
}

#[derive(Clone)]
pub(crate) struct Method {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) sig: Signature,
    /// The block, or a semicolon, which rustc reports.
    pub(crate) body: TokenTree,
    /// The original tokens after the attributes, if the signature has a syntax error. The other fields then
    /// describe the method as error recovery has completed it.
    pub(crate) unfinished: Option<TokenStream>,
}

impl Impl {
    pub(crate) fn parse(item: TokenStream, reader: Reader) -> Result<Self> {
        let (header, body) = split_body(item);
        let mut header: ItemImpl = syn::parse2(header)?;

        // Where the user's `impl` is, rustc would suggest lifetime parameters, which a node cannot have.
        let start = std::mem::take(&mut header.impl_token).span;
        let items = parse_body(body, &mut header.attrs, reader)?;

        Ok(Self { start, header, items })
    }

    /// Returns the first item with a syntax error, as it is written.
    pub(crate) fn first_unfinished(&self) -> Option<&TokenStream> {
        self.items.iter().find_map(|item| match item {
            Item::Method(method) => method.unfinished.as_ref(),
            Item::Begun(written) => Some(written),
            Item::Other(..) => None,
        })
    }

    pub(crate) fn methods(&self) -> impl Iterator<Item = &Method> + Clone {
        self.items.iter().filter_map(|item| match item {
            Item::Method(method) => Some(&**method),
            Item::Other(..) | Item::Begun(_) => None,
        })
    }

    /// Returns the name of a method's annotation. In an implementation of a protocol, each method handles a message.
    pub(crate) fn annotation_of(&self, method: &Method) -> Option<&'static str> {
        method.attrs.iter().find_map(annotation::name).or(self.header.trait_.as_ref().map(|_| "rpc"))
    }

    /// Returns the block with only its annotated methods, whose bodies are empty.
    pub(crate) fn signatures(&self) -> TokenStream {
        let methods = self.methods().filter(|method| self.annotation_of(method).is_some()).map(|method| {
            let body = Group::new(Delimiter::Brace, TokenStream::new()).into();
            Item::Method(Box::new(Method { body, ..method.clone() }))
        });
        Self { start: self.start, header: self.header.clone(), items: methods.collect() }.into_tokens()
    }

    pub(crate) fn into_tokens(mut self) -> TokenStream {
        let tokens = |item: Item| match item {
            Item::Method(method) => {
                let Method { attrs, vis, sig, body, .. } = *method;
                quote!(#(#attrs)* #vis #sig #body)
            }
            Item::Other(attrs, item) => quote!(#(#attrs)* #item),
            Item::Begun(_) => TokenStream::new(),
        };
        self.header.items = self.items.into_iter().map(tokens).map(ImplItem::Verbatim).collect();
        self.header.into_token_stream()
    }
}

impl Method {
    /// Returns the attributes of the method and of its parameters.
    pub(crate) fn all_attrs(&self) -> impl Iterator<Item = &Attribute> {
        let of_parameters = self.sig.inputs.iter().flat_map(|argument| match argument {
            FnArg::Receiver(receiver) => &receiver.attrs,
            FnArg::Typed(parameter) => &parameter.attrs,
        });
        self.attrs.iter().chain(of_parameters)
    }
}

/// Splits an impl or a trait into the item with empty braces, and its original braced body.
pub(crate) fn split_body(item: TokenStream) -> (TokenStream, TokenStream) {
    let mut tokens: Vec<TokenTree> = item.into_iter().collect();
    let body = tokens.pop().into_iter().collect();

    tokens.push(Group::new(Delimiter::Brace, TokenStream::new()).into());
    (tokens.into_iter().collect(), body)
}

/// Parses the braces of an impl or a trait. Their inner attributes are added to `attrs` as outer ones, which mean the same, and
/// can be repeated before any item.
pub(crate) fn parse_body(body: TokenStream, attrs: &mut Vec<Attribute>, reader: Reader) -> Result<Vec<Item>> {
    let parse = |input: ParseStream<'_>| {
        let content;
        braced!(content in input);

        let inner = content.call(Attribute::parse_inner)?;
        attrs.extend(inner.into_iter().map(|attr| Attribute { style: AttrStyle::Outer, ..attr }));

        let mut items = Vec::new();
        while !content.is_empty() {
            items.push(item(&content, reader)?);
        }
        Ok(items)
    };
    parse.parse2(body)
}

fn item(input: ParseStream<'_>, reader: Reader) -> Result<Item> {
    let attrs = outer_attributes(input)?;

    let ahead = input.fork();
    if let Ok(method) = ahead.parse::<Method>() {
        input.advance_to(&ahead);

        let sig = unfinished::with_placeholders(method.sig, reader);
        return Ok(Item::Method(Box::new(Method { attrs, sig, ..method })));
    }

    let written = other_item(input)?;

    if has_fn(&written) {
        let method = unfinished::complete(attrs, &written, reader);
        Ok(method.map_or(Item::Begun(written), |method| Item::Method(Box::new(method))))
    } else if written.clone().into_iter().all(|token| is_word_or_brackets(&token)) {
        Ok(Item::Begun(written))
    } else {
        Ok(Item::Other(attrs, written))
    }
}

/// Returns whether the tokens of an item contain the keyword `fn`.
fn has_fn(item: &TokenStream) -> bool {
    let mut before_punctuation =
        item.clone().into_iter().take_while(|token| !matches!(token, TokenTree::Punct(_)));
    before_punctuation.any(|token| matches!(token, TokenTree::Ident(word) if word == "fn"))
}

/// Returns whether a token is a word or a bracketed group. A method whose `fn` is still missing, such as `pub(crate) async {}`,
/// has only such tokens, whereas a constant or a macro call has punctuation.
fn is_word_or_brackets(token: &TokenTree) -> bool {
    match token {
        TokenTree::Group(group) => group.delimiter() != Delimiter::None,
        other => matches!(other, TokenTree::Ident(_)),
    }
}

/// Parses attributes, and skips each `#[]`, in which an annotation is about to be typed.
fn outer_attributes(input: ParseStream<'_>) -> Result<Vec<Attribute>> {
    let mut attrs = Vec::new();

    while input.peek(Token![#]) {
        let (sign, brackets): (Token![#], Group) = (input.parse()?, input.parse()?);
        if !brackets.stream().is_empty() {
            attrs.extend(Attribute::parse_outer.parse2(quote!(#sign #brackets))?);
        }
    }
    Ok(attrs)
}

/// Parses what follows the attributes.
impl Parse for Method {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let vis = input.parse()?;
        let sig = input.parse()?;
        if input.peek(token::Brace) || input.peek(Token![;]) {
            Ok(Self { attrs: Vec::new(), vis, sig, body: input.parse()?, unfinished: None })
        } else {
            Err(input.error("expected the body of the method, in braces"))
        }
    }
}

/// Parses the tokens of a constant, a macro call or an unfinished method: up to a semicolon, to braces that are not a value, or
/// to the next item. Stopping there keeps an editor's completion working in the other handlers.
fn other_item(input: ParseStream<'_>) -> Result<TokenStream> {
    let (mut tokens, mut has_value) = (TokenStream::new(), false);

    while !input.is_empty() {
        has_value |= input.peek(Token![=]) && !has_fn(&tokens);
        let is_end = input.peek(Token![;]) || (input.peek(token::Brace) && !has_value);
        let is_lone_word = tokens.is_empty() && input.peek(Ident);
        tokens.extend([input.parse::<TokenTree>()?]);

        if is_end || input.peek(Token![#]) || (begins_method(input) && (is_lone_word || has_fn(&tokens))) {
            break;
        }
    }
    Ok(tokens)
}

/// Returns whether a method begins here, as opposed to the type of a function.
fn begins_method(input: ParseStream<'_>) -> bool {
    input.peek(Token![pub]) || input.peek(Token![async]) || (input.peek(Token![fn]) && input.peek2(Ident))
}
