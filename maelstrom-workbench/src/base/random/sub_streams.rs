//! A cache of generators, for sub-streams whose positions are read in order.
//!
//! The generator computes four blocks at once, which are two positions. [`Stream::seek`] discards them. With a generator for each
//! sub-stream, every second position needs no new blocks.

use rand::{Rng, SeedableRng, rngs::ChaCha8Rng};

use super::{BLOCKS_PER_POSITION, Stream};

/// The maximum number of cached generators, of about 350 bytes each.
const MAX_GENERATORS: usize = 1_024;
const BYTES_PER_WORD: usize = 4;
const WORDS_PER_BLOCK: usize = 16;
#[expect(clippy::cast_possible_truncation, reason = "a position has only two blocks")]
const WORDS_PER_POSITION: usize = BLOCKS_PER_POSITION as usize * WORDS_PER_BLOCK;

/// The sub-streams of a stream.
#[derive(Debug)]
pub(crate) struct SubStreams {
    /// The stream whose seed all generators have.
    parent: Stream,
    generators: Vec<Stream>,
}

impl SubStreams {
    pub(crate) fn new(parent: Stream) -> Self {
        Self { parent, generators: Vec::new() }
    }

    /// Replaces all further draws by those of another seed.
    pub(crate) fn redraw(&mut self, seed: u64) {
        self.parent.redraw(seed);
        self.generators.clear();
    }

    /// Returns a stream whose draws are those of the parent after [`Stream::seek`].
    ///
    /// `cache_key` only chooses the generator. The cache works best if the sub-streams have the keys 0, 1, 2, and so on.
    #[inline]
    pub(crate) fn seek(&mut self, cache_key: usize, sub_stream: u64, k: u64) -> &mut Stream {
        let index = cache_key % MAX_GENERATORS;
        if index >= self.generators.len() {
            self.add_generators(index + 1);
        }

        let stream = &mut self.generators[index];
        match words_to_buffered_position(&stream.generator, sub_stream, k) {
            Some(words) => {
                let mut skipped = [0; WORDS_PER_POSITION * BYTES_PER_WORD];
                stream.generator.fill_bytes(&mut skipped[..words * BYTES_PER_WORD]);
            }
            None => stream.seek(sub_stream, k),
        }
        stream
    }

    #[cold]
    fn add_generators(&mut self, count: usize) {
        let seed = self.parent.generator.get_seed();
        self.generators.resize_with(count, || Stream::of(ChaCha8Rng::from_seed(seed)));
    }
}

/// Returns the number of words from a generator's place to the `k`-th position of a sub-stream, if it has buffered that position.
#[inline]
fn words_to_buffered_position(generator: &ChaCha8Rng, sub_stream: u64, k: u64) -> Option<usize> {
    // A buffer begins at an even position.
    if k.is_multiple_of(2) || generator.get_stream() != sub_stream {
        return None;
    }

    let position = u128::from(k.wrapping_mul(BLOCKS_PER_POSITION)) * WORDS_PER_BLOCK as u128;
    let words = usize::try_from(position.checked_sub(generator.get_word_pos())?).ok()?;
    (words <= WORDS_PER_POSITION).then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::random::Streams;

    #[test]
    fn a_buffered_draw_equals_the_sought_draw() {
        // Some keys share a generator.
        const KEYS: [usize; 4] = [0, 1, 7, MAX_GENERATORS];

        for seed in 0..20 {
            let streams = Streams::new(seed);
            let mut choices = streams.stream("choices");
            let (mut plain, mut cached) = (streams.stream("links"), SubStreams::new(streams.stream("links")));
            let mut positions = [0, 0, u64::from(u32::MAX / 2) - 20, u64::MAX - 20];

            for _ in 0..500 {
                if choices.below(100) == 0 {
                    let other_seed = choices.below(1_000);
                    plain.redraw(other_seed);
                    cached.redraw(other_seed);
                }

                let link = choices.index(KEYS.len());
                positions[link] =
                    positions[link].wrapping_add_signed(choices.one_of(&[1, 1, 1, 1, 0, 2, -1]));
                plain.seek(link as u64, positions[link]);
                let buffered = cached.seek(KEYS[link], link as u64, positions[link]);

                // A position has 16 numbers. Further draws continue into the next positions.
                for _ in 0..choices.one_of(&[0, 1, 2, 5, 15, 16, 17, 32, 40]) {
                    assert_eq!(buffered.below(u64::MAX), plain.below(u64::MAX), "seed {seed}");
                }
            }
        }
    }

    #[test]
    fn every_second_position_is_buffered() {
        let mut cached = SubStreams::new(Streams::new(0).stream("links"));

        for k in 0..10 {
            let stream = cached.seek(0, 7, k);
            stream.below(10);
            assert_eq!(words_to_buffered_position(&stream.generator, 7, k + 1).is_some(), k % 2 == 0, "{k}");
        }
    }
}
