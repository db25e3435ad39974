//! Recognises a terminal's colour codes, which are invisible when the file is printed to a terminal.
//!
//! They are named only where they keep an entry from being read. A log may have them elsewhere, and a string may contain them.

use super::edn::Form;
use crate::history::ReadError;

/// The character with which each code begins.
pub(super) const ESCAPE: char = '\x1b';

pub(super) fn error(line: usize) -> ReadError {
    let text = r"the text has colour codes of a terminal; save it without colours, or remove them with `perl -pe 's/\e\[[0-9;]*[a-zA-Z]//g'`";
    ReadError::new(line, text)
}

/// Whether EDN or JSON text has a colour code outside its strings.
pub(super) fn are_outside_strings(text: &[u8]) -> bool {
    let mut letters = text.iter().copied().map(char::from);
    let mut is_in_string = false;

    while let Some(letter) = letters.next() {
        match letter {
            '\\' => _ = letters.next(),
            '"' => is_in_string = !is_in_string,
            ESCAPE if !is_in_string => return true,
            _ => {}
        }
    }
    false
}

/// Whether the beginning of a colour code was parsed as part of a keyword, a symbol or a number.
pub(super) fn are_in_token(form: &Form) -> bool {
    matches!(form, Form::Keyword(_) | Form::Literal(_) | Form::Odd(_)) && form.to_string().contains(ESCAPE)
}
