//! Finds the longest repeating part of a sequence.

use std::ops::Range;

/// The minimum number of periods that count as a repetition. Two equal periods may be a coincidence.
const MIN_TURNS: usize = 3;

/// A part of a sequence in which each item equals the one a period earlier. Its last turn may be incomplete.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Repetition {
    pub(super) range: Range<usize>,
    pub(super) period: usize,
}

impl Repetition {
    /// Returns the repetition in `items` that has the most items after its first period.
    pub(super) fn longest<T: PartialEq>(items: &[T], max_period: usize) -> Option<Self> {
        let mut longest: Option<Self> = None;

        for period in 1..=max_period {
            let mut start = 0;

            for last in period..items.len() {
                if items[last] != items[last - period] {
                    start = last + 1 - period;
                    continue;
                }

                let found = Self { range: start..last + 1, period };
                let is_longer = longest.as_ref().is_none_or(|longest| found.repeated() > longest.repeated());
                if is_longer && found.range.len() >= MIN_TURNS * period {
                    longest = Some(found);
                }
            }
        }
        longest
    }

    fn repeated(&self) -> usize {
        self.range.len() - self.period
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_repetition_is_found_with_its_shortest_period() {
        let longest = |text: &str| Repetition::longest(text.as_bytes(), 8);

        assert_eq!(longest("xyabababababababaz"), Some(Repetition { range: 2..17, period: 2 }));
        assert_eq!(longest("aaabaaabaaab"), Some(Repetition { range: 0..12, period: 4 }));
        assert_eq!(longest("abcabcab"), None);
        assert_eq!(longest(""), None);
    }
}
