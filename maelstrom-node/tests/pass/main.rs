//! Programs that must compile, without warnings. Each module is what a program of its own would be.

#![deny(non_ascii_idents)]
// Only the lints that a program sets itself count.
#![allow(
    missing_docs,
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::pedantic,
    clippy::unwrap_used
)]

/// Compiles a function without running it. Code is generated for it, because some errors show only when generic code is
/// instantiated.
macro_rules! compile_only {
    ($function:ident) => {
        #[used]
        static COMPILED: fn() -> ::maelstrom::Result<()> = $function;
    };
}

pub mod async_cfg_handlers;
pub mod async_generic_node;
pub mod async_node;
pub mod attributes_and_other_items;
pub mod cfg_handlers;
pub mod chosen_names;
pub mod context_without_self;
pub mod defaults;
pub mod derived_merge;
pub mod durable_hygiene;
mod few_handlers;
pub mod functions_as_values;
pub mod generic_node;
pub mod handlers_in_modules;
pub mod invariant_hygiene;
pub mod like_mistakes;
pub mod made_by_macro_rules;
pub mod module_hygiene;
pub mod no_implicit_prelude;
pub mod parameters_named_like_locals;
pub mod parameters_named_like_ours;
pub mod parts;
pub mod patterns_in_hooks;
pub mod places_of_nodes;
pub mod protocol_hygiene;
pub mod raft_as_an_enum;
pub mod raw_names;
pub mod reliable_messages;
pub mod renamed_crate;
pub mod returned_types;
pub mod shapes_of_values;
pub mod strict_lints;
pub mod types_named_like_ours;
pub mod types_named_like_type_parameters;
