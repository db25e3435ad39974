//! `#[derive(Merge)]` with a renamed crate, without a prelude, under strict lints, and on structs of each shape.

#![no_implicit_prelude]
#![deny(warnings, missing_docs, missing_debug_implementations, clippy::all, clippy::pedantic)]

extern crate maelstrom as storm;

use ::core::default::Default;
use ::std::collections::BTreeSet;
use storm::gossip::{Counter, Edit, Max, Merge};

/// A public struct with a field of a private type, and with fields named like methods of `Edit`.
#[derive(Debug, Default, Merge)]
#[merge(crate = storm)]
pub struct Public {
    private: Private,
    get: Counter,
    within: Counter,
    is_open: Max<bool>,
    #[cfg(any())]
    absent: Missing,
}

#[derive(Debug, Default, Merge)]
struct Private {
    delta: Counter,
}

/// Parameters of each kind, with bounds and defaults.
#[derive(Debug, Default, Merge)]
pub struct Generic<T, S = Counter, const N: usize = 2>
where
    T: ::core::cmp::Ord,
{
    rows: BTreeSet<[T; N]>,
    state: S,
}

macro_rules! with_field {
    ($name:ident, $field:ident: $ty:ty) => {
        #[derive(Default, Merge)]
        struct $name {
            $field: $ty,
        }
    };
}

with_field!(Made, seen: BTreeSet<u64>);

/// Reaches a field of each.
pub fn edit(mut public: Edit<'_, Public>, generic: Edit<'_, Generic<u8, Public>>) {
    public.by_ref().private().delta().add(1);
    public.get().add(1);
    generic.state().is_open().record(true);
    let _ = |made: Edit<'_, Made>| made.seen().insert(1);
}
