//! Seeded random streams, which give the same numbers on every machine.
//!
//! A run has one seed. Each purpose (the times of operations, their contents, the times of faults, …) has its own
//! stream, so that a change in one does not affect the others. The generator is `ChaCha8`, and nothing here uses
//! floating-point functions whose last digit depends on the machine.

mod dictated;
mod sub_streams;
mod tape;

use std::time::Duration;

use rand::{Rng, SeedableRng, rngs::ChaCha8Rng};

use self::{dictated::Dictated, tape::Tape};
pub(crate) use self::{dictated::Dictation, sub_streams::SubStreams, tape::Drawn};

/// The distance between two positions of a sub-stream, in blocks of the generator.
const BLOCKS_PER_POSITION: u64 = 2;

/// The streams of one run.
#[derive(Clone, Copy, Debug)]
pub struct Streams {
    seed: u64,
}

impl Streams {
    /// The streams of the run with this seed.
    pub fn new(seed: u64) -> Self {
        Self { seed }
    }

    /// Returns the stream with this name.
    pub fn stream(self, name: &str) -> Stream {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&self.seed.to_le_bytes());
        key[8..16].copy_from_slice(&hash(name.as_bytes()).to_le_bytes());
        Stream::of(ChaCha8Rng::from_seed(key))
    }
}

/// One stream of random draws.
#[derive(Debug)]
pub struct Stream {
    generator: ChaCha8Rng,
    dictated: Option<Box<Dictated>>,
    tape: Option<Box<Tape>>,
}

impl Stream {
    fn of(generator: ChaCha8Rng) -> Self {
        Self { generator, dictated: None, tape: None }
    }

    /// The generator itself, for use with the traits of `rand`.
    pub fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.generator
    }

    /// Replaces all further draws by those of another seed.
    pub fn redraw(&mut self, seed: u64) {
        let mut key = self.generator.get_seed();
        key[16..24].copy_from_slice(&seed.to_le_bytes());
        self.generator = ChaCha8Rng::from_seed(key);
    }

    /// Moves to the `k`-th position of a sub-stream. Each position has space for many random words before the
    /// next one.
    pub fn seek(&mut self, sub_stream: u64, k: u64) {
        self.generator.set_stream(sub_stream);
        self.generator.set_block_pos(k.wrapping_mul(BLOCKS_PER_POSITION));
    }

    /// Draws an integer below `bound`, which must not be zero.
    #[expect(clippy::missing_panics_doc, reason = "the high half of 128 bits always fits")]
    pub fn below(&mut self, bound: u64) -> u64 {
        if let Some(tape) = &mut self.tape {
            return tape.below(bound);
        }
        if let Some(number) = self.dictated.as_mut().and_then(|dictated| dictated.below(bound)) {
            return number;
        }

        // The bias of this is below `bound` / 2^64.
        let product = u128::from(self.generator.next_u64()) * u128::from(bound);
        u64::try_from(product >> 64).expect("the high half fits")
    }

    /// Draws an index into a list of `len` elements, which must not be empty.
    #[expect(clippy::missing_panics_doc, reason = "a number below a length always fits")]
    pub fn index(&mut self, len: usize) -> usize {
        usize::try_from(self.below(len as u64)).expect("it is below a length")
    }

    /// Draws one of these values, of which there must be at least one.
    pub(crate) fn one_of<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.index(values.len())].clone()
    }

    /// Draws one of the items, with a probability in proportion to its weight.
    pub(crate) fn weighted<T>(
        &mut self,
        items: impl Iterator<Item = T>,
        weight: impl Fn(&T) -> f64,
    ) -> Option<T> {
        let (mut drawn, mut total) = (None, 0.0);

        for item in items {
            let weight = weight(&item);
            total += weight;

            if self.fraction() * total < weight {
                drawn = Some(item);
            }
        }
        drawn
    }

    /// Draws a number from 0 (inclusive) to 1 (exclusive).
    pub fn fraction(&mut self) -> f64 {
        #[expect(clippy::cast_precision_loss, reason = "53 bits are what a float has")]
        let bits = self.below(1 << 53) as f64;
        bits / 9_007_199_254_740_992.0
    }

    /// Draws `true` or `false` with equal probability.
    pub fn coin(&mut self) -> bool {
        // That is the highest bit of a word.
        self.below(2) == 1
    }

    /// Draws a time below `bound` with uniform distribution; zero if the bound is zero.
    pub fn uniform(&mut self, bound: Duration) -> Duration {
        let nanos = u64::try_from(bound.as_nanos()).unwrap_or(u64::MAX);
        if nanos == 0 { Duration::ZERO } else { Duration::from_nanos(self.below(nanos)) }
    }

    /// Draws a time with exponential distribution and this mean.
    ///
    /// Uses John von Neumann's method (1951), which only compares uniform draws. Logarithms differ between mathematical
    /// libraries.
    pub fn exponential(&mut self, mean: Duration) -> Duration {
        let mut whole = 0_u64;
        loop {
            let first = self.generator.next_u64();
            let mut last = first;
            let mut length = 1_u32;
            loop {
                let next = self.generator.next_u64();
                if next > last {
                    break;
                }
                last = next;
                length += 1;
            }
            if length % 2 == 1 {
                let nanos = mean.as_nanos();
                let fraction = (nanos * u128::from(first)) >> 64;
                let total = nanos * u128::from(whole) + fraction;
                return Duration::from_nanos(u64::try_from(total).unwrap_or(u64::MAX));
            }
            whole += 1;
        }
    }

    /// Shuffles a list.
    pub fn shuffle<T>(&mut self, list: &mut [T]) {
        for end in (1..list.len()).rev() {
            list.swap(end, self.index(end + 1));
        }
    }
}

/// Returns the FNV-1a hash, which is the same on every machine.
pub(crate) fn hash(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_the_same_each_time_and_differs_from_others() {
        let draw = |seed, name| Streams::new(seed).stream(name).below(u64::MAX);
        assert_eq!(draw(1, "due"), draw(1, "due"));
        assert_ne!(draw(1, "due"), draw(2, "due"));
        assert_ne!(draw(1, "due"), draw(1, "content"));
    }

    #[test]
    fn a_draw_after_seeking_does_not_depend_on_earlier_ones() {
        let mut stream = Streams::new(3).stream("links");
        stream.seek(7, 100);
        let draw = stream.below(1 << 40);
        stream.exponential(Duration::from_secs(1));
        stream.seek(7, 101);
        assert_ne!(draw, stream.below(1 << 40));
        stream.seek(7, 100);
        assert_eq!(draw, stream.below(1 << 40));
        stream.seek(8, 100);
        assert_ne!(draw, stream.below(1 << 40));
    }

    #[test]
    fn exponential_draws_have_the_expected_mean_variance_and_median() {
        let mut stream = Streams::new(1).stream("test");
        let mean = Duration::from_millis(100);
        let mut draws: Vec<f64> = (0..100_000).map(|_| stream.exponential(mean).as_secs_f64()).collect();
        draws.sort_by(f64::total_cmp);
        let average = draws.iter().sum::<f64>() / 1e5;
        let variance = draws.iter().map(|draw| (draw - average).powi(2)).sum::<f64>() / 1e5;
        assert!((average - 0.1).abs() < 0.002, "{average}");
        assert!((variance.sqrt() - 0.1).abs() < 0.002, "{variance}");
        assert!((draws[50_000] - 0.0693).abs() < 0.002, "{}", draws[50_000]);
        assert!((draws[99_000] - 0.4605).abs() < 0.02, "{}", draws[99_000]);
    }

    #[test]
    fn uniform_draws_fill_their_range() {
        let mut stream = Streams::new(1).stream("test");
        let mut counts = [0; 5];
        for _ in 0..50_000 {
            counts[stream.index(5)] += 1;
        }
        assert!(counts.iter().all(|count| (9_600..10_400).contains(count)), "{counts:?}");
        assert_eq!(stream.uniform(Duration::ZERO), Duration::ZERO);
    }
}
