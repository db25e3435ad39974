//! The `#[maelstrom::node]` macro. See the documentation of [`node`] for its use.
//!
//! Each phase is a module: `syntax` splits the impl block into methods without parsing their bodies, `parse` reads the
//! annotations and builds the `model`, `check` finds conflicts between handlers, and `expand` generates the code. All
//! errors are collected and reported together.

mod annotation;
mod check;
mod errors;
mod expand;
mod field_options;
mod model;
mod names;
mod owned_type;
mod parse;
mod syntax;
mod types;

#[cfg(test)]
mod tests;

use proc_macro::TokenStream;

use self::model::Block;

#[doc = include_str!("../docs/node.md")]
#[proc_macro_attribute]
pub fn node(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Block::Node, arguments, item)
}

#[doc = include_str!("../docs/handlers.md")]
#[proc_macro_attribute]
pub fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Block::Handlers, arguments, item)
}

fn expand(block: Block, arguments: TokenStream, item: TokenStream) -> TokenStream {
    let (mut tokens, errors) = expand::block(block, arguments.into(), item.into());
    tokens.extend(errors.iter().map(syn::Error::to_compile_error));
    tokens.into()
}
