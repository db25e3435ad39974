//! Collects the errors in the arguments, so that they are reported all at once.

use std::{fmt::Display, ops::RangeInclusive, str::FromStr};

use maelstrom_workbench::__private::input::excerpt;

/// Errors of arguments, each a line that begins with the option.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct ArgErrors(Vec<String>);

impl ArgErrors {
    /// Returns the value, or records its error.
    pub(crate) fn check<T, E: ToString>(&mut self, option: &str, value: Result<T, E>) -> Option<T> {
        value.map_err(|error| self.add(option, &error.to_string())).ok()
    }

    pub(crate) fn add(&mut self, option: &str, error: &str) {
        self.push(format!("{option}: {error}"));
    }

    /// Adds a line that names its option itself.
    pub(crate) fn push(&mut self, line: String) {
        self.0.push(line);
    }

    /// Adds the errors that are new, so that those of options which several tests share are reported once.
    pub(crate) fn merge(&mut self, other: Self) {
        for line in other.0 {
            if !self.0.contains(&line) {
                self.push(line);
            }
        }
    }

    /// Parses a number in this range, or records an error. `kind` describes it: "a whole number of seconds".
    pub(crate) fn number<T: Default + FromStr + PartialOrd + Display>(
        &mut self,
        option: &str,
        text: &str,
        range: RangeInclusive<T>,
        kind: &str,
    ) -> T {
        let number = text.parse().ok().filter(|number| range.contains(number));
        let (min, max) = (range.start(), range.end());
        let error = || format!("`{}` is not {kind} from {min} to {max}", excerpt(text));
        self.check(option, number.ok_or_else(error)).unwrap_or_default()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn into_result(self) -> Result<(), Self> {
        if self.0.is_empty() { Ok(()) } else { Err(self) }
    }

    pub(crate) fn into_lines(self) -> Vec<String> {
        self.0
    }
}
