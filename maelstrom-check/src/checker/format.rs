//! Formats values and times for explanations.

use std::{fmt, iter, time::Duration};

use crate::{
    Value,
    history::Moment,
    text::{MaxLength, shortened},
};

/// Formats a time in ns: `2.31 s`, `20 ms`, `0.4 ms`.
pub fn time(ns: u64) -> String {
    const MS: u64 = 1_000_000;

    match (ns / MS, ns / 100_000 % 10) {
        (1000.., _) => {
            let hundredths = (ns + 5 * MS) / (10 * MS);
            format!("{}.{:02} s", hundredths / 100, hundredths % 100)
        }
        (ms, tenths) if ms >= 10 || tenths == 0 => format!("{ms} ms"),
        (ms, tenths) => format!("{ms}.{tenths} ms"),
    }
}

/// Formats a time in ns in seconds: `0.02 s`.
pub fn seconds(ns: u64) -> String {
    format!("{:.2} s", Duration::from_nanos(ns).as_secs_f64())
}

/// Formats two times in ns with `format`, or with as many digits as it takes to distinguish them. Returns
/// `None` if they are the same µs.
fn distinct(start: u64, end: u64, format: fn(u64) -> String) -> Option<[String; 2]> {
    let in_seconds = |digits: usize| {
        [start, end].map(|ns| format!("{:.digits$} s", Duration::from_nanos(ns).as_secs_f64()))
    };
    let finer = (3..=6).map(in_seconds);

    iter::once([start, end].map(format)).chain(finer).find(|[start, end]| start != end)
}

/// Formats an interval in ns: `from 1.20 s to 1.35 s`, `from 1.200 s to 1.201 s`, or `at 1.20 s` if it has no length.
pub fn from_to(start: u64, end: u64, format: fn(u64) -> String) -> String {
    match distinct(start, end, format) {
        Some([start, end]) => format!("from {start} to {end}"),
        None => format!("at {}", format(start)),
    }
}

/// Like [`from_to`], for an operation: `from 20 ms to 31 ms`, `from line 3 to line 4`.
#[cfg(feature = "txn")]
pub(crate) fn during(start: Moment, end: Moment) -> String {
    ends(start, end).map_or_else(|| format!("at {start}"), |[start, end]| format!("from {start} to {end}"))
}

/// Formats some moment of an operation: `between 20 ms and 31 ms`, `between line 3 and line 4`.
pub(crate) fn between(start: Moment, end: Moment) -> String {
    ends(start, end)
        .map_or_else(|| format!("at {start}"), |[start, end]| format!("between {start} and {end}"))
}

/// Formats the start and the end of an operation. Returns `None` if they are too close to distinguish.
fn ends(start: Moment, end: Moment) -> Option<[String; 2]> {
    match (start, end) {
        (Moment::Nanoseconds(start), Moment::Nanoseconds(end)) => distinct(start, end, time),
        _ => Some([start, end].map(|place| place.to_string())),
    }
}

/// Formats a fraction as a percentage: `66.6 %`. It is rounded down, so that `100 %` means the whole.
pub fn percent(part: usize, whole: usize) -> String {
    let tenths = (part * 1000).checked_div(whole).unwrap_or(1000);

    match tenths % 10 {
        0 => format!("{} %", tenths / 10),
        tenth => format!("{}.{tenth} %", tenths / 10),
    }
}

/// Formats a value as JSON, truncated if it is long.
pub fn value(value: &Value) -> String {
    const MAX_CHARS: usize = 60;

    // Writing fails when this is full, so a long value takes no more memory than a short one.
    let mut start = [0; 4 * (MAX_CHARS + 1)];
    let mut rest = &mut start[..];
    let _ = serde_json::to_writer(&mut rest, value);
    let unused = rest.len();

    truncated(&String::from_utf8_lossy(&start[..start.len() - unused]), MAX_CHARS)
}

/// Returns a text, or its beginning and `…` if it is longer than this.
pub fn truncated(text: &str, max_chars: usize) -> String {
    shortened(text, MaxLength::Chars(max_chars)).into_owned()
}

/// Formats a count: `1 read`, `2 reads`.
pub fn count(count: usize, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// Formats the number of further cases: `; 2 other reads went wrong`, or nothing.
pub(crate) fn others(others: usize, noun: &str, verb: &str) -> String {
    if others == 0 { String::new() } else { format!("; {} {verb}", count(others, &format!("other {noun}"))) }
}

/// Formats a list: `a`, `a and b`, `a, b and c`.
pub fn list<T: fmt::Display>(items: &[T], and: &str) -> String {
    match items {
        [] => String::new(),
        [only] => only.to_string(),
        [first @ .., last] => {
            let first: Vec<_> = first.iter().map(T::to_string).collect();
            format!("{} {and} {last}", first.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Moment::Nanoseconds, *};

    #[test]
    fn times_have_at_most_three_digits_or_hundredths() {
        let texts = [0, 400_000, 1_000_000, 1_550_000, 20_000_000, 999_999_999, 2_309_999_999].map(time);
        assert_eq!(texts, ["0 ms", "0.4 ms", "1 ms", "1.5 ms", "20 ms", "999 ms", "2.31 s"]);
    }

    #[test]
    fn the_ends_of_an_interval_differ_unless_it_has_no_length() {
        assert_eq!(from_to(1_200_000_000, 1_350_000_000, seconds), "from 1.20 s to 1.35 s");
        assert_eq!(from_to(0, 2_000_000, seconds), "from 0.000 s to 0.002 s");
        assert_eq!(from_to(12_000_000, 12_000_001, seconds), "at 0.01 s");
        assert_eq!(
            between(Nanoseconds(1_090_000_000), Nanoseconds(1_090_300_000)),
            "between 1.0900 s and 1.0903 s"
        );
        assert_eq!(between(Nanoseconds(20_000_000), Nanoseconds(20_000_000)), "at 20 ms");
    }

    #[test]
    fn only_all_is_a_hundred_percent() {
        assert_eq!([percent(383, 575), percent(9_999, 10_000), percent(7, 7)], ["66.6 %", "99.9 %", "100 %"]);
    }

    #[test]
    fn lists_end_with_a_conjunction() {
        assert_eq!(list(&[1], "or"), "1");
        assert_eq!(list(&[1, 2, 3], "or"), "1, 2 or 3");
        assert_eq!(value(&"ü".repeat(100).into()).chars().count(), 61);
    }
}
