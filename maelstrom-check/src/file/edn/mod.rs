//! Parses EDN as Clojure prints it: `{:process 0, :type :invoke, :f :broadcast, :value 0}`.
//!
//! This module makes a `Form` of the text, and `values` makes JSON of that.
//! The crates for EDN need the whole text, and bound neither memory nor time.
//!
//! Source: <https://github.com/edn-format/edn>, and Clojure's printer, which also writes `#object[…]`, `##Inf` and `#:ns{…}`.

mod form;
mod literal;
#[cfg(test)]
mod tests;
mod values;

use std::{
    collections::{BTreeMap, btree_map::Entry},
    fmt::Write,
};

use self::form::Odd;
pub(super) use self::{form::Form, values::Values};
use super::input::{Input, is_in_line};
use crate::{
    checker::format,
    history::ReadError,
    limits::{self, Budget},
    value::MAX_DEPTH,
};

const LONE_HASH: &str = "`#` is followed by neither a tag nor a set; comments begin with `;`";

/// Parses the next form.
pub(super) fn form(input: &mut Input<'_>, budget: &Budget) -> Result<Form, ReadError> {
    Parser::new(input, budget).form(MAX_DEPTH)
}

/// Skips blanks, commas, comments, metadata and discarded forms. Returns the byte after them.
pub(super) fn skip_blanks(input: &mut Input<'_>, budget: &Budget) -> Result<Option<u8>, ReadError> {
    Parser::new(input, budget).skip_blanks(MAX_DEPTH)
}

struct Parser<'p, 'r> {
    input: &'p mut Input<'r>,
    budget: &'p Budget,
    /// An estimate of the memory that the form has taken so far.
    bytes: usize,
}

impl<'p, 'r> Parser<'p, 'r> {
    fn new(input: &'p mut Input<'r>, budget: &'p Budget) -> Self {
        Self { input, budget, bytes: 0 }
    }

    fn skip_blanks(&mut self, depth: usize) -> Result<Option<u8>, ReadError> {
        loop {
            self.input.skip_while(is_blank)?;
            match *self.input.look_ahead(2)? {
                [b';', ..] => self.input.skip_while(is_in_line)?,
                [first @ b'#', b'_' | b'^', ..] | [first @ b'^', ..] => {
                    self.input.advance(if first == b'#' { 2 } else { 1 });
                    self.form(self.below(depth)?)?;
                }
                [byte, ..] => return Ok(Some(byte)),
                [] => return Ok(None),
            }
        }
    }

    fn form(&mut self, depth: usize) -> Result<Form, ReadError> {
        let Some(first) = self.skip_blanks(depth)? else {
            return Err(self.error("the text ends where a value should be; is the file cut off?"));
        };
        self.spend(limits::GROWING_VALUE)?;

        match first {
            b'[' => self.list(b']', depth).map(Form::List),
            b'(' => self.list(b')', depth).map(Form::List),
            b'{' => self.map(None, depth),
            b'"' => self.string(),
            b'#' => self.dispatch(depth),
            b']' | b')' | b'}' => {
                Err(self.error(&format!("expected a value, but found `{}`", char::from(first))))
            }
            _ => self.atom(first),
        }
    }

    fn atom(&mut self, first: u8) -> Result<Form, ReadError> {
        // The byte after the backslash of a character may be a delimiter: `\[`.
        let mut count = 0;
        let token = self.text_while(|byte| {
            count += 1;
            is_in_token(byte) || first == b'\\' && count == 2
        })?;

        literal::atom(&token).or_else(|reason| {
            let hint = if self.input.peek()?.is_none() { "; is the file cut off?" } else { "" };
            self.odd(token, format!("not EDN: {reason}{hint}"))
        })
    }

    fn list(&mut self, closer: u8, depth: usize) -> Result<Vec<Form>, ReadError> {
        let depth = self.below(depth)?;
        let line = self.input.line();
        self.input.advance(1);

        let mut values = Vec::new();
        while !self.closes(closer, line, depth)? {
            values.push(self.form(depth)?);
        }

        // Long reads take most of the memory of a history.
        values.shrink_to_fit();
        Ok(values)
    }

    fn map(&mut self, namespace: Option<&str>, depth: usize) -> Result<Form, ReadError> {
        let depth = self.below(depth)?;
        let line = self.input.line();
        self.input.advance(1);
        self.spend(limits::MAP)?;

        let mut fields = BTreeMap::new();
        let mut odd = None;
        let shown = |key: Form| format::truncated(&key.into_name(), 40);

        while !self.closes(b'}', line, depth)? {
            let key = self.key(namespace, line, depth)?;

            if self.closes(b'}', line, depth)? {
                let reason = format!("not EDN: the last key, `{}`, has no value", shown(key));
                return odd.map_or_else(|| self.odd("{…}".to_owned(), reason), Ok);
            }

            match fields.entry(key) {
                Entry::Vacant(field) => {
                    field.insert(self.form(depth)?);
                }
                Entry::Occupied(field) => {
                    let reason = format!("the key `{}` occurs twice", shown(field.remove_entry().0));
                    odd.get_or_insert(self.odd("{…}".to_owned(), reason)?);
                    self.form(depth)?;
                }
            }
        }
        Ok(odd.unwrap_or(Form::Map(fields)))
    }

    /// Parses a key of the map that began on this line.
    fn key(&mut self, namespace: Option<&str>, line: usize, depth: usize) -> Result<Form, ReadError> {
        self.spend(limits::FIELD + namespace.map_or(0, str::len))?;
        let key = self.form(depth)?;

        if let Form::Map(fields) = &key
            && ["type", "process"].iter().all(|name| fields.keys().any(|key| key.name() == Some(name)))
        {
            return Err(ReadError::new(line, "not EDN: a `}` is missing before the next entry"));
        }

        Ok(match namespace {
            Some(namespace) => key.within(namespace),
            None => key,
        })
    }

    /// Consumes `closer`, the closing bracket of the collection that began on `line`, if it comes next. Returns whether it did.
    fn closes(&mut self, closer: u8, line: usize, depth: usize) -> Result<bool, ReadError> {
        let expected = char::from(closer);

        match self.skip_blanks(depth)? {
            Some(byte) if byte == closer => {
                self.input.advance(1);
                Ok(true)
            }
            Some(other @ (b']' | b')' | b'}')) => {
                Err(self.error(&format!("expected `{expected}`, but found `{}`", char::from(other))))
            }
            Some(_) => Ok(false),
            None => Err(ReadError::new(
                line,
                &format!("not EDN: a `{expected}` is missing; is the file cut off?"),
            )),
        }
    }

    /// Parses what begins with `#`.
    fn dispatch(&mut self, depth: usize) -> Result<Form, ReadError> {
        self.input.advance(1);

        match self.input.peek()? {
            Some(b'{') => {
                let mut forms = self.list(b'}', depth)?;
                forms.sort();
                Ok(Form::Set(forms))
            }
            // A regular expression.
            Some(b'"') => {
                let bytes = self.quoted()?;
                Ok(Form::Literal(format!("#\"{}\"", self.text(bytes)?)))
            }
            // A variable, `##Inf` or `##NaN`.
            Some(b'\'' | b'#') => Ok(Form::Literal(format!("#{}", self.token()?))),
            Some(b':') => {
                let namespace = self.token()?;
                if self.skip_blanks(depth)? != Some(b'{') {
                    return Err(self.error("`#:` and its namespace are not followed by a map"));
                }
                self.map(Some(&namespace[1..]), depth)
            }
            Some(b'<') => self.unreadable(),
            Some(byte) if byte == b'=' || byte.is_ascii_alphabetic() => {
                let tag = self.token()?;
                Ok(literal::tagged(tag, self.form(self.below(depth)?)?))
            }
            // What `*print-level*` leaves of a collection.
            Some(byte) if is_blank(byte) || matches!(byte, b']' | b')' | b'}') => {
                self.odd("#".to_owned(), format!("not EDN: {LONE_HASH}"))
            }
            _ => Err(self.error(LONE_HASH)),
        }
    }

    /// Parses `<Foo any text>`, as Clojure printed objects before 1.7, and some libraries still do.
    fn unreadable(&mut self) -> Result<Form, ReadError> {
        let mut text = String::from('#');
        let mut open = 0;

        // Word by word: a `>` closes only at the end of one, and not as an arrow.
        loop {
            let word = self.token()?;
            open += word.matches('<').count();
            if !word.ends_with("->") && !word.ends_with("=>") {
                open = open.saturating_sub(word.len() - word.trim_end_matches('>').len());
            }
            text += &word;

            if open == 0 {
                let shown = format::truncated(&text, 40);
                return self.odd(text, format!("not EDN: `{shown}` can't be compared; record it as data"));
            }
            if !self.input.peek()?.is_some_and(is_in_line) {
                return Err(self.error("`#<` has no `>` on its line"));
            }
            text += &self.text_while(|byte| is_in_line(byte) && !is_in_token(byte))?;
        }
    }

    fn string(&mut self) -> Result<Form, ReadError> {
        let raw = match String::from_utf8(self.quoted()?) {
            Ok(raw) if !raw.contains('\\') => return Ok(Form::String(raw)),
            Ok(raw) => raw,
            Err(error) => {
                self.spend(3 * error.as_bytes().len())?;
                return self.odd(String::from_utf8_lossy(error.as_bytes()).into(), "not UTF-8".to_owned());
            }
        };

        // The escapes are those of JSON, which only lacks strings of several lines.
        let mut json = String::from('"');
        for character in raw.chars() {
            let before = json.len();
            match character {
                control if control < ' ' => {
                    write!(json, "\\u{:04x}", u32::from(control)).expect("a string takes it");
                }
                other => json.push(other),
            }
            self.spend(json.len() - before)?;
        }
        json.push('"');

        serde_json::from_str(&json).map(Form::String).or_else(|_| {
            let shown = format::truncated(&raw, 40);
            self.odd(raw, format!("not EDN: the string \"{shown}\" has an invalid escape"))
        })
    }

    /// Returns what is between the quotes.
    fn quoted(&mut self) -> Result<Vec<u8>, ReadError> {
        let line = self.input.line();
        self.input.advance(1);

        let mut is_escaped = false;
        let text = self.bytes_while(|byte| {
            let is_inside = is_escaped || byte != b'"';
            is_escaped = !is_escaped && byte == b'\\';
            is_inside
        })?;

        if self.input.peek()?.is_none() {
            return Err(ReadError::new(line, "not EDN: a string has no end; is the file cut off?"));
        }
        self.input.advance(1);
        Ok(text)
    }

    fn token(&mut self) -> Result<String, ReadError> {
        self.text_while(is_in_token)
    }

    fn text_while(&mut self, holds: impl FnMut(u8) -> bool) -> Result<String, ReadError> {
        let bytes = self.bytes_while(holds)?;
        self.text(bytes)
    }

    fn bytes_while(&mut self, holds: impl FnMut(u8) -> bool) -> Result<Vec<u8>, ReadError> {
        let mut bytes = Vec::new();
        self.input.take_while(holds, |piece| bytes.extend_from_slice(piece))?;
        self.spend(bytes.capacity())?;

        bytes.shrink_to_fit();
        Ok(bytes)
    }

    fn text(&self, bytes: Vec<u8>) -> Result<String, ReadError> {
        String::from_utf8(bytes).map_err(|_| self.input.error("not UTF-8"))
    }

    fn odd(&mut self, text: String, reason: String) -> Result<Form, ReadError> {
        self.spend(size_of::<Odd>() + reason.capacity())?;
        Ok(Form::Odd(Box::new(Odd { text, reason, line: self.input.line() })))
    }

    fn below(&self, depth: usize) -> Result<usize, ReadError> {
        depth
            .checked_sub(1)
            .ok_or_else(|| self.input.error(&format!("nested deeper than {MAX_DEPTH} levels")))
    }

    fn spend(&mut self, bytes: usize) -> Result<(), ReadError> {
        self.bytes += bytes;
        self.budget.check(self.bytes).map_err(|text| self.input.error(&text))
    }

    fn error(&self, text: &str) -> ReadError {
        self.input.error(&format!("not EDN: {text}"))
    }
}

fn is_blank(byte: u8) -> bool {
    byte.is_ascii_whitespace() || byte == b','
}

fn is_in_token(byte: u8) -> bool {
    !is_blank(byte) && !matches!(byte, b'[' | b']' | b'(' | b')' | b'{' | b'}' | b'"' | b';')
}
