//! An annotation that no block has removed, so that rustc expands it as a macro.

use proc_macro2::{Span, TokenStream};

/// Returns the item as it is, and the error.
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
