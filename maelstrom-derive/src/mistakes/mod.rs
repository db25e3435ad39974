//! Explains common mistakes in the bodies of methods, for which rustc's error gives no fix or a wrong one.
//!
//! No program that compiles may be rejected. So this module reports only expressions that can't compile, whatever else the crate defines.
//! A call of an unknown method could still belong to a module or to an extension trait. Such an [`UnknownMethod`] gets advice
//! that rustc shows only if it finds no such method.

mod chain;
mod context;
mod uses;

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use syn::{Error, FnArg, Pat, Signature, Type};

pub(crate) use self::chain::closure_parameters;
use self::{
    chain::{Call, Link},
    context::{CLIENTS, Site, dropped_call},
    uses::{Replacement, Use},
};
use crate::{
    errors::Errors,
    model::Model,
    names,
    syntax::{Impl, Item, Method},
    tokens::{is_punct, is_word, prepend},
    types,
};

const TO_WAIT: &str = "make it an `async fn`, and if it needs the node, take `node: &Handle<Self>` in place of `self`. Or keep it \
                       synchronous, and pass the reply to `.on_reply(move |node, ctx, reply| …)`";

/// A call of a method that its receiver does not seem to have.
pub(crate) struct UnknownMethod {
    pub(crate) receiver: Receiver,
    pub(crate) method: Ident,
    pub(crate) arguments: usize,
    /// Whether the block has a method of this name.
    pub(crate) is_in_block: bool,
}

impl UnknownMethod {
    fn new(receiver: Receiver, call: &Call, methods: &[Ident]) -> Option<Self> {
        let (method, arguments) = (call.method.clone(), call.split_arguments()?.len());
        Some(Self { receiver, is_in_block: methods.contains(&method), method, arguments })
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Receiver {
    /// The client that `ctx.peer(…)` returns.
    Client,
    Context,
    Handle,
}

/// Replaces each mistake in the block's method bodies by a compile error. `events` is the name of the node's
/// event enum, and `advise` generates the items for a body's calls of unknown methods.
pub(crate) fn explain(
    block: &mut Impl,
    model: &Model,
    events: &Ident,
    advise: impl Fn(&[UnknownMethod]) -> TokenStream,
    errors: &mut Errors,
) {
    let methods: Vec<Ident> = block.methods().map(|method| method.sig.ident.clone()).collect();
    let annotations: Vec<_> = block.methods().map(|method| block.annotation_of(method)).collect();

    let bodies = block.items.iter_mut().filter_map(|item| match item {
        Item::Method(method) => Some(&mut **method),
        _ => None,
    });
    for (Method { sig, body, unfinished, .. }, annotation) in bodies.zip(annotations) {
        if unfinished.is_some() {
            continue;
        }

        let can_be_async = matches!(annotation, Some("rpc" | "message" | "every" | "event"));
        if let Some(word) = first_await(body).filter(|_| can_be_async && sig.asyncness.is_none()) {
            errors.add(word, format_args!("only an `async` handler can use `.await`: {TO_WAIT}"));
        }

        let borrows_self =
            sig.receiver().is_some_and(|receiver| quote::quote!(#receiver).to_string().contains('&'));
        let site = Site { model, events, methods: &methods, is_async: sig.asyncness.is_some(), borrows_self };
        let mut unknown = Vec::new();
        let mut check = |name: &Ident, check: &mut dyn FnMut(Use<'_>) -> Option<Replacement>| {
            if let Some(explained) = uses::replace(body, name, check) {
                *body = explained;
            }
        };

        if let Some(handle) = parameter(sig, "Handle", annotation.is_some() && sig.asyncness.is_some()) {
            check(handle, &mut |used| {
                note(&mut unknown, on_handle(used, &methods));
                field_of_handle(used).map(Replacement::from)
            });
        }

        if let Some(context) = parameter(sig, "Context", annotation.is_some()) {
            check(context, &mut |used| {
                note(&mut unknown, on_context(used, model, &methods));
                site.check(used).map(Replacement::from).or_else(|| dropped_call(used, model))
            });
        } else if can_be_async
            && types::find_ident(&quote::quote!(#sig), |word| word == "ctx" || word == "Context").is_none()
        {
            check(&Ident::new("ctx", Span::call_site()), &mut |used| {
                missing_context(used).map(Replacement::from)
            });
        }

        if !unknown.is_empty() {
            prepend(body, &advise(&unknown));
        }
    }
}

fn note(calls: &mut Vec<UnknownMethod>, call: Option<UnknownMethod>) {
    let is_new = |call: &UnknownMethod| {
        !calls.iter().any(|other| other.receiver == call.receiver && other.method == call.method)
    };
    calls.extend(call.filter(is_new));
}

/// Returns the name of the parameter whose type is `&Name<Self>`, or `&Name` where the macro completes that type.
fn parameter<'s>(sig: &'s Signature, name: &str, is_completed: bool) -> Option<&'s Ident> {
    sig.inputs.iter().find_map(|input| {
        let FnArg::Typed(typed) = input else { return None };
        let (Pat::Ident(pattern), Type::Reference(reference)) = (&*typed.pat, types::peel(&typed.ty)) else {
            return None;
        };

        let is_of_node = match types::first_argument(&reference.elem, name) {
            Some(node) => types::is_named(node, "Self"),
            None => is_completed && types::is_named(&reference.elem, name),
        };
        is_of_node.then_some(&pattern.ident)
    })
}

/// Returns the first `await` that can't be within an `async` block or a nested function.
fn first_await(token: &TokenTree) -> Option<Ident> {
    let TokenTree::Group(group) = token else { return None };
    let tokens: Vec<TokenTree> = group.stream().into_iter().collect();
    let end = tokens.iter().position(|token| is_word(token, "async") || is_word(token, "macro_rules"));

    (0..end.unwrap_or(tokens.len())).find_map(|position| match (&tokens[..position], &tokens[position]) {
        ([.., dot], TokenTree::Ident(word)) if is_punct(dot, '.') && word == "await" => Some(word.clone()),
        (before, token) => first_await(token).filter(|_| !uses::is_macro_input(before)),
    })
}

fn missing_context(used: Use<'_>) -> Option<Error> {
    let (links, _) = chain::parse(used.after);
    let message =
        "this handler does not take the context: add the parameter `ctx: &maelstrom::Context<Self>`";

    matches!(links.first()?, Link::Call(_)).then(|| Error::new(used.variable.span(), message))
}

fn field_of_handle(used: Use<'_>) -> Option<Error> {
    let (links, _) = chain::parse(used.after);
    let (Link::Field(field), handle) = (links.first()?, used.variable) else { return None };

    let message = format!(
        "a `Handle` has no fields, and lends the node only to a closure: write `{handle}.with(|node| node.{field})`"
    );
    Some(Error::new(field.span(), message))
}

/// Returns a call of one of the node's own methods on its `Handle`.
fn on_handle(used: Use<'_>, methods: &[Ident]) -> Option<UnknownMethod> {
    let (links, _) = chain::parse(used.after);
    let Link::Call(call) = links.first()? else { return None };

    UnknownMethod::new(Receiver::Handle, call, methods).filter(|call| call.is_in_block)
}

/// Returns a call of a handler on the context itself, or a call on a typed client of a method that is not a
/// message of this block.
fn on_context(used: Use<'_>, model: &Model, methods: &[Ident]) -> Option<UnknownMethod> {
    let (links, _) = chain::parse(used.after);

    let is_handler = |call: &Call| model.handlers.iter().any(|handler| handler.callee.method == call.method);

    match &links[..] {
        [Link::Call(client), Link::Call(call), ..]
            if client.is(&CLIENTS) && !model.client_has(&call.method) =>
        {
            // rustc's own advice is right for a typo, and for a protocol's method, whose trait it names.
            let handlers: Vec<String> =
                model.handlers.iter().map(|handler| handler.callee.method.to_string()).collect();
            let handlers: Vec<&str> = handlers.iter().map(String::as_str).collect();
            let has_advice =
                names::similar(&call.method.to_string(), &handlers).is_some() || !model.protocols.is_empty();

            UnknownMethod::new(Receiver::Client, call, methods).filter(|call| call.is_in_block || !has_advice)
        }
        [Link::Call(call), ..] if is_handler(call) => UnknownMethod::new(Receiver::Context, call, methods),
        _ => None,
    }
}
