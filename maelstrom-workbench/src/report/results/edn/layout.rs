//! The line breaks of Fipp, the pretty-printer with which Jepsen writes results. Scripts rely on them, even on line numbers.
//!
//! A collection stays on its line if it ends within the width, whatever follows it. Otherwise each element has a line of its
//! own, below the first. A value always begins on the line of its key.

use std::fmt;

use super::form::{Collection, Entry, Form};
use crate::Value;

/// The width of a line, in UTF-16 units.
const WIDTH: usize = 70;

/// Returns the lines of a form.
pub(super) fn pretty(form: &Form<'_>) -> String {
    let mut page = Page::default();
    page.form(form);
    page.text + "\n"
}

#[derive(Default)]
struct Page {
    text: String,
    column: usize,
}

impl Page {
    fn form(&mut self, form: &Form<'_>) {
        if form.print(&mut RestOfLine(WIDTH.saturating_sub(self.column))).is_ok() {
            return self.on_one_line(form);
        }

        match form {
            Form::Collection(kind, forms) => self.lines(kind.delimiters(), "", forms, Self::form),
            Form::Map(entries) => self.map(entries),
            Form::Record(class, entries) => {
                self.write(&format!("#{class}"));
                self.map(entries);
            }
            Form::Data(Value::List(values)) => {
                self.form(&Form::Collection(Collection::Vector, values.iter().map(Form::Data).collect()));
            }
            Form::Data(Value::Object(fields)) => {
                let entries = fields.iter().map(|(name, field)| (Form::String(name), Form::Data(field)));
                self.map(&entries.collect::<Vec<_>>());
            }
            _ => self.on_one_line(form),
        }
    }

    fn map(&mut self, entries: &[Entry<'_>]) {
        self.lines(["{", "}"], ",", entries, |page, (key, value)| {
            page.form(key);
            page.write(" ");
            page.form(value);
        });
    }

    fn lines<T>(
        &mut self,
        [open, close]: [&str; 2],
        separator: &str,
        items: &[T],
        add: impl Fn(&mut Self, &T),
    ) {
        self.write(open);

        let indentation = self.column;
        let line_break = format!("{separator}\n{}", " ".repeat(indentation));
        for (position, item) in items.iter().enumerate() {
            if position > 0 {
                self.text.push_str(&line_break);
                self.column = indentation;
            }
            add(self, item);
        }

        self.write(close);
    }

    fn on_one_line(&mut self, form: &Form<'_>) {
        let start = self.text.len();
        form.append(&mut self.text);
        self.column += width(&self.text[start..]);
    }

    fn write(&mut self, text: &str) {
        self.text.push_str(text);
        self.column += width(text);
    }
}

/// The rest of a line. Printing fails as soon as it is full, so a long form is not measured to its end.
struct RestOfLine(usize);

impl fmt::Write for RestOfLine {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0 = self.0.checked_sub(width(text)).ok_or(fmt::Error)?;
        Ok(())
    }
}

fn width(text: &str) -> usize {
    text.encode_utf16().count()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lays out `{"a" ["xx…" 1], "b" []}`, whose vector ends in this column.
    fn ending_at(column: usize) -> String {
        let text = "x".repeat(column - r#"{"a" ["" 1]"#.len());
        let value = format!(r#"{{"a": ["{text}", 1], "b": []}}"#).parse().unwrap();

        pretty(&Form::Data(&value)).replace(&text, "…")
    }

    #[test]
    fn a_collection_is_broken_only_if_it_ends_after_column_70() {
        assert_eq!(ending_at(70), "{\"a\" [\"…\" 1],\n \"b\" []}\n");
        assert_eq!(ending_at(71), "{\"a\" [\"…\"\n      1],\n \"b\" []}\n");
    }
}
