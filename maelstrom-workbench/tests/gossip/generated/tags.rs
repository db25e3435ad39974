//! [`Tags`], a `HashSet` that has another order each time that it is made, and the same ones when a case is repeated.

use std::{
    cell::Cell,
    collections::HashSet,
    hash::{BuildHasher, DefaultHasher, Hasher},
};

pub(super) type Tags = HashSet<i64, Salt>;

#[derive(Clone)]
pub(super) struct Salt(u64);

thread_local! {
    static NEXT_SALT: Cell<u64> = const { Cell::new(0) };
}

/// Makes a case independent of those before it.
pub(super) fn reset_orders() {
    NEXT_SALT.set(0);
}

impl Default for Salt {
    fn default() -> Self {
        Self(NEXT_SALT.replace(NEXT_SALT.get() + 1))
    }
}

impl BuildHasher for Salt {
    type Hasher = DefaultHasher;

    fn build_hasher(&self) -> DefaultHasher {
        let mut hasher = DefaultHasher::new();
        hasher.write_u64(self.0);
        hasher
    }
}
