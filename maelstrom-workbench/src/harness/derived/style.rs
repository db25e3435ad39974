//! Generates new argument values, in a style that is drawn once for each run.
//!
//! Calls only meet if they use few names and similar numbers. No one pool or scale suits all services, so they differ between runs.

use std::time::{Duration, UNIX_EPOCH};

use super::{
    formats::{self, Format},
    name::Name,
    shape::{Integers, Shape},
};
use crate::{
    Value,
    base::random::{Stream, hash},
};

const SCALES: usize = 8;
const SECONDS_PER_DAY: u64 = 86_400;

#[derive(Clone, Debug)]
pub(super) struct Style {
    salt: u64,
    /// The number of different letters in texts.
    pool: usize,
    has_one_scale: bool,
    /// The probability of a boundary value, such as zero or an empty text.
    pub(super) boundaries: f64,
    /// The probability of a number at the limit of its type.
    extremes: f64,
    /// The weight of a new value against those of earlier calls.
    pub(super) novelty: f64,
    /// The probability that a call follows up an earlier one.
    pub(super) follow_ups: f64,
    /// The format of texts whose names suggest none. `from` and `to` may be paths, if another field is called `path`.
    common_format: Option<Format>,
}

impl Style {
    /// Draws a style for a run. `suggested` has the formats that the names of the node's parameters suggest.
    pub(super) fn draw(random: &mut Stream, suggested: &[Format]) -> Self {
        Self {
            salt: random.below(u64::MAX),
            pool: random.one_of(&[1, 2, 2, 3, 3, 4, 12]),
            has_one_scale: random.coin(),
            boundaries: random.one_of(&[0.0, 0.04, 0.2]),
            extremes: random.one_of(&[0.0, 0.0, 0.0, 0.1]),
            novelty: random.one_of(&[1.0, 2.0, 5.0]),
            follow_ups: random.one_of(&[0.0, 0.5, 0.75]),
            common_format: (!suggested.is_empty() && random.coin()).then(|| random.one_of(suggested)),
        }
    }

    /// Returns a number below `count` that is the same for a name throughout the run.
    pub(super) fn choice(&self, name: &str, count: usize) -> usize {
        let [highest, ..] = hash(name.as_bytes()).wrapping_mul(self.salt | 1).to_be_bytes();
        usize::from(highest) % count
    }

    /// Sometimes returns a boundary value.
    pub(super) fn boundary(&self, shape: &Shape, random: &mut Stream) -> Option<Value> {
        match *shape {
            Shape::Integer(Integers { min, max }) if random.fraction() < self.extremes => {
                Some(random.one_of(&[max, max, max - 1, max / 2 + 1, min]).into())
            }
            Shape::Integer(integers) if random.fraction() < self.boundaries => {
                Some(integers.nearest(random.one_of(&[0, 0, -1, -5])).into())
            }
            Shape::Text(_) if random.fraction() < self.boundaries => {
                let long = format!("a{}", "é".repeat(150));
                Some(random.one_of(&["", "", "A", "A", "ab", " a", "a/b", "a:b", "é", "é", &long]).into())
            }
            _ => None,
        }
    }

    /// Draws an integer. `is_refused` says that the usual values have failed, so that others are worth a try.
    pub(super) fn integer(
        &self,
        name: Name,
        is_refused: bool,
        unix_time: Duration,
        random: &mut Stream,
    ) -> i128 {
        let usual = self.choice(if self.has_one_scale { "" } else { name.text }, SCALES);
        let scale = if is_refused || random.below(8) == 0 { random.index(SCALES) } else { usual };

        let mut number = i128::from(match scale {
            0..=3 => 1 + random.below(3),
            4 => 1 + random.below(10),
            5 => 1 + random.below(100),
            6 => random.one_of(&[10, 50, 100, 500]),
            _ => random.one_of(&[1_000, 2_000, 10_000, 60_000]),
        });

        if name.is_in_milliseconds && number < 1_000 && random.fraction() < 0.7 {
            number *= 1_000;
        }
        if name.is_timestamp && random.fraction() < 0.7 {
            let unit = if name.is_in_milliseconds || random.below(3) == 0 { 1_000 } else { 1 };
            number += unit * i128::from(unix_time.as_secs());
        }
        number
    }

    /// Returns a text in one of the formats that its type reads.
    pub(super) fn text(
        &self,
        name: Name,
        readable: &[Format],
        is_refused: bool,
        unix_time: Duration,
        random: &mut Stream,
    ) -> String {
        // A name can mislead, so some runs ignore it.
        let suggested = name.format.filter(|_| self.choice("formats", 5) > 0).or(self.common_format);

        let format = match suggested {
            _ if is_refused && random.coin() => random.one_of(readable),
            Some(format) if readable.contains(&format) => format,
            _ if readable[0] == Format::LETTER => Format::LETTER,
            _ => readable[self.choice("readable", readable.len())],
        };

        let pattern = random.one_of(format.patterns());
        match pattern.strip_prefix('%') {
            Some(rest) => self.date(unix_time, random) + rest,
            None => formats::fill(pattern, || random.index(self.pool)),
        }
    }

    /// Draws a text from a list. Each run uses only a few of the list's texts for a field.
    pub(super) fn one_of<'t>(&self, name: Name, texts: &'t [String], random: &mut Stream) -> &'t str {
        &texts[(self.choice(name.text, texts.len()) + random.index(self.pool)) % texts.len()]
    }

    pub(super) fn has_long_lists(&self) -> bool {
        self.choice("long lists", 5) == 0
    }

    /// Whether this run also passes source literals to handlers that accept the usual values. A literal may reach a branch that
    /// no other value does.
    pub(super) fn has_literals(&self) -> bool {
        self.choice("literals", 5) == 0
    }

    /// Returns a day near the present, near the end of a month, or within the next year.
    fn date(&self, unix_time: Duration, random: &mut Stream) -> String {
        /// The last day that is drawn, counted from 1970. Much later years have five digits.
        const LAST_DAY: u64 = 2_900_000;

        let text = |day: u64| {
            let time = UNIX_EPOCH + Duration::from_secs(day.min(LAST_DAY) * SECONDS_PER_DAY);
            humantime::format_rfc3339(time).to_string()[.."2024-01-01".len()].to_owned()
        };
        let today = unix_time.as_secs() / SECONDS_PER_DAY;
        let first_of_month =
            || (today + 4..today + 36).find(|day| text(*day).ends_with("-01")).unwrap_or(today);

        text(match self.choice("dates", 4) {
            0 => today.saturating_sub(1) + random.below(4),
            1 => today + random.below(12),
            2 => first_of_month().saturating_sub(3) + random.below(5),
            _ => today + random.below(400),
        })
    }
}

/// Returns an index with a probability in proportion to its weight.
pub(crate) fn weighted(random: &mut Stream, weights: impl Iterator<Item = f64> + Clone) -> usize {
    let mut rest = random.fraction() * weights.clone().sum::<f64>();

    for (index, weight) in weights.enumerate() {
        if rest < weight {
            return index;
        }
        rest -= weight;
    }
    0
}
