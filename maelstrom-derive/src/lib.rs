//! The `#[maelstrom::node]` macro. See the documentation of [`node`] for its use.
//!
//! Each phase is a module: `syntax` splits the impl block into methods without parsing their bodies, `parse` reads the
//! annotations and builds the `model`, `check` finds conflicts between handlers, and `expand` generates the code. All
//! errors are collected and reported together. `merge` is all of `#[derive(Merge)]`. Before `parse`, `conditions` resolves
//! `cfg_attr`. `stray` reports annotations outside of a block. `#[maelstrom::protocol]` takes the same way as a block.

// The macro is a pure function from tokens to tokens and errors: it keeps no state between expansions, and reads no file. So it
// can't see a node's parts. If two parts handle the same message, rustc finds the conflict while it evaluates a generated
// constant.
//
// Each mistake that a user can make has a test in `maelstrom-node/tests/ui`, with the compiler's output. Expansions that people
// should be able to read are in `tests/snapshots`.

mod annotation;
mod case;
mod check;
mod conditions;
mod errors;
mod expand;
mod field_options;
mod merge;
mod model;
mod names;
mod owned_type;
mod parse;
mod stray;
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

#[doc = include_str!("../docs/protocol.md")]
#[proc_macro_attribute]
pub fn protocol(arguments: TokenStream, item: TokenStream) -> TokenStream {
    with_errors(expand::protocol(arguments.into(), item.into()))
}

/// Use it as `maelstrom::gossip::Merge`.
#[proc_macro_derive(Merge, attributes(merge))]
pub fn merge(item: TokenStream) -> TokenStream {
    with_errors(merge::derive(item.into()))
}

/// Always an error, which names the attribute [`node`](macro@node).
#[proc_macro_derive(Node)]
pub fn derive_node(_: TokenStream) -> TokenStream {
    stray::derive_node().to_compile_error().into()
}

/// Defines each annotation as a macro, which rustc expands only if no block has removed it.
macro_rules! stray_annotations {
    ($($name:ident),+) => {$(
        /// Only for generated code: reports an annotation outside a block with `#[maelstrom::node]`.
        #[proc_macro_attribute]
        pub fn $name(_: TokenStream, item: TokenStream) -> TokenStream {
            with_errors(stray::annotation(stringify!($name), item.into()))
        }
    )+};
}

stray_annotations!(rpc, message, every, init, shutdown, fallback);

fn expand(block: Block, arguments: TokenStream, item: TokenStream) -> TokenStream {
    with_errors(expand::block(block, arguments.into(), item.into()))
}

fn with_errors((mut tokens, errors): (proc_macro2::TokenStream, Vec<syn::Error>)) -> TokenStream {
    tokens.extend(errors.iter().map(syn::Error::to_compile_error));
    tokens.into()
}
