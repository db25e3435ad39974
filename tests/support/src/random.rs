//! Reproducible draws for random histories, for tests that must not depend on the workbench.

use rand::{Rng, SeedableRng, rngs::ChaCha8Rng};

/// A stream of draws that is the same on every machine.
pub struct Stream(ChaCha8Rng);

impl Stream {
    /// Returns the stream with this seed and name.
    pub fn new(seed: u64, name: &str) -> Self {
        let fnv = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        let name = name.bytes().fold(0xcbf2_9ce4_8422_2325, fnv);

        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..16].copy_from_slice(&name.to_le_bytes());
        Self(ChaCha8Rng::from_seed(key))
    }

    /// Draws an integer below `bound`.
    pub fn below(&mut self, bound: u64) -> u64 {
        let product = u128::from(self.0.next_u64()) * u128::from(bound);
        u64::try_from(product >> 64).unwrap()
    }

    /// Draws an index into a list of `len` elements.
    pub fn index(&mut self, len: usize) -> usize {
        usize::try_from(self.below(len as u64)).unwrap()
    }

    /// Draws `true` or `false` with equal probability.
    pub fn coin(&mut self) -> bool {
        self.below(2) == 1
    }
}
