//! Hash functions: fast ones for the tables of one search, and stable ones for everything that saved traces
//! depend on.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher, Hash, Hasher},
};

use siphasher::sip::SipHasher13;

pub(super) type FastMap<K, V> = HashMap<K, V, foldhash::fast::FixedState>;
pub(super) type FastSet<T> = HashSet<T, foldhash::fast::FixedState>;

/// A hash that stands for a value within one search.
///
/// Two of n values collide with a probability of about n² / 2⁶⁵: for 100 million, one in 4,000.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Digest(u64);

impl Digest {
    #[inline]
    pub(crate) fn of(value: impl Hash) -> Self {
        Self(foldhash::quality::FixedState::default().hash_one(value))
    }

    #[inline]
    pub(crate) fn of_each(values: impl Iterator<Item: Hash>) -> Self {
        let mut hasher = foldhash::quality::FixedState::default().build_hasher();

        values.for_each(|value| value.hash(&mut hasher));
        Self(hasher.finish())
    }

    pub(crate) fn bits(self) -> u64 {
        self.0
    }
}

/// A hash that is the same in every release and on every machine.
///
/// It seeds the steps in traces of version 1, which would not replay with another value. It bypasses `Hash`,
/// whose encoding may change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PinnedHash(pub(super) u64);

impl PinnedHash {
    pub(super) fn of_text(text: &str) -> Self {
        const TERMINATOR: u8 = 0xff;

        let mut hasher = SipHasher13::new();
        hasher.write(text.as_bytes());
        hasher.write_u8(TERMINATOR);
        Self(hasher.finish())
    }

    pub(super) fn and(self, other: Self) -> Self {
        let bytes = [self.0.to_le_bytes(), other.0.to_le_bytes()];
        Self(SipHasher13::new().hash(bytes.as_flattened()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pinned_hashes_are_those_of_saved_steps() {
        assert_eq!(PinnedHash::of_text("n0 → n1: gossip").0, 13_101_752_911_779_745_395);
        assert_eq!(PinnedHash(1).and(PinnedHash(2)).0, 18_088_007_599_891_946_824);
    }
}
