//! Generates compile-time checks: code without run-time effect, which makes rustc report mistakes that the
//! macro cannot see.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::{Generics, Path, parse_quote, spanned::Spanned};

use super::{Names, allow_lints, parts, relocated};
use crate::{
    model::{Block, Handler, Model},
    syntax::Impl,
};

pub(super) fn expand(model: &Model, names: &Names) -> TokenStream {
    let krate = &model.krate;
    let of_block = match model.block {
        Block::Node => {
            [only_block(model), unshared_modules(model, names), atomic(model)].into_iter().collect()
        }
        Block::Handlers => unless_shared(model, names),
        Block::Protocol => TokenStream::new(),
    };

    let handlers_of_replies = model.handlers.iter().filter_map(|handler| handler_of_reply(handler, model));

    quote! {
        #[allow(unused_imports, clippy::wildcard_imports)]
        use #krate::__private::stray_annotations::*;

        #of_block
        #(#handlers_of_replies)*
    }
}

/// Generates a constant that conflicts with that of a second block in the same module. It precedes the generated types, which conflict too,
/// so rustc shows this name first.
pub(super) fn only_block_of_module(names: &Names) -> TokenStream {
    let name = format_ident!(
        "_two_blocks_generate_{}__merge_them_or_move_one_into_a_module_of_its_own",
        names.payload,
        span = Span::call_site()
    );
    quote!(#[allow(non_upper_case_globals)] const #name: () = ();)
}

/// Generates a warning for a handler whose message is the reply of another handler. It is only a warning, since a peer can also send that
/// type without `in_reply_to`.
fn handler_of_reply(handler: &Handler, model: &Model) -> Option<TokenStream> {
    let kind = handler.message.wire.value();
    let has_it_as_reply = |other: &&Handler| {
        other.callee.method != handler.callee.method
            && !other.callee.excludes(&handler.callee)
            && other.reply.as_ref().is_some_and(|reply| reply.wire.value() == kind)
    };
    let request = &model.handlers.iter().find(has_it_as_reply)?.callee.method;

    let mut relaxed = model.relaxed_lints.of_block.iter().chain(&handler.callee.relaxed_lints);
    if relaxed.any(|lint| lint.is_ident("dead_code") || lint.is_ident("unused")) {
        return None;
    }

    let reason = format!(
        "`{kind}` is the reply to `{request}`, and a reply goes to its call, never to a handler: remove this handler, and \
         write `ctx.peer(…).{request}(…).on_reply(move |node, ctx, reply| …)`. If peers send `{kind}` as a message of its own, add `#[allow(dead_code)]` to the handler"
    );

    // rustc reports no lints on macro-generated tokens, so use the span of the user's method.
    let span = handler.callee.method.span();
    let name = Ident::new("REPLIES_NEVER_REACH_THIS_HANDLER", span);
    let constant = quote_spanned!(span=> const #name: () = (););
    let cfg = &handler.callee.cfg;

    // With the first attribute, a crate that denies warnings still compiles.
    Some(quote! {
        #cfg
        #[warn(warnings)]
        #[warn(dead_code, reason = #reason)]
        const _: () = { #constant };
    })
}

/// Generates an error for a syntax error that only the macro has found, as in a syntax that is newer than its
/// parser. Otherwise the method would be silently omitted. The constant is in a generic function, which rustc
/// evaluates only if it has found no error itself.
pub(super) fn unfinished(block: &Impl) -> Option<TokenStream> {
    let first = block.first_unfinished()?.clone().into_iter().next();
    let span = first.map_or(block.start, |first| first.span());

    let message = "the macro can't read this signature: write it in another way, or move the method to a block without the macro";
    let failure = quote_spanned!(span=> const { ::core::panic!(#message) });

    Some(quote! {
        const _: () = {
            fn unreadable<T>() { #failure }

            #[used]
            static UNREADABLE: fn() = unreadable::<()>;
        };
    })
}

/// Generates the argument for a `&Context` parameter, with a compile-time check that `path` names this library's `Context`.
pub(super) fn checked_context(ctx: &TokenStream, path: &Path, model: &Model) -> TokenStream {
    let krate = &model.krate;
    let ty = quote_spanned!(path.span()=> _);

    quote!({
        use #krate::__private::Inferred as _;
        #krate::__private::context_as::<Self, #ty>(#ctx, #path::TYPE)
    })
}

/// Generates a `clone` method on the payload enum whose bound is never met. If the enum has no real `clone`,
/// rustc shows the advice attached to that bound, instead of only saying that the method does not exist.
pub(super) fn clone_advice(model: &Model, names: &Names, generics: &Generics) -> TokenStream {
    let (krate, payload, allow_lints) = (&model.krate, &names.payload, allow_lints(model));

    // Without the lifetime, a false bound would be an error in itself.
    let mut generics = generics.clone();
    generics
        .make_where_clause()
        .predicates
        .push(parse_quote!(for<'never> Self: #krate::__private::DerivesClone<'never>));
    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();

    quote! {
        #[automatically_derived]
        #allow_lints
        impl #impl_generics #payload #ty_generics #where_clause {
            #[doc(hidden)]
            pub(crate) fn clone(&self) {}
        }
    }
}

/// Generates an impl that conflicts with that of a second `#[maelstrom::node]`.
fn only_block(model: &Model) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let allow_lints = allow_lints(model);

    quote! {
        #allow_lints
        impl #impl_generics #krate::__private::only_one_block_is_the_node__mark_the_others_with_maelstrom_handlers
            for #self_ty #where_clause {}
    }
}

/// Generates the marker of an atomic node, and the check that the node lists all its fields.
fn atomic(model: &Model) -> TokenStream {
    let Model { krate, self_ty, atomic: Some(word), .. } = model else { return TokenStream::new() };
    let (impl_generics, _, where_clause) = model.generics.split_for_impl();
    let allow_lints = allow_lints(model);

    let check = (model.volatile.is_none() && !model.has_errors).then(|| {
        let span = model.reader.error_span(word.span());
        let node = relocated(quote!(<#self_ty as #krate::Node>), span);
        quote_spanned!(span=> const _: () = #node::MESSAGES.check_atomic_fields();)
    });

    quote! {
        #allow_lints
        impl #impl_generics #krate::__private::Atomic for #self_ty #where_clause {}

        #check
    }
}

/// Generates a constant that the node's main block evaluates if it does not share the node. If this block
/// does share the node, evaluation fails with an error at the handler that causes the sharing.
fn unless_shared(model: &Model, names: &Names) -> TokenStream {
    let (handlers, allow_lints) = (&names.handlers, allow_lints(model));
    let message = "the node's own block does not share the node, so `async` handlers can't keep `&self` while they wait: take \
                   `node: &Handle<Self>` in its place, and call `node.with(|node| …)`. Or add `async` to `#[maelstrom::node(…)]`, whose \
                   handlers then all take `&self`";

    let failure =
        |first: &Ident| quote_spanned!(model.reader.error_span(first.span())=> ::core::panic!(#message));
    let value = model.first_sharing.as_ref().map_or_else(|| quote!(()), failure);

    quote! {
        #allow_lints
        impl #handlers {
            pub(crate) const DOES_NOT_SHARE_THE_NODE: () = #value;
        }
    }
}

/// Generates a use of each module's `unless_shared` constant, unless the node is shared.
fn unshared_modules(model: &Model, names: &Names) -> TokenStream {
    let blocks =
        model.modules().filter(|_| !model.is_shared()).map(|part| parts::block_ty(part, model, names));
    quote!(#(const _: () = <#blocks>::DOES_NOT_SHARE_THE_NODE;)*)
}
