//! Error messages for misplaced macros, such as an annotation outside a `#[maelstrom::node]` block, which
//! rustc expands as a macro of its own.

use proc_macro2::{Span, TokenStream};

/// Returns the annotated item unchanged, and the error for its misplaced annotation.
pub(crate) fn annotation(name: &str, item: TokenStream) -> (TokenStream, Vec<syn::Error>) {
    let other_block = if ["rpc", "message", "every"].contains(&name) {
        ", or give this block a module of its own and `#[maelstrom::handlers]`, and list it: \
         `#[maelstrom::node(handlers(module))]`"
    } else {
        ""
    };
    let message = format!(
        "`#[{name}]` has no effect here: write the method in the block with `#[maelstrom::node]`{other_block}"
    );

    (item, vec![syn::Error::new(Span::call_site(), message)])
}

/// Returns the error for `#[derive(Node)]`, which users try because `Node` is a trait.
pub(crate) fn derive_node() -> syn::Error {
    let message = "`Node` can't be derived: remove this, and put `#[maelstrom::node]` on the `impl` block with the handlers";
    syn::Error::new(Span::call_site(), message)
}
