//! Generates the `Node` impl, which dispatches messages and events to the handlers.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::ext::IdentExt;

use super::{
    Names, allow_lints, clone_state, coverage, declared, doc, events, hooks, located, modules::link,
    parameters, parts, payload, protocols, reply, state_ty, try_call,
};
use crate::{
    model::{Block, Callee, Cfg, EventHandler, Field, Handler, Model, Passing},
    types,
};

pub(super) fn expand(model: &Model, names: &Names) -> TokenStream {
    let Model { krate, generics, self_ty, .. } = model;
    let Names { event, client, handlers, recipients, state, ctx, message, hasher, .. } = names;
    let (state_ty, allow_lints) = (state_ty(model), allow_lints(model));
    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
    let arguments = types::parameters(generics);
    let (trait_, declaration, init) = if model.block == Block::Node {
        (quote!(Node), None, Some(hooks::init(model, names)))
    } else {
        let about = doc(&format!("Other handlers of `{}`.", model.name));
        let declaration = quote!(#about #allow_lints pub struct #handlers;);
        (quote!(__private::Handlers<#handlers>), Some(declaration), None)
    };
    let debug = (model.block == Block::Node).then(|| {
        quote! {
            fn debug(#state: &#state_ty) -> ::core::option::Option<&dyn ::core::fmt::Debug> {
                use #krate::__private::WithoutDebug as _;
                #krate::__private::DebugIfPossible::<Self>(::core::borrow::Borrow::borrow(#state)).as_debug()
            }

            fn hash_state(#state: &#state_ty, #hasher: &mut dyn ::core::hash::Hasher) -> ::core::primitive::bool {
                use #krate::__private::WithoutHash as _;
                #krate::__private::HashIfPossible::<Self>(::core::borrow::Borrow::borrow(#state)).write_to(#hasher)
            }
        }
    });
    let (accessors, check) = (parts::accessors(model, names), parts::check(model));
    let (messages, parts) = (declared::messages(model, names), parts::methods(model, names));
    let reader = parameters::reader(model, names);
    let listed = protocols::listed(model);
    let (timers, receive) = (timers(model, names), receive(model, names));
    let (event_ty, event_functions) = if model.block == Block::Handlers && model.events.is_empty() {
        (quote!(<Self as #krate::Node>::Event), None)
    } else {
        let functions = [handle_event(model, names), event_name(model, names), format_event(model, names)];
        (quote!(#event #ty_generics), Some(TokenStream::from_iter(functions)))
    };
    let shutdown = model.shutdown.as_ref().map(|callee| hooks::shutdown(callee, model, names));
    let status = model.status.as_ref().map(|status| hooks::status(status, model));
    quote! {
        #[automatically_derived]
        #allow_lints
        impl #impl_generics #krate::#trait_ for #self_ty #where_clause {
            type State = #state_ty;
            type Event = #event_ty;
            type Client<'c, #recipients: #krate::Recipients> = #client<'c, #(#arguments,)* #recipients>;

            fn receive(
                #state: &mut #state_ty,
                #ctx: &#krate::Context<Self>,
                #message: &#krate::RawMessage<'_>,
            ) -> #krate::Result<()> {
                #receive
            }

            #event_functions

            const MESSAGES: &'static #krate::__private::Messages = #messages;

            #reader
            #parts
            #init
            #debug
            #status
            #timers
            #shutdown
        }

        #declaration
        #accessors
        #check
        #listed
    }
}

fn timers(model: &Model, names: &Names) -> Option<TokenStream> {
    let (krate, event) = (&model.krate, &names.event);
    let timer = |handler: &EventHandler| {
        let every = handler.every.as_ref().filter(|_| handler.is_valid)?;
        let (cfg, variant, interval) = (&handler.callee.cfg, &handler.variant, &every.interval);
        let jitter = every.jitter.as_ref().map(|jitter| quote!(.jitter(#jitter)));
        let name = handler.callee.method.unraw().to_string();
        Some(quote!(#cfg #krate::Every::new(#name, #interval, || #event::#variant) #jitter))
    };
    let timers: Vec<TokenStream> = model.events.iter().filter_map(timer).collect();
    let (_, ty_generics, _) = model.generics.split_for_impl();
    (!timers.is_empty()).then(|| {
        quote! {
            fn timers(&self) -> ::std::vec::Vec<#krate::Every<#event #ty_generics>> {
                ::core::convert::From::from([#(#timers),*])
            }
        }
    })
}

fn receive(model: &Model, names: &Names) -> TokenStream {
    let Names { payload, incoming, message, .. } = names;
    let (_, ty_generics, _) = model.generics.split_for_impl();
    let turbofish = ty_generics.as_turbofish();
    let fallback = fallback(model, names);
    if model.handlers.is_empty() {
        return fallback;
    }
    let arms = model.handlers.iter().map(|handler| message_arm(handler, model, names));
    let never_received = payload::has_sent_variants(model).then(|| quote!(_ => {}));
    quote! {
        let ::core::option::Option::Some(#incoming) = #payload #turbofish::decode(&#message.body.payload)? else {
            #fallback
        };
        match #incoming {
            #(#arms)*
            #never_received
        }
        ::core::result::Result::Ok(())
    }
}

/// Generates the handling of messages without a handler.
fn fallback(model: &Model, names: &Names) -> TokenStream {
    let message = &names.message;
    let not_supported = quote!(return ::core::result::Result::Err(#message.body.payload.not_supported()););
    let Some(callee) = &model.fallback else { return not_supported };
    let call = try_call(callee, model, names, false, |_, span| located(message, span));
    let mark = coverage::mark(callee, model, names);
    let call = quote!(#mark #call; return ::core::result::Result::Ok(()););
    let Some(Cfg(condition)) = &callee.cfg else { return call };
    quote! {
        #[cfg(#condition)]
        { #call }
        #[cfg(not(#condition))]
        #not_supported
    }
}

fn message_arm(handler: &Handler, model: &Model, names: &Names) -> TokenStream {
    let Handler { callee, message, reply, .. } = handler;
    let call = try_call(callee, model, names, false, |index, _| {
        let Field { ident, passing, .. } = &message.fields[index];
        match passing {
            Passing::Value | Passing::CowStr => quote!(#ident),
            Passing::Str | Passing::Reference { .. } => quote!(&#ident),
            Passing::OptionalReference { .. } => quote!(#ident.as_deref()),
        }
    });

    let body = match reply {
        None => reply::omit(&call, handler, model, names),
        Some(reply) => reply::send(&call, reply, handler, model, names),
    };
    let body = run(callee, &message.wire.value(), model, names, body);

    let cfg = &callee.cfg;
    let payload = &names.payload;
    let variant = &message.variant;
    let pattern = payload::contents(message, &names.reply);
    quote! {
        #cfg
        #payload::#variant #pattern => { #body }
    }
}

/// Generates the execution of a handler's body: directly, or as a future.
pub(super) fn run(
    callee: &Callee,
    name: &str,
    model: &Model,
    names: &Names,
    body: TokenStream,
) -> TokenStream {
    let mark = coverage::mark(callee, model, names);
    let body = quote!(#mark #body);
    if !callee.is_async {
        return body;
    }
    let (krate, ctx, clone_state) = (&model.krate, &names.ctx, clone_state(callee, names));
    let body = quote! {
        async move |#ctx: &#krate::Context<Self>| {
            #body
            ::core::result::Result::Ok(())
        }
    };

    if callee.takes_handle() {
        quote!(#krate::__private::run_with_handle(#ctx, #name, #body);)
    } else {
        quote!(#clone_state #ctx.run_async(#name, #body);)
    }
}

fn handle_event(model: &Model, names: &Names) -> TokenStream {
    let krate = &model.krate;
    let Names { event, state, ctx, .. } = names;
    let (_, ty_generics, _) = model.generics.split_for_impl();
    let state_ty = state_ty(model);
    let arms = model.events.iter().map(|handler| event_arm(handler, model, names));
    let part_arms = parts::event_arms(model, names);
    let of_module = link::function("__handle", model, names);
    let last_arm = last_arm(model, names, &quote!(never), &quote!(#of_module(#state, #ctx, event)));
    quote! {
        fn event(
            #state: &mut #state_ty,
            #ctx: &#krate::Context<Self>,
            event: #event #ty_generics,
        ) -> #krate::Result<()> {
            match event {
                #(#arms)*
                #(#part_arms)*
                #last_arm
            }
        }
    }
}

fn event_arm(handler: &EventHandler, model: &Model, names: &Names) -> TokenStream {
    let event = &names.event;
    let (cfg, variant) = (&handler.callee.cfg, &handler.variant);
    if !handler.is_valid {
        return quote!(#cfg #event::#variant { .. } => ::core::result::Result::Ok(()),);
    }
    let idents: Vec<_> = handler.fields.iter().map(|field| &field.ident).collect();
    let pattern = (!idents.is_empty()).then(|| quote!({ #(#idents),* }));
    let call = try_call(&handler.callee, model, names, false, |index, _| idents[index].to_token_stream());
    let name = handler.callee.method.unraw().to_string();
    let body = run(&handler.callee, &name, model, names, quote!(#call;));
    quote! {
        #cfg
        #event::#variant #pattern => {
            #body
            ::core::result::Result::Ok(())
        }
    }
}

/// Generates the method that returns the name of an event's handler, since the runtime can't derive a
/// method's name from its variant.
fn event_name(model: &Model, names: &Names) -> TokenStream {
    let (krate, event) = (&model.krate, &names.event);
    let (_, ty_generics, _) = model.generics.split_for_impl();

    let arms = model.events.iter().map(|EventHandler { callee, variant, every, .. }| {
        let (cfg, spelling, method) = (&callee.cfg, variant.to_string(), callee.method.unraw().to_string());
        let name = if every.is_some() { quote!(of_timer) } else { quote!(of_method) };

        quote!(#cfg #event::#variant { .. } => #krate::__private::EventName::#name(#spelling, #method),)
    });
    let part_arms = parts::name_arms(model, names);
    let of_module = link::function("__name", model, names);
    let last_arm = last_arm(model, names, &quote!(*never), &quote!(#of_module(event)));

    quote! {
        fn __event_name(event: &#event #ty_generics) -> #krate::__private::EventName {
            match event {
                #(#arms)*
                #(#part_arms)*
                #last_arm
            }
        }
    }
}

/// Generates the function with which the `Debug` of the node's enum formats an event of a module.
fn format_event(model: &Model, names: &Names) -> TokenStream {
    if model.block != Block::Handlers {
        return TokenStream::new();
    }
    let (event, (_, ty_generics, _)) = (&names.event, model.generics.split_for_impl());
    let arms = events::debug_arms(model, names);

    quote! {
        fn fmt_event(event: &#event #ty_generics, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
            match event {
                #arms
                _ => ::core::unreachable!(),
            }
        }
    }
}

/// Generates the arm for the variants that are not events of this block or of its parts. `never` is the value
/// in the marker variant.
fn last_arm(
    model: &Model,
    names: &Names,
    never: &TokenStream,
    of_modules: &TokenStream,
) -> Option<TokenStream> {
    let event = &names.event;

    if model.block == Block::Handlers {
        Some(quote!(_ => ::core::unreachable!(),))
    } else if model.has_modules() {
        Some(quote!(event => #of_modules,))
    } else {
        events::needs_marker(model, false).then(|| quote!(#event::__Parameters(never, _) => match #never {},))
    }
}
