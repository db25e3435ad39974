//! [`Receipts`], by which the test knows what a replica has received without looking into messages.
//!
//! A handler writes the receipt of each change into a set within the same gossiped field. Since the changes of a handler arrive
//! together, that set says exactly what the rest of the replica has to show.

use std::fmt;

/// The number of a change, in the order in which they were made.
pub(super) type Receipt = usize;

/// A set of changes. It is compared after every step, so it is a set of bits.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Receipts(u128);

impl Receipts {
    pub(super) const CAPACITY: usize = u128::BITS as usize;

    pub(super) fn contains(self, receipt: Receipt) -> bool {
        self.0 & (1 << receipt) != 0
    }

    pub(super) fn insert(&mut self, receipt: Receipt) {
        self.0 |= 1 << receipt;
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    pub(super) fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    pub(super) fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    pub(super) fn iter(self) -> impl Iterator<Item = Receipt> {
        let first = self.0.trailing_zeros() as usize;
        let end = Self::CAPACITY - self.0.leading_zeros() as usize;

        (first..end).filter(move |receipt| self.contains(*receipt))
    }
}

impl FromIterator<Receipt> for Receipts {
    fn from_iter<I: IntoIterator<Item = Receipt>>(receipts: I) -> Self {
        Self(receipts.into_iter().fold(0, |bits, receipt| bits | (1 << receipt)))
    }
}

impl fmt::Debug for Receipts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}
