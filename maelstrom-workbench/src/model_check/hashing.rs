//! Fast hashes of numbers, for tables that are read for each state.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasherDefault, DefaultHasher, Hash, Hasher},
};

/// A map whose keys are a few small numbers.
pub(super) type NumberMap<K, V> = HashMap<K, V, BuildHasherDefault<NumberHasher>>;

pub(super) type HashSetOfHashes = HashSet<u64, BuildHasherDefault<NumberHasher>>;

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Returns a hash of a world. Two of n different worlds have the same with a probability of about n² / 2⁶⁵: for 100 million
/// worlds, that is one in 4,000.
pub(super) fn hash_words(words: &[u32]) -> u64 {
    let (pairs, rest) = words.as_chunks::<2>();
    let last = rest.first().map_or(u64::from(u32::MAX), |word| u64::from(*word));
    pairs.iter().fold(fold(last, words.len() as u64), |hash, [low, high]| {
        fold(hash, u64::from(*low) | u64::from(*high) << 32)
    })
}

/// Mixes two numbers by a multiplication, of whose result both halves are used.
fn fold(a: u64, b: u64) -> u64 {
    const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
    let product = u128::from(a.rotate_left(29) ^ b ^ 0x243f_6a88_85a3_08d3) * u128::from(FACTOR);
    u64::try_from((product >> 64) ^ (product & u128::from(u64::MAX))).expect("it has 64 bits")
}

#[derive(Clone, Copy, Default)]
pub(super) struct NumberHasher(u64);

impl Hasher for NumberHasher {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64((*byte).into());
        }
    }

    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    fn write_u64(&mut self, number: u64) {
        self.0 = fold(self.0, number);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
