//! A hasher whose values never change: `SipHash-1-3`, by Aumasson and Bernstein, with a key of zero.
//!
//! In the model checker, request ids and random numbers follow from hashes, so saved traces replay only while
//! these stay the same. `DefaultHasher` may change with any Rust release, and the crate `siphasher`, to which a
//! test compares this, would be one more that every node links.

use std::hash::{Hash, Hasher};

const WORD_BYTES: usize = 8;

pub(in crate::engine) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = StableHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

#[derive(Clone)]
pub(super) struct StableHasher {
    state: [u64; 4],
    /// The bytes after the last whole word.
    tail: u64,
    length: usize,
}

impl Default for StableHasher {
    fn default() -> Self {
        let state = [*b"somepseu", *b"dorandom", *b"lygenera", *b"tedbytes"].map(u64::from_be_bytes);
        Self { state, tail: 0, length: 0 }
    }
}

impl Hasher for StableHasher {
    fn write(&mut self, mut bytes: &[u8]) {
        loop {
            if self.length.is_multiple_of(WORD_BYTES) {
                while let Some((word, rest)) = bytes.split_first_chunk() {
                    self.absorb(u64::from_le_bytes(*word));
                    self.length += WORD_BYTES;
                    bytes = rest;
                }
            }

            let Some((byte, rest)) = bytes.split_first() else { return };
            self.write_u8(*byte);
            bytes = rest;
        }
    }

    #[inline]
    fn write_u8(&mut self, byte: u8) {
        self.tail |= u64::from(byte) << (8 * (self.length % WORD_BYTES));
        self.length += 1;

        if self.length.is_multiple_of(WORD_BYTES) {
            self.absorb(self.tail);
            self.tail = 0;
        }
    }

    /// The same on 32-bit machines.
    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    fn finish(&self) -> u64 {
        let mut last = self.clone();
        last.absorb(self.tail | (self.length as u64) << 56);

        last.state[2] ^= 0xff;
        for _ in 0..3 {
            last.round();
        }

        let [v0, v1, v2, v3] = last.state;
        v0 ^ v1 ^ v2 ^ v3
    }
}

impl StableHasher {
    #[inline]
    fn absorb(&mut self, word: u64) {
        self.state[3] ^= word;
        self.round();
        self.state[0] ^= word;
    }

    #[inline]
    fn round(&mut self) {
        let [v0, v1, v2, v3] = &mut self.state;

        mix(v0, v1, 13);
        mix(v2, v3, 16);
        *v0 = v0.rotate_left(32);

        mix(v2, v1, 17);
        mix(v0, v3, 21);
        *v2 = v2.rotate_left(32);
    }
}

#[inline]
fn mix(sum: &mut u64, other: &mut u64, rotation: u32) {
    *sum = sum.wrapping_add(*other);
    *other = other.rotate_left(rotation) ^ *sum;
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn it_is_siphash_1_3_however_the_input_is_split(pieces: Vec<Vec<u8>>) {
            let mut hasher = StableHasher::default();
            for piece in &pieces {
                hasher.write(piece);
            }

            prop_assert_eq!(hasher.finish(), siphasher::sip::SipHasher13::new().hash(&pieces.concat()));
        }
    }
}
