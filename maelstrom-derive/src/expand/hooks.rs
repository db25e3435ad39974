//! Generates `Config`, `init`, `shutdown` and `status_text` of the `Node` impl.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::{Names, call, clone_state, gossip, state_ty, try_call};
use crate::model::{Callee, Cfg, Init, Model, Status};

/// Generates `Config` and `init`. If the handler has a `cfg`, generates default ones for the opposite condition.
pub(super) fn init(model: &Model, names: &Names) -> TokenStream {
    let Some(init) = &model.init else { return default_init(model, names, None) };
    let Init { callee, is_valid, config } = init;
    let (krate, ctx) = (&model.krate, &names.ctx);
    let config = config.clone().unwrap_or_else(|| quote!(()));
    // With this span, rustc reports a private configuration type at the user's parameter.
    let declaration = quote_spanned!(config.span()=> type Config = #config;);
    let cfg = &callee.cfg;
    let body = if *is_valid { init_body(callee, model, names) } else { quote!(::core::unimplemented!()) };
    let default =
        cfg.as_ref().map(|Cfg(condition)| default_init(model, names, Some(&Cfg(quote!(not(#condition))))));
    let state_ty = state_ty(model);
    quote! {
        #cfg
        #declaration

        #cfg
        fn init(#ctx: &#krate::Context<Self>, config: #config) -> #krate::MaybeFuture<#state_ty> {
            #body
        }

        #default
    }
}

fn init_body(callee: &Callee, model: &Model, names: &Names) -> TokenStream {
    let krate = &model.krate;
    let config = |_, _| quote!(config);
    if callee.is_async {
        let node = gossip::prepared(try_call(callee, model, names, true, config), model, names);
        let state = if model.is_shared() { quote!(::std::rc::Rc::new(#node)) } else { node };
        return future(model, names, &quote!(::core::result::Result::Ok(#state)));
    }
    let mut result = call(callee, model, names, false, config);
    if callee.error.is_none() {
        result = quote!(::core::result::Result::Ok(#result));
    }
    if gossip::has_fields(model) {
        let node = &names.node;
        let prepared = gossip::prepared(quote!(#node), model, names);
        result = quote!(#result.map(|#node| #prepared));
    }
    let share = model.is_shared().then(|| quote!(.map(::std::rc::Rc::new)));
    quote!(#krate::MaybeFuture::Ready(#result #share))
}

/// Generates a future that owns the context.
fn future(model: &Model, names: &Names, body: &TokenStream) -> TokenStream {
    let (krate, ctx) = (&model.krate, &names.ctx);
    quote! {
        let #ctx = #ctx.detached();
        #krate::MaybeFuture::Future(::std::boxed::Box::pin(async move { #body }))
    }
}

fn default_init(model: &Model, names: &Names, cfg: Option<&Cfg>) -> TokenStream {
    let Model { krate, self_ty, .. } = model;
    let this = quote_spanned!(self_ty.span()=> Self);
    let ctx = &names.ctx;
    let ctx = if gossip::has_fields(model) { quote!(#ctx) } else { quote!(_) };
    let node = gossip::prepared(quote!(<#this as #krate::__private::Init>::init()), model, names);
    let node = if model.is_shared() { quote!(::std::rc::Rc::new(#node)) } else { node };
    let state_ty = state_ty(model);
    quote! {
        #cfg
        type Config = ();

        #cfg
        fn init(#ctx: &#krate::Context<Self>, (): ()) -> #krate::MaybeFuture<#state_ty> {
            #krate::MaybeFuture::Ready(::core::result::Result::Ok(#node))
        }
    }
}

pub(super) fn shutdown(callee: &Callee, model: &Model, names: &Names) -> TokenStream {
    let (krate, Names { state, ctx, .. }, cfg) = (&model.krate, names, &callee.cfg);
    let (state_ty, done) = (state_ty(model), quote!(::core::result::Result::Ok(())));
    let no_input = |_, _| TokenStream::new();
    let body = if callee.is_async {
        let (clone_state, call) =
            (clone_state(callee, names), try_call(callee, model, names, true, no_input));
        let future = future(model, names, &quote!(#call; #done));
        quote!(#clone_state #future)
    } else {
        let call = call(callee, model, names, false, no_input);
        if callee.error.is_none() {
            quote!(#call; #krate::MaybeFuture::Ready(#done))
        } else {
            quote!(#krate::MaybeFuture::Ready(#call))
        }
    };
    quote! {
        #cfg
        fn shutdown(#state: &mut #state_ty, #ctx: &#krate::Context<Self>) -> #krate::MaybeFuture<()> {
            #body
        }
    }
}

pub(super) fn status(Status { callee, returned }: &Status, model: &Model) -> TokenStream {
    let (krate, Callee { cfg, method, .. }) = (&model.krate, callee);
    let node = quote!(__node);
    let status = quote_spanned!(*returned=> &Self::#method(#node));

    quote! {
        #cfg
        fn status_text(#node: &Self) -> ::core::option::Option<::std::string::String> {
            ::core::option::Option::Some(#krate::__private::status_text(#status))
        }
    }
}
