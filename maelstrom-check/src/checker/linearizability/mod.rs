//! Checks linearizability: each operation has to take effect at one moment between its invocation and its completion. The
//! objects are the registers of `lin-kv`, or what a model specifies.
//!
//! Maelstrom's checker is Knossos.

// `search.rs` is the general search, for any specification. `register_search` takes the keys of `lin-kv` that it does not decide
// quickly, and its `moves.rs` argues why no order is lost. `budget.rs` shares steps among keys. `legal_order.rs` finds the order
// that a report draws.

pub(crate) mod answer;
mod budget;
#[cfg(feature = "lin-kv")]
mod compat;
mod counterexample;
mod legal_order;
#[cfg(feature = "lin-kv")]
pub(super) mod lin_kv;
pub(crate) mod model;
mod model_run;
mod objects;
mod overlaps;
pub(crate) mod receiver;
#[cfg(feature = "lin-kv")]
mod register;
#[cfg(feature = "lin-kv")]
mod register_search;
mod search;
mod single_object;
mod specification;
pub(crate) mod uncompared;

#[cfg(feature = "edn")]
pub(crate) use self::{lin_kv::check_recorded_registers, single_object::SingleObject};
