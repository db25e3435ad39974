//! The smallest macros that show what rust-analyzer can't do for any macro.

use proc_macro::{Ident, TokenStream, TokenTree};

#[proc_macro_attribute]
pub fn unchanged(_: TokenStream, item: TokenStream) -> TokenStream {
    item
}

/// For `fn ring() {}`, adds `const RING: () = ();`, whose name has the position of the function's name.
#[proc_macro_attribute]
pub fn with_constant(_: TokenStream, mut item: TokenStream) -> TokenStream {
    let function = item.clone().into_iter().nth(1).expect("a name follows `fn`");
    let constant = Ident::new(&function.to_string().to_uppercase(), function.span());

    item.extend("const".parse::<TokenStream>());
    item.extend([TokenTree::Ident(constant)]);
    item.extend(": () = ();".parse::<TokenStream>());
    item
}
