//! Reference for the annotations and options of [`#[maelstrom::node]`](macro@crate::node).
//!
//! These modules have no code, and there is nothing to import. Your editor shows their documentation when you
//! hover over an annotation or an option.
//!
//! | Annotation | The method |
//! | --- | --- |
//! | [`#[rpc]`](method::rpc) | handles a request, which gets a reply |
//! | [`#[message]`](method::message) | handles a one-way message |
//! | [`#[every(300ms)]`](method::every) | runs at a fixed interval |
//! | [`#[event]`](method::event) | handles an event that the node has scheduled |
//! | [`#[init]`](method::init) | creates the node |
//! | [`#[loaded]`](method::loaded) | runs once the stored data is loaded |
//! | [`#[shutdown]`](method::shutdown) | runs when the input ends |
//! | [`#[fallback]`](method::fallback) | handles the messages that have no handler |
//! | [`#[status]`](method::status) | describes the node in a test's report |
//! | [`#[invariant]`](method::invariant) | declares an invariant, which tests check |
//!
//! A parameter can have [`#[field(…)]`](parameter::field). The options of a whole block are in [`block::node`],
//! [`block::handlers`] and [`block::protocol`].
//!
//! # In the editor
//!
//! With rust-analyzer, completion offers the annotations after `#[`, and their options within the parentheses. "Go to definition" and
//! "find references" connect a handler with its typed calls, an `#[event]` with its `ctx.after`, and a protocol's method with its
//! implementations. In the implementation of a protocol, type `fn` and a space to be offered the missing methods.
//!
//! rust-analyzer has two limits with every macro. It does not offer the quick fix "Implement missing
//! members". And renaming does not update a name that is spelt differently, such as the variant `FadeOut` of
//! the event `fade_out`. The compiler then shows each place that you still have to change.

// Within rust-analyzer, the macro makes each annotation and option refer to its module here. The modules
// therefore follow three rules:
//
// - A module has one child for each of its options and no other item, because completion offers them all.
// - A module's documentation begins with a plain doc comment: on an inline module, or at the top of a
//   module's file. rust-analyzer reads neither `include_str!` nor the comment of a `pub use` or a
//   `mod name;`.
// - An option that several places take is defined once, and re-exported in the others.

/// The annotations of methods, such as `#[rpc]`.
pub mod method;

/// The annotation of parameters, `#[field(…)]`.
pub mod parameter;

/// The options of the three attributes, such as `atomic` in `#[maelstrom::node(atomic)]`.
pub mod block;
