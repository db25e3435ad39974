//! The grammar of the annotations of methods and parameters.
//!
//! The interval of `#[every]` may depend on `self`. Allowing only constants would be simpler, but then a test could not
//! shorten an interval.

use proc_macro2::{Ident, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{
    Attribute, Expr, Lit, LitStr, Meta, Token,
    ext::IdentExt,
    parse::{ParseStream, Parser, Result},
    punctuated::Punctuated,
    token::Paren,
};

use crate::{errors::Errors, model::Every, names};

pub(crate) const ANNOTATIONS: [&str; 7] =
    ["rpc", "message", "every", "event", "init", "shutdown", "fallback"];
/// The name of `#[status]`. Only this exact spelling is recognised: a similar name, such as `#[stats]`, may
/// be another crate's attribute, which has to keep compiling.
pub(crate) const STATUS: &str = "status";
/// The name of `#[loaded]`. As with [`STATUS`], only this exact spelling is recognised.
pub(crate) const LOADED: &str = "loaded";
/// The name of `#[invariant]`. As with [`STATUS`], only this exact spelling is recognised, and only without
/// options, because the crate `contracts` has `#[invariant(condition)]`.
pub(crate) const INVARIANT: &str = "invariant";
/// The name of `#[field]`, the annotation on parameters.
pub(crate) const FIELD: &str = "field";

pub(crate) enum Annotation {
    /// `#[rpc]`, or `#[message]` without a reply.
    Message(MessageOptions),
    /// `#[every]`, or `#[event]` without an interval.
    Event(Option<Every>),
    /// `#[init]`, `#[loaded]`, `#[shutdown]`, `#[fallback]`, `#[status]` or `#[invariant]`.
    Hook,
}

#[derive(Clone, Default)]
pub(crate) struct MessageOptions {
    /// `name = "name"`
    pub(crate) name: Option<LitStr>,
    /// Each `alias = "name"`.
    pub(crate) aliases: Vec<LitStr>,
    /// The word `optional`.
    pub(crate) optional: Option<Ident>,
    /// The word `reliable`.
    pub(crate) reliable: Option<Ident>,
    /// The word `peers_only`.
    pub(crate) peers_only: Option<Ident>,
    /// The word `deny_unknown_fields`.
    pub(crate) deny_unknown_fields: Option<Ident>,
    /// `overrides = part`
    pub(crate) overrides: Option<Ident>,
    /// `None` for `#[message]`.
    pub(crate) reply: Option<ReplyOptions>,
}

#[derive(Clone, Default)]
pub(crate) struct ReplyOptions {
    /// `reply = "name"`
    pub(crate) name: Option<LitStr>,
    /// `reply(a, b)`
    pub(crate) fields: Option<ReplyFields>,
    /// The word `typed_error`.
    pub(crate) typed_error: Option<Ident>,
    /// Whether an error in a `reply` option was reported.
    pub(crate) is_invalid: bool,
}

#[derive(Clone)]
pub(crate) struct ReplyFields {
    /// The word `reply`.
    pub(crate) word: Ident,
    pub(crate) names: Vec<Ident>,
}

/// Returns the name of an annotation, written as `#[rpc]` or `#[maelstrom::rpc]`.
pub(crate) fn exact_name(attr: &Attribute) -> Option<&'static str> {
    let path = attr.path();
    let ident = match path.segments.len() {
        1 => path.get_ident()?,
        2 if path.segments[0].ident == "maelstrom" => &path.segments[1].ident,
        _ => return None,
    };

    if ident == INVARIANT {
        let is_ours = matches!(attr.meta, Meta::Path(_)) || path.segments.len() == 2;
        return is_ours.then_some(INVARIANT);
    }
    ANNOTATIONS.iter().chain([&STATUS, &LOADED, &FIELD]).copied().find(|name| ident == name)
}

/// Returns the name of an annotation, which may be misspelt.
pub(crate) fn name(attr: &Attribute) -> Option<&'static str> {
    exact_name(attr).or_else(|| {
        let written = attr.path().get_ident()?.to_string();
        names::similar(&written, &ANNOTATIONS).or_else(|| names::similar(&written, &[FIELD]))
    })
}

/// Returns whether an attribute may lower a lint level, as `#[allow]` does.
pub(crate) fn relaxes_lints(attr: &Attribute) -> bool {
    ["allow", "expect", "warn"].iter().any(|level| attr.path().is_ident(level))
}

/// Reports a misspelt annotation. It is then treated as the intended one, to avoid further errors.
pub(crate) fn check_spelling(attr: &Attribute, name: &str, errors: &mut Errors) {
    if exact_name(attr).is_none() {
        let written = attr.path().to_token_stream();
        errors.add(attr.path(), format_args!("unknown annotation `#[{written}]`: did you mean `#[{name}]`?"));
    }
}

/// Parses the annotation of a method. Invalid options are reported and ignored.
pub(crate) fn parse_method(attr: &Attribute, name: &str, errors: &mut Errors) -> Annotation {
    check_spelling(attr, name, errors);
    match name {
        "rpc" | "message" => message(attr, name == "rpc", errors),
        "every" => Annotation::Event(Some(every(attr).unwrap_or_else(|error| {
            errors.add_result(Err(error));
            Every { interval: quote!(::core::time::Duration::from_secs(1)), jitter: None }
        }))),
        _ => {
            if !matches!(attr.meta, Meta::Path(_)) {
                errors.add(&attr.meta, format_args!("`#[{name}]` has no options"));
            }
            if name == "event" { Annotation::Event(None) } else { Annotation::Hook }
        }
    }
}

fn message(attr: &Attribute, is_rpc: bool, errors: &mut Errors) -> Annotation {
    const RPC: Options = Options {
        names: &["name", "alias", "reply", "typed_error", "peers_only", "deny_unknown_fields", "overrides"],
        syntax: "`name = \"…\"`, `alias = \"…\"`, `reply = \"…\"` for the type of the reply, `reply(a, b)` \
                 for the names of its fields, `typed_error`, `peers_only`, `deny_unknown_fields`, and `overrides = part`",
    };
    const MESSAGE: Options = Options {
        names: &["name", "alias", "optional", "reliable", "peers_only", "deny_unknown_fields", "overrides"],
        syntax: "`name = \"…\"`, `alias = \"…\"`, `optional`, `reliable`, `peers_only`, `deny_unknown_fields`, and `overrides = part`",
    };
    let options = if is_rpc { RPC } else { MESSAGE };
    let mut given = MessageOptions { reply: is_rpc.then(ReplyOptions::default), ..MessageOptions::default() };
    options.parse_attr(attr, errors, |word, input, errors| {
        match (&*word.to_string(), &mut given.reply) {
            ("name", _) => set(&mut given.name, word, wire_name(word, input)?, errors),
            ("alias", _) => given.aliases.push(wire_name(word, input)?),
            ("overrides", _) => set(&mut given.overrides, word, overridden_part(word, input)?, errors),
            ("peers_only", _) => set(&mut given.peers_only, word, word.clone(), errors),
            ("deny_unknown_fields", _) => set(&mut given.deny_unknown_fields, word, word.clone(), errors),
            ("optional", None) => set(&mut given.optional, word, word.clone(), errors),
            ("optional", Some(_)) => {
                let message = "a request can't be ignored: handle the error `not-supported` of a node that \
                               does not know it, or use `#[message(optional)]`";
                return Err(syn::Error::new(word.span(), message));
            }
            ("reliable", None) => set(&mut given.reliable, word, word.clone(), errors),
            ("reliable", Some(_)) => {
                let message = "a request can't be `reliable`: repeat it with `.retries(n)`, or use \
                               `#[message(reliable)]`, and answer with another one";
                return Err(syn::Error::new(word.span(), message));
            }
            ("reply" | "typed_error", None) => {
                return Err(syn::Error::new(word.span(), "a `#[message]` has no reply: use `#[rpc]`"));
            }
            ("reply", Some(reply)) => {
                reply.is_invalid = true;
                if input.peek(Token![=]) {
                    set(&mut reply.name, word, wire_name(word, input)?, errors);
                } else {
                    set(&mut reply.fields, word, reply_fields(word, input)?, errors);
                }
                reply.is_invalid = false;
            }
            ("typed_error", Some(reply)) => set(&mut reply.typed_error, word, word.clone(), errors),
            _ => return Err(options.unknown(word)),
        }
        Ok(())
    });
    Annotation::Message(given)
}

fn overridden_part(word: &Ident, input: ParseStream<'_>) -> Result<Ident> {
    let part = input.parse::<Token![=]>().and_then(|_| input.parse());
    part.map_err(|_| syn::Error::new(word.span(), "expected the field of a part: `overrides = part`"))
}

fn reply_fields(word: &Ident, input: ParseStream<'_>) -> Result<ReplyFields> {
    if !input.peek(Paren) {
        return Err(syn::Error::new(word.span(), "expected `reply = \"…\"` or `reply(a, b)`"));
    }
    let content;
    syn::parenthesized!(content in input);
    let names = Punctuated::<Ident, Token![,]>::parse_terminated_with(&content, Ident::parse_any);
    // Consume the remaining tokens, or syn would report them as a second error.
    content.parse::<TokenStream>()?;
    match names {
        Ok(names) if !names.is_empty() => {
            Ok(ReplyFields { word: word.clone(), names: names.into_iter().collect() })
        }
        names => {
            let span = names.map_or_else(|error| error.span(), |_| word.span());
            Err(syn::Error::new(
                span,
                "`reply(…)` needs names of fields, without types: `reply(value, version)`",
            ))
        }
    }
}

fn every(attr: &Attribute) -> Result<Every> {
    const HELP: &str =
        "expected an interval: `#[every(300ms)]`, `#[every(INTERVAL)]` or `#[every(self.interval)]`";
    if !matches!(&attr.meta, Meta::List(list) if !list.tokens.is_empty()) {
        return Err(syn::Error::new_spanned(&attr.meta, HELP));
    }
    attr.parse_args_with(|input: ParseStream<'_>| {
        if input.peek(syn::Ident) && input.peek2(Token![=]) && !input.peek2(Token![==]) {
            return Err(input.error(HELP));
        }
        let interval = duration(input)?;
        let mut jitter = None;
        if !input.is_empty() {
            input.parse::<Token![,]>()?;
        }
        if input.peek(syn::Ident) && input.fork().parse::<Ident>()? == "jitter" && input.peek2(Token![=]) {
            input.parse::<Ident>()?;
            input.parse::<Token![=]>()?;
            jitter = Some(duration(input)?);
            input.parse::<Option<Token![,]>>()?;
        }
        if input.is_empty() {
            Ok(Every { interval, jitter })
        } else {
            Err(input.error("expected nothing after the interval, or only `jitter = 50ms`"))
        }
    })
}

/// Parses a literal such as `300ms`, or an expression of type `Duration`.
pub(crate) fn duration(input: ParseStream<'_>) -> Result<TokenStream> {
    let ahead = input.fork();
    let is_literal =
        ahead.parse::<Lit>().is_ok() && (ahead.is_empty() || ahead.peek(Token![,]) || ahead.peek(syn::Ident));
    if !is_literal {
        return input.parse::<Expr>().map(ToTokens::into_token_stream);
    }
    let literal: Lit = input.parse()?;
    let duration = match &literal {
        Lit::Int(int) => int.base10_digits().parse::<u64>().ok().and_then(|number| match int.suffix() {
            "us" | "µs" | "μs" => Some(("from_micros", number)),
            "ms" => Some(("from_millis", number)),
            "s" => Some(("from_secs", number)),
            "min" => Some(("from_secs", number.checked_mul(60)?)),
            "h" => Some(("from_secs", number.checked_mul(3_600)?)),
            "d" => Some(("from_secs", number.checked_mul(86_400)?)),
            _ => None,
        }),
        _ => None,
    };
    let Some((constructor, number)) = duration.filter(|(_, number)| *number > 0) else {
        let message = format!(
            "`{}` is not a valid time: use a positive whole number with the unit `us`, `ms`, `s`, `min`, `h` or `d`, such as `300ms`",
            literal.to_token_stream()
        );
        return Err(syn::Error::new(literal.span(), message));
    };
    let constructor = Ident::new(constructor, literal.span());
    Ok(quote!(::core::time::Duration::#constructor(#number)))
}

pub(crate) struct Options {
    pub(crate) names: &'static [&'static str],
    /// The syntax of the options, for error messages.
    pub(crate) syntax: &'static str,
}

impl Options {
    /// Parses the options of an attribute, in parentheses. See [`parse`](Self::parse).
    pub(crate) fn parse_attr(
        &self,
        attr: &Attribute,
        errors: &mut Errors,
        option: impl FnMut(&Ident, ParseStream<'_>, &mut Errors) -> Result<()>,
    ) {
        match &attr.meta {
            Meta::Path(_) => {}
            Meta::List(list) => self.parse(list.tokens.clone(), errors, option),
            Meta::NameValue(pair) => {
                errors.add(pair, format_args!("expected options in parentheses: {}", self.syntax));
            }
        }
    }

    /// Parses a list of options. The callback `option` parses what follows each option's name. After an
    /// error, parsing continues with the next option.
    pub(crate) fn parse(
        &self,
        options: TokenStream,
        errors: &mut Errors,
        mut option: impl FnMut(&Ident, ParseStream<'_>, &mut Errors) -> Result<()>,
    ) {
        let parse = |input: ParseStream<'_>| {
            while !input.is_empty() {
                let result = match Ident::parse_any(input) {
                    Ok(word) => option(&word.unraw(), input, errors),
                    Err(error) => {
                        Err(syn::Error::new(error.span(), format!("expected an option: {}", self.syntax)))
                    }
                };
                let has_more = !input.is_empty() && !input.peek(Token![,]);
                errors.add_result(match result {
                    Ok(()) if has_more => Err(input.error("expected `,` and another option")),
                    result => result,
                });
                while !input.is_empty() && input.parse::<Option<Token![,]>>()?.is_none() {
                    input.parse::<TokenTree>()?;
                }
            }
            Ok(())
        };
        let result = parse.parse2(options);
        errors.add_result(result);
    }

    pub(crate) fn unknown(&self, word: &Ident) -> syn::Error {
        let similar = names::similar(&word.to_string(), self.names);
        let guess = similar.map_or_default(|name| format!(" Did you mean `{name}`?"));
        syn::Error::new(word.span(), format!("unknown option `{word}`.{guess} Options: {}", self.syntax))
    }
}

pub(crate) fn set<T>(slot: &mut Option<T>, word: &Ident, value: T, errors: &mut Errors) {
    if slot.replace(value).is_some() {
        errors.add(word, format_args!("duplicate option `{word}`"));
    }
}

pub(crate) fn wire_name(word: &Ident, input: ParseStream<'_>) -> Result<LitStr> {
    let span = if input.parse::<Option<Token![=]>>()?.is_some() { input.span() } else { word.span() };
    match input.parse::<LitStr>() {
        Ok(literal) if !literal.value().is_empty() => Ok(literal),
        _ if word == "reply" => Err(syn::Error::new(
            span,
            "`reply = \"…\"` sets the type of the reply; to name its field, use `reply(name)`",
        )),
        _ => Err(syn::Error::new(span, format!("expected a non-empty string: `{word} = \"…\"`"))),
    }
}
