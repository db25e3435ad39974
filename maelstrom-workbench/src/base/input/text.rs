//! Helpers for typed or pasted text: they deal with invisible characters, and quote excerpts in error
//! messages.

use std::fmt::Write;

use maelstrom_check::__private::format::truncated;

const ESCAPE: char = '\u{1b}';

/// The maximum length of a quoted text, in characters.
const MAX_EXCERPT: usize = 100;
/// The maximum number of names that a message lists.
const MAX_LISTED: usize = 12;

/// Returns the beginning of a text for a message, with escapes for the characters that can't be seen.
pub fn excerpt(text: &str) -> String {
    printable(&truncated(text, MAX_EXCERPT))
}

/// Replaces the characters that can't be seen, or that control a terminal, by escapes such as `\u{a0}`.
pub fn printable(text: &str) -> String {
    let mut printable = String::new();

    for character in text.chars() {
        if character.is_control() || is_invisible(character) {
            write!(printable, "{}", character.escape_default()).expect("strings take all");
        } else {
            printable.push(character);
        }
    }
    printable
}

/// Joins the first few names with commas.
pub fn listed(names: &[impl AsRef<str>]) -> String {
    let mut shown: Vec<String> = names.iter().take(MAX_LISTED).map(|name| excerpt(name.as_ref())).collect();
    if names.len() > MAX_LISTED {
        shown.push("…".to_owned());
    }
    shown.join(", ")
}

/// Returns the known name of which a word is a misspelling.
pub fn meant<'k>(word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    // No name is that long, and comparing takes time.
    if word.len() > MAX_EXCERPT {
        return None;
    }

    let word = word.trim().to_lowercase().replace('_', "-");
    let near = known.into_iter().filter_map(|name| {
        let allowed = match name.len() {
            0..=2 => 0,
            3..=7 => 1,
            _ => 2,
        };
        let distance = strsim::osa_distance(&word, name);
        (distance <= allowed).then_some((distance, name))
    });
    near.min().map(|(_, name)| name)
}

/// Names a character that comes from a web page, a word processor or a terminal.
pub fn pasted_character(character: char) -> Option<String> {
    let name = match character {
        ESCAPE => return Some("a colour code of a terminal".to_owned()),
        '\r' => return Some("the carriage return of a Windows line break".to_owned()),
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a non-breaking space",
        '–' => "an en dash",
        '—' => "an em dash",
        _ if is_dash(character) => "a typographic dash",
        _ if is_quote(character) => "a typographic quote",
        _ if is_invisible(character) => "an invisible character",
        _ => return None,
    };
    Some(format!("{name} (U+{:04X})", u32::from(character)))
}

/// Whether a character looks like `-`, but is not.
pub fn is_dash(character: char) -> bool {
    matches!(character, '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' | '\u{ff0d}')
}

/// Whether a character looks like `"` or `'`, but is not.
pub fn is_quote(character: char) -> bool {
    matches!(character, '\u{2018}'..='\u{201f}' | '«' | '»')
}

/// Whether a character looks like a space or like nothing, but is not ASCII.
pub fn is_invisible(character: char) -> bool {
    !character.is_ascii() && character.is_whitespace()
        || matches!(character, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_is_short_and_shows_every_character() {
        assert_eq!(excerpt("n0\u{a0}→\u{1b}\r"), r"n0\u{a0}→\u{1b}\r");
        assert_eq!(excerpt(&"ü".repeat(101)), "ü".repeat(100) + "…");
    }

    #[test]
    fn only_near_words_are_misspellings() {
        let words = ["vlaue", "Value", "F", "format_version", "g", "comment"];
        let expected = [Some("value"), Some("value"), Some("f"), Some("format-version"), None, None];

        assert_eq!(words.map(|word| meant(word, ["f", "value", "format-version"])), expected);
    }
}
