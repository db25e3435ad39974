//! Parses EDN as Clojure prints it: `{:process 0, :type :invoke, :f :broadcast, :value 0}`.
//!
//! Keywords and symbols become strings, sets sorted lists, and the keys of maps text; a record is the map behind its tag.
//! The crates for EDN need the whole text, and bound neither memory nor time.
//!
//! Source: <https://github.com/edn-format/edn>, and Clojure's printer, which also writes `#object[…]`, `##Inf` and `#:ns{…}`.

use std::{collections::BTreeMap, fmt::Write};

use super::input::{Input, is_in_line};
use crate::{
    Value,
    checker::format,
    history::ReadError,
    limits::{self, Budget},
    value::MAX_DEPTH,
};

/// Parses the next form.
pub(super) fn form(input: &mut Input<'_>, budget: &Budget) -> Result<Value, ReadError> {
    Parser::new(input, budget).form(MAX_DEPTH)
}

/// Passes blanks, commas, comments and discarded forms. Returns the byte after them.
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
                [b'#', b'_', ..] => {
                    self.input.advance(2);
                    self.form(self.below(depth)?)?;
                }
                [byte, ..] => return Ok(Some(byte)),
                [] => return Ok(None),
            }
        }
    }

    fn form(&mut self, depth: usize) -> Result<Value, ReadError> {
        let Some(first) = self.skip_blanks(depth)? else {
            return Err(self.error("the text ends where a value should be; is the file cut off?"));
        };
        self.spend(limits::GROWING_VALUE)?;

        match first {
            b'[' => self.list(b']', depth).map(Value::List),
            b'(' => self.list(b')', depth).map(Value::List),
            b'{' => self.map(depth),
            b'"' => self.string().map(Value::String),
            b'#' => self.dispatch(depth),
            b'\\' => self.character(),
            b']' | b')' | b'}' => {
                Err(self.error(&format!("expected a value, but found `{}`", char::from(first))))
            }
            _ => {
                let atom = atom(self.token()?);
                let hint = if self.input.peek()?.is_none() { "; is the file cut off?" } else { "" };
                atom.map_err(|text| self.error(&(text + hint)))
            }
        }
    }

    fn list(&mut self, closer: u8, depth: usize) -> Result<Vec<Value>, ReadError> {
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

    fn map(&mut self, depth: usize) -> Result<Value, ReadError> {
        let depth = self.below(depth)?;
        let line = self.input.line();
        self.input.advance(1);
        self.spend(limits::MAP)?;

        let mut fields = BTreeMap::new();
        while !self.closes(b'}', line, depth)? {
            let key = self.key(line, depth)?;
            if fields.contains_key(&key) {
                return Err(self.input.error(&format!("the key `{key}` occurs twice")));
            }
            if self.closes(b'}', line, depth)? {
                return Err(self.error(&format!("the last key, `{key}`, has no value")));
            }
            fields.insert(key, self.form(depth)?);
        }
        Ok(Value::Object(fields))
    }

    /// Parses a key of the map that began on this line.
    fn key(&mut self, line: usize, depth: usize) -> Result<String, ReadError> {
        // As text it is escaped once more for each map around it, which would double its length each time.
        const MAX_COMPOUND_BYTES: usize = 4096;

        self.spend(limits::FIELD)?;
        let key = match self.form(depth)? {
            Value::String(key) => return Ok(key),
            Value::Object(fields) if fields.contains_key("type") && fields.contains_key("process") => {
                return Err(ReadError::new(line, "not EDN: a `}` is missing before the next entry"));
            }
            other => other.to_string(),
        };

        if key.len() > MAX_COMPOUND_BYTES {
            return Err(
                self.error(&format!("a key that is no string has more than {MAX_COMPOUND_BYTES} bytes"))
            );
        }
        self.spend(key.len())?;
        Ok(key)
    }

    /// Passes the end of the collection that began on this line, if it comes next.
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
    fn dispatch(&mut self, depth: usize) -> Result<Value, ReadError> {
        self.input.advance(1);

        match self.input.peek()? {
            Some(b'{') => {
                let mut values = self.list(b'}', depth)?;
                values.sort();
                Ok(Value::List(values))
            }
            // A regular expression.
            Some(b'"') => self.raw_string().map(Value::String),
            // A variable, `##Inf` or `##NaN`. JSON has no such numbers.
            Some(b'\'' | b'#') => {
                self.input.advance(1);
                self.token().map(Value::String)
            }
            Some(byte) if byte == b':' || byte.is_ascii_alphabetic() => {
                self.token()?;
                self.form(self.below(depth)?)
            }
            _ => Err(self.error("`#` is followed by neither a tag nor a set; comments begin with `;`")),
        }
    }

    fn string(&mut self) -> Result<String, ReadError> {
        let raw = self.raw_string()?;
        if !raw.contains('\\') {
            return Ok(raw);
        }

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

        serde_json::from_str(&json).map_err(|_| {
            self.error(&format!("the string \"{}\" has an invalid escape", format::truncated(&raw, 40)))
        })
    }

    /// Returns what is between the quotes.
    fn raw_string(&mut self) -> Result<String, ReadError> {
        let line = self.input.line();
        self.input.advance(1);

        let mut is_escaped = false;
        let text = self.text_while(|byte| {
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

    /// Parses `\a`, `\[` or `\newline`, as the text that it is written with.
    fn character(&mut self) -> Result<Value, ReadError> {
        // The byte after the backslash may be a delimiter.
        let mut count = 0;
        let text = self.text_while(|byte| {
            count += 1;
            count <= 2 || is_in_token(byte)
        })?;
        Ok(Value::String(text))
    }

    fn token(&mut self) -> Result<String, ReadError> {
        self.text_while(is_in_token)
    }

    fn text_while(&mut self, holds: impl FnMut(u8) -> bool) -> Result<String, ReadError> {
        let mut bytes = Vec::new();
        self.input.take_while(holds, |piece| bytes.extend_from_slice(piece))?;
        self.spend(bytes.capacity())?;

        bytes.shrink_to_fit();
        String::from_utf8(bytes).map_err(|_| self.input.error("not UTF-8"))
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

fn atom(mut token: String) -> Result<Value, String> {
    match token.as_bytes() {
        b"nil" => Ok(Value::Null),
        b"true" => Ok(Value::Bool(true)),
        b"false" => Ok(Value::Bool(false)),
        // As symbols these would be values that nobody wrote, and the node would be blamed for them.
        b"null" | b"None" => Err(format!("`{token}` is written `nil`")),
        b"..." => Err("`...` stands for values that were left out when the history was printed".to_owned()),
        b":" => Err("`:` has no name; keys are written `:name`".to_owned()),
        [b':', ..] => {
            token.remove(0);
            Ok(Value::String(token))
        }
        [b'0'..=b'9', ..] | [b'+' | b'-', b'0'..=b'9', ..] => {
            number(&token).ok_or_else(|| format!("`{}` is not a number", format::truncated(&token, 40)))
        }
        _ => Ok(Value::String(token)),
    }
}

fn number(token: &str) -> Option<Value> {
    let token = token.strip_prefix('+').unwrap_or(token);
    if let Ok(integer) = token.strip_suffix('N').unwrap_or(token).parse() {
        return Some(Value::Integer(integer));
    }

    // JSON has no ratios, and no infinite numbers. Hexadecimal numbers are the addresses in `#object[…]`.
    let is_integer = |text: &str| text.parse::<crate::Integer>().is_ok();
    let is_ratio = token.split_once('/').is_some_and(|(above, below)| is_integer(above) && is_integer(below));
    if is_ratio || token.starts_with("0x") {
        return Some(token.into());
    }

    let float: f64 = token.strip_suffix('M').unwrap_or(token).parse().ok()?;
    Some(if float.is_finite() { Value::Float(float) } else { token.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<String, String> {
        let value = form(&mut Input::of_line(text.as_bytes(), 1), &Budget::default());
        value.map(|value| value.to_string()).map_err(|error| error.to_string())
    }

    #[test]
    fn every_form_becomes_a_value() {
        let cases = [
            ("nil", "null"),
            ("true", "true"),
            ("[-3 +3 5N]", "[-3,3,5]"),
            ("340282366920938463463374607431768211457N", "340282366920938463463374607431768211457"),
            ("[1.5 1.0 2.5M 1.0E3]", "[1.5,1.0,2.5,1000.0]"),
            ("[1e999999999999M ##-Inf 1/2]", r#"["1e999999999999M","-Inf","1/2"]"#),
            (r#""a \"b\" \n \\""#, r#""a \"b\" \n \\""#),
            ("\"ü\n\\u00fc ; #_ ]\"", r#""ü\nü ; #_ ]""#),
            ("[:net-timeout :a/b java.lang.Thread$1]", r#"["net-timeout","a/b","java.lang.Thread$1"]"#),
            ("[[:append 9 1] [:r 8 nil]]", r#"[["append",9,1],["r",8,null]]"#),
            ("(1, 2 ; 3\n #_ 4 #_ #_ 5 [6] 7 #_8)", "[1,2,7]"),
            (r#"#{"n2" "n1"}"#, r#"["n1","n2"]"#),
            (r#"{"1" [[0 5]], 2 :x, [1 2] 3}"#, r#"{"1":[[0,5]],"2":"x","[1,2]":3}"#),
            ("#jepsen.history.Op{:index 0}", r#"{"index":0}"#),
            (r#"#object[java.lang.Object 0x1f "x"]"#, r#"["java.lang.Object","0x1f","x"]"#),
            (r#"[#:a{:b 1} #'a/b #"\d" #inst "2020"]"#, r#"[{"b":1},"a/b","\\d","2020"]"#),
            (r"[\a \] \newline]", r#"["\\a","\\]","\\newline"]"#),
        ];
        for (edn, json) in cases {
            assert_eq!(parse(edn).as_deref(), Ok(json), "{edn}");
        }
    }

    #[test]
    fn invalid_edn_is_reported_with_its_line() {
        let cases = [
            ("{:index 0,\n :f [}", "line 2: not EDN: expected `]`, but found `}`"),
            ("{:index 0\n", "line 1: not EDN: a `}` is missing; is the file cut off?"),
            ("{:f 1\n{:type 1 :process 2}", "line 1: not EDN: a `}` is missing before the next entry"),
            ("{:f :read :value}", "line 1: not EDN: the last key, `value`, has no value"),
            ("{:f 1\n:f 2}", "line 2: the key `f` occurs twice"),
            ("\"a\nb", "line 1: not EDN: a string has no end; is the file cut off?"),
            (r#""\x""#, r#"line 1: not EDN: the string "\x" has an invalid escape"#),
            ("[1O]", "line 1: not EDN: `1O` is not a number"),
            ("[0 null]", "line 1: not EDN: `null` is written `nil`"),
            ("#_", "line 1: not EDN: the text ends where a value should be; is the file cut off?"),
        ];
        for (edn, error) in cases {
            assert_eq!(parse(edn).unwrap_err(), error);
        }
    }

    #[test]
    fn deep_nesting_is_refused() {
        assert!(parse(&("{:a ".repeat(128) + "1" + &"}".repeat(128))).is_ok());

        for level in ["{:a ", "[", "#{", "#_ ", "#a "] {
            assert_eq!(parse(&level.repeat(200_000)).unwrap_err(), "line 1: nested deeper than 128 levels");
        }
    }

    #[test]
    fn keys_within_keys_do_not_grow_without_end() {
        let text = "{".repeat(100) + ":a" + &" 1}".repeat(100);
        assert_eq!(
            parse(&text).unwrap_err(),
            "line 1: not EDN: a key that is no string has more than 4096 bytes"
        );
    }
}
