//! Heuristics on the names of fields, which suggest what kind of value is expected, and which earlier values
//! may be meant.

use super::formats::Format;
use crate::base::random::hash;

const OF_MILLISECONDS: [&str; 3] = ["ms", "millis", "milliseconds"];
const OF_TIMESTAMPS: [&str; 8] = ["at", "unix", "deadline", "until", "due", "time", "timestamp", "expires"];

/// The name of a parameter, or of a field within one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Name {
    pub(crate) text: &'static str,
    pub(crate) words: Words,
    /// The text format that the name suggests.
    pub(super) format: Option<Format>,
    pub(super) is_in_milliseconds: bool,
    pub(super) is_timestamp: bool,
}

/// The words of a name, as a Bloom filter, since each draw compares many names. A false match only costs a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Words(u128);

impl Name {
    pub(super) fn new(text: &'static str) -> Self {
        let words = Words::of(text);
        let has_any = |list: &[&str]| list.iter().any(|word| Words::of(word).are_within(words));

        Self {
            text,
            words,
            format: Format::all().find(|format| has_any(format.names())),
            is_in_milliseconds: has_any(&OF_MILLISECONDS),
            is_timestamp: has_any(&OF_TIMESTAMPS),
        }
    }
}

impl Words {
    /// Splits a name in any case. A plural counts as its singular.
    pub(crate) fn of(name: &str) -> Self {
        let mut words = Self::default();
        let mut word = smallvec::SmallVec::<u8, 24>::new();
        let mut follows_lowercase = false;

        for letter in name.bytes() {
            if letter.is_ascii_punctuation() || follows_lowercase && letter.is_ascii_uppercase() {
                words.add(&word);
                word.clear();
            }
            if !letter.is_ascii_punctuation() {
                word.push(letter.to_ascii_lowercase());
            }
            follows_lowercase = letter.is_ascii_lowercase();
        }

        words.add(&word);
        words
    }

    pub(super) fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) fn are_within(self, other: Self) -> bool {
        self.0 != 0 && self.0 & !other.0 == 0
    }

    fn add(&mut self, word: &[u8]) {
        if word.is_empty() {
            return;
        }

        let hash = hash(word.strip_suffix(b"s").unwrap_or(word));
        for divisor in [1, 127, 127 * 127] {
            self.0 |= 1 << (hash / divisor % 127);
        }
    }
}
