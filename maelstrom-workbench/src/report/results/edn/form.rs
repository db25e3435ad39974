//! EDN forms, and their text on one line, as Clojure's `pr` prints it.

use core::fmt::NumBuffer;
use std::fmt::{self, Write};

use crate::{
    Value,
    base::edn::{Dialect, print_all},
};

/// A value in EDN.
#[derive(Clone, Debug)]
pub(super) enum Form<'v> {
    /// JSON as it is, with vectors, and strings as keys. It is borrowed, since one read can have millions of elements.
    Data(&'v Value),
    Integer(u64),
    Float(f64),
    /// A keyword, or a string if the name can't be one.
    Keyword(&'v str),
    String(&'v str),
    /// A text that is printed as it is.
    Literal(&'v str),
    Collection(Collection, Vec<Form<'v>>),
    Map(Vec<Entry<'v>>),
    /// A map behind the name of its class.
    Record(&'static str, Vec<Entry<'v>>),
}

/// A key of a map, and its value.
pub(super) type Entry<'v> = (Form<'v>, Form<'v>);

#[derive(Clone, Copy, Debug)]
pub(super) enum Collection {
    List,
    Vector,
    Set,
}

impl Collection {
    pub(super) fn delimiters(self) -> [&'static str; 2] {
        match self {
            Self::List => ["(", ")"],
            Self::Vector => ["[", "]"],
            Self::Set => ["#{", "}"],
        }
    }
}

impl Form<'_> {
    /// Prints it on one line. Unlike `Display`, this makes no dynamic call for each element.
    pub(super) fn print<W: Write>(&self, out: &mut W) -> fmt::Result {
        match self {
            Self::Data(value) => Dialect::Edn.print_value(out, value),
            Self::Integer(number) => out.write_str(number.format_into(&mut NumBuffer::new())),
            Self::Float(number) => Dialect::Edn.print_float(out, *number),
            Self::Keyword(name) if is_keyword(name) => {
                out.write_char(':')?;
                out.write_str(name)
            }
            Self::Keyword(text) | Self::String(text) => Dialect::Edn.print_string(out, text),
            Self::Literal(text) => out.write_str(text),
            Self::Collection(kind, forms) => {
                print_all(out, kind.delimiters(), " ", forms, |out, form| form.print(out))
            }
            Self::Map(entries) => print_map(out, entries),
            Self::Record(class, entries) => {
                write!(out, "#{class}")?;
                print_map(out, entries)
            }
        }
    }

    /// Appends it to a line.
    pub(super) fn append(&self, line: &mut String) {
        self.print(line).expect("a string accepts everything");
    }
}

fn print_map<W: Write>(out: &mut W, entries: &[Entry<'_>]) -> fmt::Result {
    print_all(out, ["{", "}"], ", ", entries, |out, (key, value)| {
        key.print(out)?;
        out.write_char(' ')?;
        value.print(out)
    })
}

/// Whether every reader of EDN takes this for the name of a keyword. Nodes and users' workloads can choose any name.
fn is_keyword(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_?!*+.".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(form: &Form<'_>) -> String {
        let mut line = String::new();
        form.append(&mut line);
        line
    }

    #[test]
    fn json_is_printed_as_clojure_prints_it() {
        for (json, edn) in [
            ("[null, true, -3, []]", "[nil true -3 []]"),
            ("18446744073709551616", "18446744073709551616N"),
            ("[0.0, 1.0, 0.001, 9999999.5]", "[0.0 1.0 0.001 9999999.5]"),
            ("[1e7, -1.25e7, 0.0009, 1e300]", "[1.0E7 -1.25E7 9.0E-4 1.0E300]"),
            (r#""a \"b\" \\ \n\r\t é""#, r#""a \"b\" \\ \n\r\t é""#),
            (r#"{"a": {"0": [1]}, "b": {}}"#, r#"{"a" {"0" [1]}, "b" {}}"#),
        ] {
            assert_eq!(text(&Form::Data(&json.parse().unwrap())), edn);
        }
    }

    #[test]
    fn a_name_that_is_no_keyword_stays_a_string() {
        let names = ["final?", "in_reply_to", "G-single", "", "two words", "7", "a}", "a/b/c"];
        let all = Form::Collection(Collection::Set, names.map(Form::Keyword).into());

        assert_eq!(text(&all), r#"#{:final? :in_reply_to :G-single "" "two words" "7" "a}" "a/b/c"}"#);
    }
}
