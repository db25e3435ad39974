//! Prints values as EDN, Clojure's data notation, for the texts of errors.

use std::fmt;

use crate::{Value, base::edn::Dialect};

/// A value as Clojure's `pr-str` prints it: `{"a" [1 nil]}`.
pub(super) struct Edn<'v>(pub(super) &'v Value);

/// A value as Clojure's `str` prints it: without quotes if it is a string, and nothing for null.
pub(super) struct Bare<'v>(pub(super) &'v Value);

impl fmt::Display for Edn<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Dialect::Clojure.print_value(f, self.0)
    }
}

impl fmt::Display for Bare<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Null => Ok(()),
            Value::String(value) => f.write_str(value),
            value => Edn(value).fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edn(json: &str) -> String {
        Edn(&json.parse().unwrap()).to_string()
    }

    #[test]
    fn values_are_printed_as_clojure_prints_them() {
        assert_eq!(edn(r#"{"a": [1, null, true], "b": {}}"#), r#"{"a" [1 nil true], "b" {}}"#);
        assert_eq!(edn(r#""q\" \\ \n\t\r\f\b \u0001 é""#), "\"q\\\" \\\\ \\n\\t\\r\\f\\b \u{1} é\"");
        assert_eq!(edn("12345678901234567890"), "12345678901234567890");
    }

    #[test]
    fn floats_are_printed_as_java_prints_them() {
        let floats = ["1.0", "-0.0", "0.001", "9999999.5", "1e7", "1.25e-4", "-3e20"].map(edn);
        assert_eq!(floats, ["1.0", "-0.0", "0.001", "9999999.5", "1.0E7", "1.25E-4", "-3.0E20"]);
    }

    #[test]
    fn only_an_outermost_string_has_no_quotes() {
        let bare = |json: &str| Bare(&json.parse().unwrap()).to_string();
        assert_eq!(["\"a b\"", "null", "[\"a\", null]", "1.0"].map(bare), ["a b", "", "[\"a\" nil]", "1.0"]);
    }
}
