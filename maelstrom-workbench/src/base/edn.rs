//! Prints JSON values as EDN, Clojure's data notation, on one line: `{"a" [1 nil]}`.

use core::fmt::NumBuffer;
use std::fmt::{self, Write};

use crate::Value;

/// A variant of the notation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// The notation of files, which every reader of EDN has to accept.
    Edn,
    /// The output of `pr-str`, which the errors of Maelstrom's services quote.
    Clojure,
}

impl Dialect {
    pub(crate) fn print_value<W: Write>(self, out: &mut W, value: &Value) -> fmt::Result {
        match value {
            Value::Null => out.write_str("nil"),
            Value::Bool(truth) => write!(out, "{truth}"),
            Value::Integer(integer) => match integer.as_i64() {
                Some(small) => out.write_str(small.format_into(&mut NumBuffer::new())),
                None if self == Self::Edn => write!(out, "{integer}N"),
                None => write!(out, "{integer}"),
            },
            Value::Float(number) => self.print_float(out, *number),
            Value::String(text) => self.print_string(out, text),
            Value::List(values) => {
                print_all(out, ["[", "]"], " ", values, |out, value| self.print_value(out, value))
            }
            Value::Object(fields) => print_all(out, ["{", "}"], ", ", fields, |out, (name, field)| {
                self.print_string(out, name)?;
                out.write_char(' ')?;
                self.print_value(out, field)
            }),
        }
    }

    /// Prints a number as Java does: always with a fraction, and with an exponent below 10⁻³ and from 10⁷.
    pub(crate) fn print_float(self, out: &mut impl Write, number: f64) -> fmt::Result {
        // As in `history.jsonl`, so that both files have the same history.
        if self == Self::Edn && !number.is_finite() {
            return out.write_str("nil");
        }
        if number == 0.0 || (1e-3..1e7).contains(&number.abs()) {
            return write!(out, "{number:?}");
        }

        let text = format!("{number:E}");
        out.write_str(&if text.contains('.') { text } else { text.replace('E', ".0E") })
    }

    pub(crate) fn print_string(self, out: &mut impl Write, text: &str) -> fmt::Result {
        out.write_char('"')?;
        for character in text.chars() {
            match character {
                '"' => out.write_str("\\\""),
                '\\' => out.write_str("\\\\"),
                '\n' => out.write_str("\\n"),
                '\r' => out.write_str("\\r"),
                '\t' => out.write_str("\\t"),
                // Other readers than Clojure's refuse these two escapes.
                '\u{8}' if self == Self::Clojure => out.write_str("\\b"),
                '\u{c}' if self == Self::Clojure => out.write_str("\\f"),
                other => out.write_char(other),
            }?;
        }
        out.write_char('"')
    }
}

/// Prints the items of a collection between its delimiters.
pub(crate) fn print_all<W: Write, T>(
    out: &mut W,
    [open, close]: [&str; 2],
    separator: &str,
    items: impl IntoIterator<Item = T>,
    print: impl Fn(&mut W, T) -> fmt::Result,
) -> fmt::Result {
    out.write_str(open)?;
    for (position, item) in items.into_iter().enumerate() {
        if position > 0 {
            out.write_str(separator)?;
        }
        print(out, item)?;
    }
    out.write_str(close)
}
