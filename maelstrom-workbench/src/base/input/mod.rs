//! Readers for files that people write, edit or paste. They limit the size, and their errors name the line
//! and the cause.

mod file;
mod json;
mod operations;
mod text;

use std::{error::Error, fmt};

pub use maelstrom_check::__private::without_colours;

pub(crate) use self::operations::{Writes, check_operation};
pub use self::{
    file::{in_file, open_regular, read_file, read_regular},
    json::{Json, Members},
    text::{excerpt, is_dash, is_invisible, is_quote, listed, meant, pasted_character, printable},
};

/// An error in an input text. The caller adds the name of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputError {
    /// The number of the line, counted from 1.
    pub line: usize,
    /// What is wrong there.
    pub cause: String,
}

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.cause)
    }
}

impl Error for InputError {}

/// Splits a text at LF, CRLF and CR, and numbers its lines from 1.
pub fn numbered_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    (1..).zip(text.lines().flat_map(|line| line.split('\r')))
}

/// Returns the number of the line in which a text ends.
fn line_after(text: impl AsRef<[u8]>) -> usize {
    1 + memchr::memchr_iter(b'\n', text.as_ref()).count()
}
