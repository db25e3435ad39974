//! A hasher whose values never change: `SipHash-1-3` with a key of zero.
//!
//! In the model checker, request ids and random numbers follow from hashes, so saved traces replay only while
//! these stay the same. `DefaultHasher` may change with any Rust release.

use std::hash::{Hash, Hasher};

use siphasher::sip::SipHasher13;

pub(crate) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = StableHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

/// A [`SipHasher13`] that gives the same values on 32-bit machines.
#[derive(Default)]
pub(crate) struct StableHasher(SipHasher13);

impl Hasher for StableHasher {
    fn write(&mut self, bytes: &[u8]) {
        self.0.write(bytes);
    }

    // The two most frequent integers take the crate's fast path.
    fn write_u8(&mut self, byte: u8) {
        self.0.write_u8(byte);
    }

    fn write_u64(&mut self, number: u64) {
        self.0.write_u64(number);
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    fn finish(&self) -> u64 {
        self.0.finish()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn hashes_are_those_of_saved_traces() {
        assert_eq!(hash(&()), 15_130_871_412_783_076_140);
        assert_eq!(hash(&"n0 → n1: gossip"), 13_101_752_911_779_745_395);
        assert_eq!(hash(&(1_u8, 2_u16, 3_u32, 4_u64, 5_u128)), 8_639_197_474_536_648_056);
        assert_eq!(hash(&(-1_i8, -2_i64, 3_usize)), 9_868_682_711_990_657_916);
        assert_eq!(hash(&vec![Some(7_u64); 40]), 17_969_506_469_676_366_323);
    }

    proptest! {
        #[test]
        fn it_is_siphash_1_3_however_the_input_is_split(pieces: Vec<Vec<u8>>) {
            let mut hasher = StableHasher::default();
            for piece in &pieces {
                hasher.write(piece);
            }

            prop_assert_eq!(hasher.finish(), SipHasher13::new().hash(&pieces.concat()));
        }
    }
}
