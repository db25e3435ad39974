//! The procedural macros of the crate `maelstrom`, chiefly `#[maelstrom::node]`. See the documentation of
//! [`node`] for its use.
//!
//! Each phase is a module: `syntax` splits the impl block into methods, `parse` reads the annotations and
//! builds the `model`, `check` finds conflicts between handlers, and `expand` generates the code. All errors
//! are collected and reported together. `merge` implements `#[derive(Merge)]`. Before `parse`, `conditions`
//! resolves `cfg_attr`. `stray` reports annotations outside of a block. `#[maelstrom::protocol]` goes through
//! the same phases as an impl block.
//!
//! A method's body stays a list of tokens. `parse::context_use` and `parse::self_use` look into it for uses of the context and of `self`,
//! `parse::reply_callbacks` for the closures of `on_reply`, and `mistakes` for expressions that can't compile.

// The macro is a pure function from tokens and their `Reader` to tokens and errors: it keeps no state between expansions, and reads no
// file. So it can't see a node's parts. If two parts handle the same message, rustc finds the conflict while it evaluates a generated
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
mod mistakes;
mod model;
mod names;
mod owned_type;
mod parse;
mod reader;
mod stray;
mod syntax;
mod tokens;
mod types;

#[cfg(test)]
mod tests;

use proc_macro::TokenStream;

use self::{model::Block, reader::Reader};

// An editor shows only these comments. In the crate `maelstrom`, rustdoc appends them to the text of each
// re-export, so the comments of `node` and `protocol` are also the last section of a longer page.
// `tests/manual` runs their examples.

/// `#[maelstrom::node]` turns the type of an `impl` block into a node. Methods with `#[rpc]` handle requests,
/// methods with `#[message]` handle one-way messages, and methods with `#[every(300ms)]` run at that
/// interval. The module `maelstrom::annotations` explains these and all other annotations. The node's own
/// options go into the attribute:
///
/// ```rust
/// #[derive(Default)]
/// struct Counter { total: maelstrom::Durable<u64> }
///
/// #[maelstrom::node(atomic, durable(total))]
/// impl Counter {
///     #[rpc(reply(total))]
///     fn add(&mut self, delta: u64) -> u64 {
///         *self.total += delta;
///         *self.total
///     }
/// }
/// ```
///
/// | Option | Meaning |
/// | --- | --- |
/// | `atomic` | Each handler is a transaction, which is rolled back if the handler fails. |
/// | `not_atomic` | A handler that fails keeps its changes. |
/// | `durable(field)` | The field survives a restart. The node needs one of the two options above. The field's options are `rename`, `index` and `on_due`. |
/// | `volatile(field)` | The field is kept only in memory. Every field then has to be listed in some option. |
/// | `version = N` | The version of the stored data. |
/// | `convert(1 = function)` | The function migrates older data to version 1. |
/// | `idempotency_ttl = 24h` | How long the node keeps the idempotency keys that callers choose. |
/// | `gossip(field)` | The field is a CRDT that is replicated by gossip. Its options are `interval`, `peers`, `durable`, `on_change`, `same_role`, `timeout`, `message_bytes`, `buffer_bytes` and `rename`. |
/// | `handlers(module)` | This module has further handlers. |
/// | `protocols(Trait)` | The node implements this protocol. |
/// | `parts(field: Type)` | The field is another node within this node. |
/// | `extends(field: Type)` | Like `parts`, for a node that already has stored data. |
/// | `peers_only` | Clients may not send the node's messages. |
/// | `deny_unknown_fields` | A message with an unknown field is refused. |
/// | `rename_all = "camelCase"` | The case convention for the fields of this block's messages. |
/// | `derive(Clone)` | Derives traits for the payload enum. |
/// | `names(payload = A, event = B, client = C, handlers = D)` | Renames generated types. |
/// | `tokio` | The handlers run within a tokio runtime. |
/// | `async` | Another block of the node has `async` handlers that take `&self`, and this block has none. |
/// | `crate = path` | The path of the crate `maelstrom`. |
#[proc_macro_attribute]
pub fn node(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Block::Node, arguments, item)
}

/// Adds handlers to a node from another module, or implements a protocol for a node.
///
/// The node names the module in its option `handlers(module)`. A block that is not named there gets a warning, which `#[allow(dead_code)]` on that
/// block turns off.
///
/// ```rust
/// #[derive(Default)]
/// struct Bank { balance: u64 }
///
/// #[maelstrom::node(handlers(interest))]
/// impl Bank {
///     #[rpc]
///     fn deposit(&mut self, amount: u64) { self.balance += amount; }
/// }
///
/// // Or `mod interest;`, with the contents in `interest.rs`.
/// mod interest {
///     #[maelstrom::handlers]
///     impl super::Bank {
///         #[rpc(reply(amount))]
///         fn due(&self) -> u64 { self.balance / 100 }
///
///         #[every(1s)]
///         fn pay(&mut self) { self.balance += self.due(); }
///     }
/// }
/// ```
///
/// Callers don't name the module: they write `ctx.peer(node).due()` and `BankEvent::Pay`, in any file. `#[init]`, `#[loaded]`,
/// `#[shutdown]`, `#[fallback]`, `#[status]` and `#[invariant]` stay in the main block. If the compiler cannot find an attribute such as `rpc`,
/// the block lacks `#[maelstrom::handlers]`.
///
/// A caller may also qualify a handler with its module, as in `ctx.peer(node).interest().due()` and
/// `BankEvent::Interest(interest::BankEvent::Pay)`. That is needed only if names clash:
///
/// - A message has the name of a module, a part or a protocol of the node, or of a method that every type has, such as `into`.
/// - An event's variant has the same name as the variant of a part, or of an event in another block. Each
///   module then has an event enum of its own.
///
/// Logs, reports and the options of a test identify an event by its module and its method, as in
/// `interest.pay`.
///
/// In a module with events, the name `BankEvent` is in scope without an import. If that module is not a child
/// of the node's module, the name is a type alias there, so don't import the enum a second time. If the node
/// has `names(event = …)`, repeat that on the module.
///
/// Each module has a payload enum and a client of its own, with only its messages. They are named like the node's, so within the module, the
/// node's client is `super::BankClient`.
///
/// On `impl Trait for Node`, in any module, this attribute implements a `#[maelstrom::protocol]` that the node lists.
///
/// | Option | Meaning |
/// | --- | --- |
/// | `peers_only` | Clients may not send the messages of this module. |
/// | `deny_unknown_fields` | A message with an unknown field is refused. |
/// | `rename_all = "camelCase"` | The case convention for the fields of this module's messages. It is required if the node has a rule that would change one of these fields. |
/// | `derive(Clone)` | Derives traits for this module's payload enum. |
/// | `names(payload = A, event = B, client = C)` | Renames this module's payload enum, its name for the events, and its client. |
/// | `names(handlers = D)` | Renames the type by which the node finds this block. The node and all its blocks need the same name. |
/// | `async` | Another block of the node has `async` handlers that take `&self`, and this block has none. |
/// | `crate = path` | The path of the crate `maelstrom`. |
///
/// Each option has a page in the module `maelstrom::annotations`.
#[proc_macro_attribute]
pub fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Block::Handlers, arguments, item)
}

/// `#[maelstrom::protocol]` declares messages in a trait, whose methods have `#[rpc]` or `#[message]` and no body. A node lists the trait
/// in `protocols(…)`, and implements it in a block with `#[maelstrom::handlers]`. Options go into the attribute:
///
/// ```rust
/// #[maelstrom::protocol(derive(PartialEq))]
/// trait Clock {
///     #[rpc(reply(time))]
///     fn tick(&mut self) -> u64;
/// }
///
/// #[derive(Default)]
/// struct Server { time: u64 }
///
/// #[maelstrom::node(protocols(Clock))]
/// impl Server {}
///
/// #[maelstrom::handlers]
/// impl Clock for Server {
///     fn tick(&mut self) -> u64 {
///         self.time += 1;
///         self.time
///     }
/// }
/// ```
///
/// | Option | Meaning |
/// | --- | --- |
/// | `peers_only` | Clients may not send the protocol's messages. |
/// | `deny_unknown_fields` | A message with an unknown field is refused. |
/// | `rename_all = "camelCase"` | The case convention for the fields of the protocol's messages. |
/// | `derive(Clone)` | Derives traits for the payload enum, here `ClockPayload`. A `#[derive]` below the attribute does the same. |
/// | `names(payload = A, client = B)` | Renames generated types. |
/// | `crate = path` | The path of the crate `maelstrom`. |
#[proc_macro_attribute]
pub fn protocol(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Block::Protocol, arguments, item)
}

/// Derives a CRDT from a struct of CRDTs, so that the struct can be the state of a `Gossip` field. Each of
/// its fields implements `Merge`, and replicas merge the struct field by field.
///
/// ```rust
/// use std::collections::BTreeMap;
///
/// use maelstrom::gossip::{Counter, Edit, Merge, OrSet};
///
/// #[derive(Debug, Default, Merge)]
/// struct Shop {
///     items: OrSet<String>,
///     sold: BTreeMap<String, Counter>,
/// }
///
/// fn sell(mut shop: Edit<'_, Shop>, item: String) {
///     shop.by_ref().items().remove(&item);
///     shop.sold().entry(item).add(1);
/// }
/// ```
///
/// The struct has named fields, may be generic, and implements `Default` with all fields empty. Two items are generated beside it, with
/// its visibility:
///
/// | Item | What it is |
/// | --- | --- |
/// | `enum ShopDelta` | the delta, with a variant for each field: `Items(…)`, `Sold(…)`. On the wire it is `{"items": …}`. |
/// | `trait ShopEdit` | a method of `Edit<Shop>` for each field, also for a private one. Import it to edit a `Shop` in another module. |
///
/// The fields are replicated together: another replica sees all of a handler's changes to the struct at once.
///
/// To return the struct from a handler, also derive serde's `Serialize` and `Deserialize`.
///
/// | Option | Meaning |
/// | --- | --- |
/// | `#[merge(rename = "old")]` on a field | The field keeps its old name in messages and in storage, after it was renamed in the code. |
/// | `#[merge(crate = path)]` on the struct | The path of a renamed `maelstrom` crate. |
#[proc_macro_derive(Merge, attributes(merge))]
pub fn merge(item: TokenStream) -> TokenStream {
    with_errors(merge::derive(item.into()))
}

/// Generates the event enum of a node from the summaries of its modules. Only generated code invokes it.
#[doc(hidden)]
#[proc_macro]
pub fn link_modules(input: TokenStream) -> TokenStream {
    let expansion = expand::link_modules(Reader::current(), input.into());
    expansion.map_or_else(|error| error.to_compile_error().into(), with_errors)
}

/// Always fails with an error that directs the user to the attribute [`node`](macro@node).
#[proc_macro_derive(Node)]
pub fn derive_node(_: TokenStream) -> TokenStream {
    stray::derive_node().to_compile_error().into()
}

/// Defines each annotation as a macro, which rustc expands only if no block has removed it.
macro_rules! stray_annotations {
    ($($name:ident),+) => {$(
        /// This annotation works only on a method in an `impl` block with `#[maelstrom::node]`, and is an error elsewhere.
        ///
        /// Add that attribute to the block. If the node has such a block already, move the method there. `#[rpc]`, `#[message]` and
        /// `#[every]` also work in a block with `#[maelstrom::handlers]`. The module `maelstrom::annotations` explains each annotation.
        #[doc(hidden)]
        #[proc_macro_attribute]
        pub fn $name(_: TokenStream, item: TokenStream) -> TokenStream {
            with_errors(stray::annotation(stringify!($name), item.into()))
        }
    )+};
}

stray_annotations!(rpc, message, every, init, shutdown, fallback);

fn expand(block: Block, arguments: TokenStream, item: TokenStream) -> TokenStream {
    with_errors(expand::block(block, Reader::current(), arguments.into(), item.into()))
}

fn with_errors((mut tokens, errors): (proc_macro2::TokenStream, Vec<syn::Error>)) -> TokenStream {
    tokens.extend(errors.iter().map(syn::Error::to_compile_error));
    tokens.into()
}
