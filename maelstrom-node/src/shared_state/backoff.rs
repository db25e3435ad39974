//! Exponential backoff with jitter between the attempts of a request.

use std::{rc::Rc, time::Duration};

use rand::{Rng, RngExt};

use super::{Runtime, Sleep};

/// Exponential backoff with jitter: the pauses between the attempts of a [`Call`](crate::Call). By default
/// they double from 50 ms to 1 s, and each is randomly shortened or lengthened by up to 50%.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::Backoff;
///
/// let ms = Duration::from_millis;
///
/// // Exactly 10 ms, 30 ms, 90 ms, 200 ms, 200 ms, …
/// let backoff = Backoff::exponential(ms(10), ms(200)).factor(3.0).jitter(0.0);
/// ```
#[derive(Clone, Copy, Debug, PartialEq)]
#[must_use]
pub struct Backoff {
    /// The next pause, before jitter.
    pub(crate) pause: Duration,
    pub(crate) max: Duration,
    pub(crate) factor: f64,
    pub(crate) jitter: f64,
}

impl Backoff {
    /// Returns pauses that double from `first` to `max`, with a [`jitter`](Self::jitter) of 0.5.
    pub fn exponential(first: Duration, max: Duration) -> Self {
        Self { pause: first.min(max), max, factor: 2.0, jitter: 0.5 }
    }

    /// Returns pauses of one length, without jitter.
    pub fn constant(pause: Duration) -> Self {
        Self::exponential(pause, pause).jitter(0.0)
    }

    /// Sets the factor by which each pause is longer than the previous one.
    ///
    /// # Panics
    /// If it is below 1, or not finite.
    pub fn factor(self, factor: f64) -> Self {
        assert!(
            (1.0..f64::INFINITY).contains(&factor),
            "the factor of a backoff is at least 1, not {factor}"
        );
        Self { factor, ..self }
    }

    /// Sets the fraction by which a pause may be shorter or longer, so that nodes do not retry in unison. It is
    /// drawn from the node's seeded generator.
    ///
    /// # Panics
    /// If it is not between 0 and 1.
    pub fn jitter(self, jitter: f64) -> Self {
        assert!((0.0..=1.0).contains(&jitter), "the jitter of a backoff is between 0 and 1, not {jitter}");
        Self { jitter, ..self }
    }

    /// Waits for the next pause.
    pub(crate) async fn pause(&mut self, runtime: &Rc<Runtime>) {
        let pause = self.next_pause(&mut *runtime.rng().borrow_mut());
        if self.jitter > 0.0 {
            runtime.observed.has_drawn_jitter.set(true);
        }

        if !runtime.observed.skips_backoffs.get() {
            Sleep::new(runtime, pause).await;
        }
    }

    pub(crate) fn next_pause(&mut self, rng: &mut impl Rng) -> Duration {
        let pause = self.pause;
        self.pause = scaled(pause, self.factor).min(self.max);

        let range = scaled(pause, 1.0 - self.jitter)..scaled(pause, 1.0 + self.jitter);
        if range.is_empty() { pause } else { rng.random_range(range) }
    }
}

impl Default for Backoff {
    fn default() -> Self {
        Self::exponential(Duration::from_millis(50), Duration::from_secs(1))
    }
}

fn scaled(time: Duration, factor: f64) -> Duration {
    Duration::try_from_secs_f64(time.as_secs_f64() * factor).unwrap_or(Duration::MAX)
}
