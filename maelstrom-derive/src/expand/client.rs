//! Generates the typed client, which has a method for each message handler. The method of an `#[rpc]` returns
//! a `Call` or `Calls`.
//!
//! A parameter of type `&T` is borrowed when it is sent and owned when it is received, so the client clones nothing.
//!
//! The client of a node with modules wraps the client of each module in turn, and dereferences to them. So a call finds a module's handler
//! as it finds any other, without an import.

use proc_macro2::{Literal, TokenStream};
use quote::{format_ident, quote};
use syn::{Generics, parse_quote};

use super::{Names, allow_lints, doc, docs_or, modules, parts, payload, protocols, type_docs, unlinted};
use crate::{
    model::{Block, Callee, Field, Handler, Message, Model, Passing, Stub},
    types,
};

struct Method {
    attrs: TokenStream,
    signature: TokenStream,
    body: TokenStream,
}

pub(super) fn expand(model: &Model, names: &Names) -> TokenStream {
    if model.block == Block::Handlers {
        return of_module(model, names);
    }

    let Model { krate, name, self_ty, .. } = model;
    let Names { client, recipients, .. } = names;
    let allow_lints = allow_lints(model);
    let generics = with_recipients(model, names);
    let (impl_generics, ty_generics, where_clause) = generics.split_for_impl();
    let about = type_docs(
        &format!("Sends messages and requests to other `{name}` nodes. Made by `ctx.peers` and `ctx.peer`."),
        model,
    );
    let (messages, requests) = (methods(model, names, false), methods(model, names, true));
    let parts = parts::clients(model, names).chain(protocols::clients(model, names));
    let of_protocols = match model.block {
        Block::Protocol => methods_trait(model, names, &generics),
        Block::Node | Block::Handlers => protocols::client_impls(model, names, &generics),
    };
    let requests = (!requests.is_empty()).then(|| {
        let mut generics = model.generics.clone();
        generics.params.push(parse_quote!(#recipients: #krate::CallTarget));
        let (impl_generics, _, _) = generics.split_for_impl();
        let arguments = types::parameters(&model.generics);
        quote! {
            #[automatically_derived]
            #allow_lints
            impl #impl_generics #client<'_, #(#arguments,)* #recipients> #where_clause {
                #(#requests)*
            }
        }
    });

    let (handle, handle_ty) = (handle(model), quote!(#krate::PeerHandle<'c, #self_ty, #recipients>));
    let (wrapped, wrap, dereference) = if model.has_modules() {
        let wrapped = module_clients(model, names);
        let (with_target, target) = modules::with_name_for(&wrapped, &generics, model, names);
        let dereference = dereference(&with_target, &quote!(#client #ty_generics), &target, model);
        (wrapped, quote!(::core::convert::From::from(handle)), Some(dereference))
    } else {
        (handle_ty.clone(), quote!(handle), None)
    };

    quote! {
        #about
        #allow_lints
        pub struct #client #impl_generics (#wrapped) #where_clause;

        #[automatically_derived]
        #allow_lints
        impl #impl_generics #client #ty_generics #where_clause {
            #(#messages)*
            #(#parts)*
        }

        #[automatically_derived]
        impl #impl_generics ::core::convert::From<#handle_ty> for #client #ty_generics #where_clause {
            fn from(handle: #handle_ty) -> Self {
                Self(#wrap)
            }
        }

        #[automatically_derived]
        impl #impl_generics ::core::fmt::Debug for #client #ty_generics #where_clause {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                ::core::fmt::Debug::fmt(&#handle, f)
            }
        }

        #requests
        #dereference
        #of_protocols
    }
}

/// Generates the expression by which a method of the client accesses its `PeerHandle`.
pub(super) fn handle(model: &Model) -> TokenStream {
    let krate = &model.krate;
    if model.block == Block::Handlers || model.has_modules() {
        quote!((*#krate::__private::modules::HasHandle::handle(&self.0)))
    } else {
        quote!(self.0)
    }
}

/// Generates the client of a module, which wraps the clients of the node's later modules.
fn of_module(model: &Model, names: &Names) -> TokenStream {
    let Model { krate, name, self_ty, .. } = model;
    let Names { client, recipients, format: inner, .. } = names;
    let (wrapper, module, allow_lints) =
        (names.module_client(), quote!(#krate::__private::modules), allow_lints(model));

    let implementation = |recipients_bound: TokenStream, methods: Vec<TokenStream>| {
        let mut generics = model.generics.clone();
        generics.params.insert(0, parse_quote!('c));
        generics.params.push(parse_quote!(#recipients: #krate::#recipients_bound));
        generics.params.push(
            parse_quote!(#inner: #module::HasHandle<Handle = #krate::PeerHandle<'c, #self_ty, #recipients>>),
        );
        let (impl_generics, _, where_clause) = generics.split_for_impl();

        quote!(#[automatically_derived] #allow_lints impl #impl_generics #wrapper<#inner> #where_clause { #(#methods)* })
    };
    let messages = implementation(quote!(Recipients), methods(model, names, false));
    let requests = implementation(quote!(CallTarget), methods(model, names, true));

    let parameters = types::without_bounds(&with_recipients(model, names));
    let dereference = dereference(&parse_quote!(<#inner>), &quote!(#wrapper<#inner>), &quote!(#inner), model);
    let about = type_docs(&format!("Sends the messages of this module to other `{name}` nodes."), model);

    quote! {
        #about
        #allow_lints
        pub struct #wrapper<#inner>(#inner);

        #about
        #allow_lints
        pub type #client #parameters = #wrapper<#module::Innermost<'c, #self_ty, #recipients>>;

        #messages
        #requests
        #dereference

        #[automatically_derived]
        impl<#inner: #module::HasHandle> #module::HasHandle for #wrapper<#inner> {
            type Handle = #inner::Handle;

            fn handle(&self) -> &Self::Handle {
                #inner::handle(&self.0)
            }
        }

        #[automatically_derived]
        impl<'c, N, #recipients, #inner> ::core::convert::From<#krate::PeerHandle<'c, N, #recipients>> for #wrapper<#inner>
        where
            #inner: ::core::convert::From<#krate::PeerHandle<'c, N, #recipients>>,
        {
            fn from(handle: #krate::PeerHandle<'c, N, #recipients>) -> Self {
                Self(::core::convert::From::from(handle))
            }
        }

        #[automatically_derived]
        impl<#inner: #module::HasHandle> ::core::fmt::Debug for #wrapper<#inner> {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                ::core::fmt::Debug::fmt(#inner::handle(&self.0), f)
            }
        }
    }
}

/// Generates the type that the client of a node with modules wraps.
fn module_clients(model: &Model, names: &Names) -> TokenStream {
    let (Model { krate, self_ty, .. }, recipients) = (model, &names.recipients);
    let innermost = quote!(#krate::__private::modules::Innermost<'c, #self_ty, #recipients>);

    let modules: Vec<_> = model.modules().collect();
    modules.into_iter().rfold(innermost, |inner, part| {
        let (module, wrapper) = (&part.ty, parts::at_type(part, model, names.module_client()));
        quote!(#module::#wrapper<#inner>)
    })
}

/// Generates the `Deref` from a client to the one that it wraps.
fn dereference(
    generics: &Generics,
    client: &TokenStream,
    wrapped: &TokenStream,
    model: &Model,
) -> TokenStream {
    let ((impl_generics, _, where_clause), allow_lints) = (generics.split_for_impl(), allow_lints(model));
    let krate = &model.krate;

    quote! {
        #[automatically_derived]
        #allow_lints
        impl #impl_generics ::core::ops::Deref for #client #where_clause {
            type Target = #wrapped;

            fn deref(&self) -> &Self::Target {
                #krate::__private::modules::Itself::itself(&self.0)
            }
        }
    }
}

/// Returns the parameters of a client: a lifetime, those of the node, and the recipients.
pub(super) fn with_recipients(model: &Model, names: &Names) -> Generics {
    let (krate, recipients) = (&model.krate, &names.recipients);
    let mut generics = model.generics.clone();

    generics.params.insert(0, parse_quote!('c));
    generics.params.push(parse_quote!(#recipients: #krate::Recipients));
    generics
}

/// Generates the extension trait that gives a node's client the methods of a protocol's client. `generics`
/// are the client's generics.
fn methods_trait(model: &Model, names: &Names, generics: &Generics) -> TokenStream {
    let Model { krate, name, .. } = model;
    let Names { client, recipients, format: any, .. } = names;
    let (trait_, allow_lints) = (format_ident!("{client}Methods"), allow_lints(model));
    let about = doc(&format!("The methods of `{client}`, for the client of a node that lists the protocol."));

    let (_, of_protocol, _) = model.generics.split_for_impl();
    let client_of = super::protocols::client_of(model);
    let bound = quote!(#client_of<'c, dyn #name #of_protocol, #recipients>);
    let (declared, ty_generics, where_clause) = generics.split_for_impl();
    let mut with_client = generics.clone();
    with_client.params.push(parse_quote!(#any: #bound + ?::core::marker::Sized));
    let (impl_generics, ..) = with_client.split_for_impl();

    let methods = model.handlers.iter().filter(|handler| !handler.is_alias).map(|handler| {
        let Method { attrs, signature, .. } = method(handler, model, names);
        let can_call = handler.reply.as_ref().map(|_| quote!(where #recipients: #krate::CallTarget));
        let method = &handler.callee.method;
        let fields = handler.message.fields.iter().map(|field| &field.ident);

        quote!(#attrs #signature #can_call { #client::#method(&<Self as #bound>::client(self), #(#fields),*) })
    });

    quote! {
        #about
        #allow_lints
        pub trait #trait_ #declared: #bound #where_clause {
            #(#methods)*
        }

        #allow_lints
        impl #impl_generics #trait_ #ty_generics for #any #where_clause {}
    }
}

/// Generates the methods for messages that have a reply, or for those that have none.
fn methods(model: &Model, names: &Names, have_reply: bool) -> Vec<TokenStream> {
    let handlers = model.handlers.iter().filter(|handler| !handler.is_alias);
    let handlers = handlers.filter(|handler| handler.reply.is_some() == have_reply);
    let stubs = model.stubs.iter().filter(|stub| stub.reply.is_some() == have_reply);
    let methods = handlers.map(|handler| {
        let Method { attrs, signature, body } = method(handler, model, names);
        quote!(#attrs pub #signature { #body })
    });
    methods.chain(stubs.map(|stub| stub_method(stub, model, names))).collect()
}

fn method(handler: &Handler, model: &Model, names: &Names) -> Method {
    let (krate, Handler { callee: Callee { method, cfg, deprecation, .. }, message, reply, .. }) =
        (&model.krate, handler);
    let verb = if reply.is_some() { "Requests" } else { "Sends" };
    let docs = docs_or(&handler.callee.docs, &format!("{verb} `{}`.", message.wire.value()));
    let params = message.fields.iter().map(|Field { ident, ty, .. }| {
        let ty = &ty.client_ty;
        quote!(#ident: #ty)
    });
    let deprecation = unlinted(quote!(#deprecation));
    let attrs = quote!(#docs #cfg #deprecation);
    let signature = quote!(fn #method(&self, #(#params),*));
    let (message, ty) = (payload_of(message, model, names), payload::type_argument(model, names));
    let handle = handle(model);
    let Some(reply) = reply else {
        let argument = ty.map(|ty| quote!(::<#ty>));
        if handler.is_reliable {
            let body = quote!(#handle.send_reliably #argument (&#message));
            return Method { attrs, signature: quote!(#signature -> #krate::Result<()>), body };
        }
        return Method { attrs, signature, body: quote!(#handle.send #argument (&#message);) };
    };
    let argument = ty.map(|ty| quote!(::<#ty, _, _, _>));
    let reply_wire = reply.wire.value();
    let types = reply.fields.iter().map(|field| &field.ty.client_ty);
    let wires = reply.fields.iter().map(|field| field.wire.value());
    let (result, shape_ty, shape) = match (&reply.flat, reply.fields.len()) {
        (Some(ty), _) => (ty.client_ty.clone(), quote!(Flat), quote!(Flat)),
        (None, 0) => (quote!(()), quote!(Empty), quote!(Empty)),
        (None, 1) => (quote!(#(#types)*), quote!(Field), quote!(Field(#(#wires)*))),
        (None, count) => {
            let count = Literal::usize_unsuffixed(count);
            (quote!((#(#types),*)), quote!(Fields<#count>), quote!(Fields([#(#wires),*])))
        }
    };

    let recipients = &names.recipients;
    let error =
        handler.callee.typed_error.as_ref().map_or_else(|| quote!(Error), |own| quote!(CallError<#own>));
    let returned = quote!(#result, #krate::reply::#shape_ty, #krate::#error);
    let signature = quote!(#signature -> #recipients::Call<#returned>);
    let body = quote!(#recipients::call #argument (&#handle, &#message, #reply_wire, #krate::reply::#shape));
    Method { attrs, signature, body }
}

/// Generates the payload from the parameters of a method.
fn payload_of(message: &Message, model: &Model, names: &Names) -> TokenStream {
    let (payload, krate, Message { variant, fields, .. }) = (&names.payload, &model.krate, message);
    let values = fields.iter().map(|field| {
        let ident = &field.ident;
        match field.passing {
            Passing::Value | Passing::CowStr => quote!(#ident),
            Passing::Str => quote!(#ident: ::std::borrow::Cow::Borrowed(#ident)),
            Passing::Reference { .. } => quote!(#ident: #krate::MaybeBorrowed::Borrowed(#ident)),
            Passing::OptionalReference { .. } => quote!(#ident: #ident.map(#krate::MaybeBorrowed::Borrowed)),
        }
    });
    let fields = (!fields.is_empty()).then(|| quote!({ #(#values),* }));
    quote!(#payload::#variant #fields)
}

fn stub_method(stub: &Stub, model: &Model, names: &Names) -> TokenStream {
    let recipients = &names.recipients;
    let krate = &model.krate;
    let Stub { method, cfg, params, reply, is_reliable } = stub;
    let params = params.iter().map(|ty| {
        let ty = ty.clone().unwrap_or_else(|| quote!(impl ::core::marker::Sized));
        quote!(_: #ty)
    });
    let result =
        reply.as_ref().map(|ty| quote!(-> #recipients::Call<#ty, #krate::reply::Flat, #krate::Error>));
    let result = result.or_else(|| is_reliable.then(|| quote!(-> #krate::Result<()>)));
    quote!(#cfg pub fn #method(&self, #(#params),*) #result { ::core::unimplemented!() })
}
