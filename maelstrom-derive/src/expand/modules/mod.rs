//! Joins a node with its modules of handlers, so that callers need not know which file a handler is in.
//!
//! **Messages.** The node's client wraps the client of its first module, which wraps that of the next, and each dereferences to the one
//! that it wraps. So method calls find a module's handlers without an import. See `client`.
//!
//! **Events.** The node has one enum with the events of all its blocks, but an attribute macro sees only its own block. So each module
//! defines a callback macro, which appends a [`Summary`](summary::Summary) of the module to its input and invokes the next macro. The node
//! invokes that chain, whose last macro is `link_modules`. That macro generates the enum, and checks what spans several blocks.
//!
//! `block` generates a module's side, and `link` the node's side.

pub(super) mod block;
pub(super) mod link;
mod summary;

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};
use syn::{Generics, parse_quote};

use super::Names;
use crate::model::Model;

/// Adds a type parameter that is bound to `ty`, and returns the new generics with that parameter. rustc refuses a private type as the value
/// of an associated type, but accepts such a parameter there.
pub(super) fn with_name_for(
    ty: &TokenStream,
    generics: &Generics,
    model: &Model,
    names: &Names,
) -> (Generics, TokenStream) {
    let (krate, name) = (&model.krate, &names.format);
    let mut generics = generics.clone();

    generics.params.push(parse_quote!(#name));
    generics
        .make_where_clause()
        .predicates
        .push(parse_quote!(#ty: #krate::__private::modules::Itself<Type = #name>));
    (generics, quote!(#name))
}

/// Returns the name of a module's callback macro. rustc shows it if a listed module has no block of handlers.
fn callback_name(names: &Names) -> Ident {
    format_ident!("{}__put_maelstrom_handlers_above_the_impl_in_this_module", names.handlers)
}

/// Returns the name of the hidden module through which a child module imports the node's event enum.
fn import_module(names: &Names) -> Ident {
    format_ident!("__{}", names.public_event, span = Span::call_site())
}
