//! Generates the instrumentation for handler coverage, from which a search reports the handlers that never
//! ran.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;

use super::Names;
use crate::model::{Callee, Model};

/// Generates the names of the methods that handle messages, events and timers.
pub(super) fn declared(model: &Model) -> TokenStream {
    let of_messages =
        model.handlers.iter().filter(|handler| !handler.is_alias).map(|handler| &handler.callee);
    let of_events = model.events.iter().map(|handler| &handler.callee);

    let methods = of_messages.chain(of_events).chain(&model.fallback).map(|callee| {
        let (cfg, method) = (&callee.cfg, callee.method.unraw().to_string());
        quote!(#cfg #method)
    });
    quote!(::core::option::Option::Some(&[#(#methods),*]))
}

/// Generates the statement that marks a handler as covered, which precedes its call.
pub(super) fn mark(callee: &Callee, model: &Model, names: &Names) -> TokenStream {
    let (krate, ctx, method) = (&model.krate, &names.ctx, callee.method.unraw().to_string());
    quote!(#krate::__private::handler_runs(#ctx, #method);)
}
