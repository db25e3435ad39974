//! Detects common mistakes in a chain of calls on the context, such as `ctx.peer(…).method(…)`.

use proc_macro2::{Delimiter, Group, Ident, TokenTree};
use quote::quote;
use syn::Error;

use super::{
    TO_WAIT,
    chain::{self, Call, Link, closure_parameters, is_async_block, without_qualifiers},
    uses::{self, Replacement, Use},
};
use crate::{
    model::{Handler, Model},
    names,
    tokens::{is_punct, is_word},
};

const STORES: [&str; 3] = ["lin_kv", "seq_kv", "lww_kv"];
pub(super) const CLIENTS: [&str; 2] = ["peer", "peers"];

/// The method in which the context is used.
pub(super) struct Site<'m> {
    pub(super) model: &'m Model,
    /// The name of the node's event enum.
    pub(super) events: &'m Ident,
    /// The names of all methods of the block.
    pub(super) methods: &'m [Ident],
    pub(super) is_async: bool,
    /// Whether the method takes `&self` or `&mut self`.
    pub(super) borrows_self: bool,
}

impl Site<'_> {
    /// Returns the error for a use of the context that can't compile.
    pub(super) fn check(&self, used: Use<'_>) -> Option<Error> {
        let (links, rest) = chain::parse(used.after);
        let [Link::Call(first), later @ ..] = &links[..] else { return None };

        match &*first.method.to_string() {
            "spawn" => self.spawn(first),
            "after" => self.after(first),
            "others" | "node_ids" if later.is_empty() => borrowed_peer(used, rest.first()?),
            _ if first.is(&CLIENTS) => {
                recipients(first, used.variable).or_else(|| self.message(later)).or_else(|| callback(later))
            }
            _ if first.is(&STORES) => self.store(later).or_else(|| callback(later)),
            _ => None,
        }
    }

    fn spawn(&self, call: &Call) -> Option<Error> {
        const FORM: &str = "`ctx.spawn(async move |node, ctx| { …; Ok(()) })`";

        let Some(parameters) = closure_parameters(&call.arguments) else {
            let message = format!(
                "a task is an `async` closure that gets the node and a context, not a block: write {FORM}"
            );
            return is_async_block(&call.arguments).then(|| Error::new_spanned(&call.arguments[0], message));
        };
        if parameters.len() != 2 {
            return Some(Error::new(
                call.method.span(),
                format!("a task takes the node and a context: write {FORM}"),
            ));
        }

        let this = Ident::new("self", call.method.span());
        let message = "a task runs after this method has returned, so it cannot use `self`: call `node.with(|node| …)` on its first \
                       parameter, or copy the value into a variable before `spawn`";
        let span = first_use(&call.brackets.clone().into(), &this, |_| self.borrows_self)?.span();
        Some(Error::new(span, message))
    }

    fn after(&self, call: &Call) -> Option<Error> {
        let comma = call.arguments.iter().position(|token| is_punct(token, ','))?;
        let (argument, events) = (&call.arguments[comma + 1..], self.events);

        let is_node = |token| is_word(token, "Self") || is_word(token, &self.model.name.to_string());
        let method = match argument {
            [ty, _, _, TokenTree::Ident(method)] if is_node(ty) && self.methods.contains(method) => {
                method.to_string()
            }
            [TokenTree::Ident(ty), _, _, TokenTree::Ident(variant), ..] if ty == events => {
                return self.missing_event(variant);
            }
            _ if closure_parameters(argument).is_some() || is_async_block(argument) => "expire".to_owned(),
            _ => return None,
        };

        let variant = names::variant(&method, call.method.span());
        let message = format!(
            "`after` takes an event, not a function: declare a method `#[event] fn {method}(&mut self)`, and pass `{events}::{variant}`"
        );
        Some(Error::new_spanned(&argument[0], message))
    }

    /// Returns the error for an event variant that is named after a method without `#[event]`.
    fn missing_event(&self, variant: &Ident) -> Option<Error> {
        let has_variant = |method: &&Ident| names::variant(&method.to_string(), method.span()) == *variant;
        let method = self.methods.iter().find(has_variant)?;

        // In a module, the variant may be one of the node's parts, which the module can't see.
        let is_taken = !self.model.is_complete_node()
            || self.model.events.iter().any(|event| event.variant == *variant)
            || self.model.parts.iter().any(|part| part.variant == *variant);
        let message = format!(
            "`{method}` is not an event, so `after` can't run it: annotate that method with `#[event]`"
        );
        (!is_taken).then(|| Error::new(variant.span(), message))
    }

    /// Checks what follows `ctx.peer(…)`.
    fn message(&self, links: &[Link]) -> Option<Error> {
        let [Link::Call(Call { method, arguments, .. }), later @ ..] = links else { return None };

        if !arguments.is_empty() && self.model.modules().any(|module| module.field == *method) {
            let message = format!(
                "`{method}` is the name of a module, which hides a handler of that name: rename the module, or call `.{method}().{method}(…)`"
            );
            return Some(Error::new(method.span(), message));
        }

        // A handler with a `cfg` may be absent, and another block may then have one of that name.
        let handler = self.model.handlers.iter().find(|handler| handler.callee.method == *method);
        let Handler { reply, is_reliable, .. } = handler.filter(|handler| handler.callee.cfg.is_none())?;

        let one_way = |suffix: &str| {
            format!(
                "`{method}` is a one-way `#[message]`, so it has no reply: to get one, declare it with `#[rpc]`. Otherwise remove `{suffix}`"
            )
        };
        match (later.first()?, reply) {
            (Link::Await(word), None) => Some(Error::new(word.span(), one_way(".await"))),
            (Link::Try(sign), None) if !is_reliable => Some(Error::new(sign.span(), one_way("?"))),
            (Link::Try(sign), Some(_)) => self.unawaited(sign),
            _ => None,
        }
    }

    /// Checks what follows `ctx.lin_kv()`.
    fn store(&self, links: &[Link]) -> Option<Error> {
        let [Link::Call(call), later @ ..] = links else { return None };

        match later {
            _ if call.is(&["cas"]) && call.split_arguments()?.len() == 4 => {
                let message = "`cas` has no flag for a missing key: to create that key, call `cas_or_create(key, from, to)`";
                Some(Error::new(call.method.span(), message))
            }
            [Link::Try(sign), ..]
                if call.is(&["read", "read_or", "write", "cas", "cas_or_create", "update"]) =>
            {
                self.unawaited(sign)
            }
            [Link::Await(_), Link::Try(_), Link::Call(next), ..]
                if call.is(&["read"]) && next.is(&["unwrap_or", "unwrap_or_default"]) =>
            {
                let message = "`read` returns no `Option`, and a missing key is the error 20: for a default, call `read_or(key, default)`";
                Some(Error::new(next.method.span(), message))
            }
            _ => None,
        }
    }

    /// Returns the error for `?` on a call. In an `async` method, rustc's own advice is right.
    fn unawaited(&self, sign: &TokenTree) -> Option<Error> {
        let message = format!(
            "a call returns a future, and only an `async` handler can wait for it with `.await?`: {TO_WAIT}"
        );
        (!self.is_async).then(|| Error::new(sign.span(), message))
    }
}

/// Wraps a statement that may drop a call in a tuple. rustc still warns about the unused call, but does not
/// suggest `let _ =`, which would send nothing.
pub(super) fn dropped_call(used: Use<'_>, model: &Model) -> Option<Replacement> {
    let (links, rest) = chain::parse(used.after);
    let [Link::Call(client), Link::Call(call), options @ ..] = &links[..] else { return None };

    let is_block = |token: &Group| token.delimiter() == Delimiter::Brace;
    let follows_statement = used
        .before
        .last()
        .is_none_or(|last| is_punct(last, ';') || matches!(last, TokenTree::Group(group) if is_block(group)));
    let is_statement =
        is_block(used.enclosing.last()?.1) && follows_statement && is_punct(rest.first()?, ';');

    let is_one_way =
        model.handlers.iter().any(|handler| handler.callee.method == call.method && handler.reply.is_none());
    let is_call = client.is(&STORES) || (client.is(&CLIENTS) && !is_one_way);
    let is_unsent =
        options.iter().all(|link| matches!(link, Link::Call(option) if !option.is(&["on_reply"])));

    let (context, chain) = (used.variable, &used.after[..used.after.len() - rest.len()]);
    (is_statement && is_call && is_unsent)
        .then(|| Replacement { expression: quote!((#context #(#chain)*,)), further_tokens: chain.len() })
}

/// Checks the argument of `ctx.peer` or `ctx.peers`.
fn recipients(call: &Call, context: &Ident) -> Option<Error> {
    let is_all_nodes = match &call.arguments[..] {
        [TokenTree::Ident(variable), after @ ..] if variable == context => {
            matches!(chain::parse(after), (links, []) if matches!(&links[..], [Link::Call(only)] if only.is(&["others", "node_ids"])))
        }
        _ => false,
    };

    let message = match (call.arguments.is_empty(), call.is(&["peer"])) {
        (true, _) => format!(
            "`{}` needs the receivers: send to all other nodes with `{context}.peers({context}.others())`, or to one with \
             `{context}.peer(id)`. `{context}.others()` alone lists them",
            call.method
        ),
        (false, true) if is_all_nodes => {
            format!("`peer` takes one node: for several, call `{context}.peers(…)`")
        }
        _ => return None,
    };
    Some(Error::new(call.method.span(), message))
}

/// Checks the closure of an `on_reply` in the chain.
fn callback(links: &[Link]) -> Option<Error> {
    let [Link::Call(_), .., Link::Call(call)] = links else { return None };
    let is_wrong = call.is(&["on_reply"]) && closure_parameters(&call.arguments)?.len() != 3;

    let message = "the callback takes the node, a context and the call's `Result`: write `on_reply(move |node, ctx, reply| …)`. \
                   `ctx.sender()` is the node that was called";
    is_wrong.then(|| Error::new(call.method.span(), message))
}

/// Checks the body of `for peer in ctx.others()`, whose variable borrows from the context. rustc's own error
/// would point at the context instead.
fn borrowed_peer(used: Use<'_>, body: &TokenTree) -> Option<Error> {
    let [.., keyword, TokenTree::Ident(peer), _] = used.before else { return None };
    if !is_word(keyword, "for")
        || !matches!(body, TokenTree::Group(block) if block.delimiter() == Delimiter::Brace)
    {
        return None;
    }

    let context = used.variable.to_string();
    let is_captured = |inner: Use<'_>| {
        inner.enclosing.iter().any(|(before, group)| {
            let statement = before.rsplit(|token| is_punct(token, ';')).next().unwrap_or_default();
            let is_deferred = match statement {
                [.., receiver, _, method] if is_word(method, "spawn") => is_word(receiver, &context),
                [receiver, .., method] => is_word(method, "on_reply") && is_word(receiver, &context),
                _ => false,
            };
            let argument: Vec<TokenTree> = group.stream().into_iter().collect();
            is_deferred && without_qualifiers(&argument).first().is_some_and(|token| is_punct(token, '|'))
        })
    };

    let message = format!(
        "`{peer}` is a reference, so a closure that runs later cannot keep it: write `let {peer} = {peer}.clone();` at the start of the loop"
    );
    Some(Error::new(first_use(body, peer, is_captured)?.span(), message))
}

/// Returns the first use of a variable that meets a condition. A field name in a struct expression does not
/// count as a use.
fn first_use(body: &TokenTree, name: &Ident, condition: impl Fn(Use<'_>) -> bool) -> Option<Ident> {
    let mut first = None;

    uses::replace(body, name, &mut |used| {
        if first.is_none() && !used.after.first().is_some_and(|next| is_punct(next, ':')) && condition(used) {
            first = Some(used.variable.clone());
        }
        None
    });
    first
}
