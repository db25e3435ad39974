//! Splits JSON into entries, so that `serde_json` needs only one of them in memory at a time.

use super::{entries::Entry, input::Input};
use crate::{
    Value,
    history::{ReadError, simple_lines},
    limits::Budget,
    text::without_position,
    value::MAX_DEPTH,
};

/// The maximum length of a line that is tried as a single entry. A longer line may hold a whole history.
const MAX_LINE: usize = 1 << 20;

/// Reads the rest of the line if it is one entry, as it nearly always is. That saves the search for the entry's end.
pub(super) fn line(input: &mut Input<'_>, budget: &Budget) -> Result<Option<Entry>, ReadError> {
    let Some(line) = input.peek_line(MAX_LINE)?.filter(|line| budget.check_json(line).is_ok()) else {
        return Ok(None);
    };
    let Some(entry) = str::from_utf8(line).ok().and_then(|text| parse(text).ok()) else { return Ok(None) };

    let length = line.len();
    input.advance(length);
    Ok(Some(entry))
}

/// Reads the object that begins at the next byte.
pub(super) fn object(input: &mut Input<'_>, budget: &Budget) -> Result<Entry, ReadError> {
    let line = input.line();
    let at_line = |text: &str| ReadError::new(line, text);

    let mut nesting = Nesting::default();
    let mut bytes = Vec::new();
    input.take_while(|byte| nesting.takes(byte), |piece| bytes.extend_from_slice(piece))?;

    if nesting.depth > MAX_DEPTH {
        return Err(at_line(&format!("nested deeper than {MAX_DEPTH} levels")));
    }
    budget.check_json(&bytes).map_err(|text| at_line(&text))?;

    let text = str::from_utf8(&bytes).map_err(|_| at_line("not UTF-8"))?;
    parse(text).map_err(|error| {
        let text = error.to_string();
        let cause = without_position(&text);

        match error.line() {
            _ if error.is_eof() => at_line("not JSON: a `}` is missing; is the file cut off?"),
            // The syntax is right, but a key or a number is not.
            0 => at_line(&text),
            within => ReadError::new(line + within - 1, &format!("not JSON: {cause}")),
        }
    })
}

fn parse(text: &str) -> Result<Entry, serde_json::Error> {
    match simple_lines::parse(text) {
        Some(operation) => Ok(Entry::Complete(operation)),
        None => Value::parse_unambiguous(text).map(Entry::Fields),
    }
}

/// Follows the brackets and strings of an object until it ends.
#[derive(Default)]
struct Nesting {
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
    has_ended: bool,
}

impl Nesting {
    /// Feeds the next byte to the scanner, and returns whether it still belongs to the object.
    fn takes(&mut self, byte: u8) -> bool {
        if self.has_ended {
            return false;
        }

        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'"' => self.is_in_string = !self.is_in_string,
            b'\\' if self.is_in_string => self.is_escaped = true,
            // No string has a line break. Going on would take the rest of the file for a part of this entry.
            b'\n' if self.is_in_string => self.has_ended = true,
            _ if self.is_in_string => {}
            b'{' | b'[' => {
                self.depth += 1;
                self.has_ended = self.depth > MAX_DEPTH;
            }
            b'}' | b']' => {
                self.depth -= 1;
                self.has_ended = self.depth == 0;
            }
            _ => {}
        }
        true
    }
}
