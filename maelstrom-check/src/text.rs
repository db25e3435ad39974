//! Cleans up the texts that messages quote: long ones, coloured ones, and the errors of `serde_json`.

use std::borrow::Cow;

/// The maximum length of a text.
#[derive(Clone, Copy, Debug)]
pub enum MaxLength {
    /// A number of characters, which bounds a line that people read.
    Chars(usize),
    /// A number of bytes, which bounds memory or a file.
    Bytes(usize),
}

/// Removes from one line the escape sequences of a terminal, such as `ESC[1;32m` and `ESC[K`.
pub fn without_colours(line: &str) -> Cow<'_, str> {
    // The library would also take U+009B for the beginning of a sequence, and a string of JSON may contain that.
    if line.contains('\x1b') { console::strip_ansi_codes(line) } else { line.into() }
}

/// Returns the longest beginning of a text that has at most this length.
pub fn prefix(text: &str, max: MaxLength) -> &str {
    let end = match max {
        MaxLength::Chars(max) => text.char_indices().nth(max).map(|(end, _)| end),
        MaxLength::Bytes(max) => (0..=max.min(text.len())).rfind(|end| text.is_char_boundary(*end)),
    };
    &text[..end.unwrap_or(text.len())]
}

/// Returns a text, or its [prefix] and `…` if it is too long.
pub fn shortened(text: &str, max: MaxLength) -> Cow<'_, str> {
    let kept = prefix(text, max);
    if kept.len() == text.len() { text.into() } else { format!("{kept}…").into() }
}

/// Like [`shortened`], but adds the size of a text that is too long: `abc… (26 bytes)`.
pub fn shortened_with_size(text: &str, max_chars: usize) -> Cow<'_, str> {
    match shortened(text, MaxLength::Chars(max_chars)) {
        Cow::Owned(short) => format!("{short} ({} bytes)", text.len()).into(),
        whole @ Cow::Borrowed(_) => whole,
    }
}

/// Shortens a text that is too long by replacing its middle with `…`. Both ends are kept, since the cause of an error may come
/// first or last.
pub fn abridged(text: &str, max_chars: usize) -> Cow<'_, str> {
    if text.chars().nth(max_chars).is_none() {
        return text.into();
    }

    let head = prefix(text, MaxLength::Chars(max_chars / 2));
    let tail_bytes: usize = text.chars().rev().take(max_chars / 2).map(char::len_utf8).sum();
    format!("{head}…{}", &text[text.len() - tail_bytes..]).into()
}

/// Removes ` at line 1 column 7` from the text of an error of `serde_json`, which offers no other way to get the cause alone.
pub fn without_position(error: &str) -> &str {
    error.rsplit_once(" at line ").map_or(error, |(cause, _)| cause)
}

/// Describes an error in a single line of JSON by its column, since its line number says nothing.
pub fn without_line_number(error: &serde_json::Error) -> String {
    let text = error.to_string();
    if error.line() == 1 { format!("{} at column {}", without_position(&text), error.column()) } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_is_the_longest_that_fits() {
        let text = "aé€😀b";
        let prefixes = ["", "a", "aé", "aé€", "aé€😀", text];

        for max in 0..15 {
            let by_bytes = prefixes.into_iter().rfind(|prefix| prefix.len() <= max);
            assert_eq!(Some(prefix(text, MaxLength::Bytes(max))), by_bytes);
            assert_eq!(prefix(text, MaxLength::Chars(max)), prefixes[max.min(5)]);
        }
    }

    #[test]
    fn an_abridged_text_keeps_both_ends() {
        assert_eq!([0, 4, 5].map(|max| abridged("aé€😀b", max)), ["…", "aé…😀b", "aé€😀b"]);
    }

    #[test]
    fn only_a_shortened_text_has_its_size() {
        assert_eq!([2, 3].map(|max| shortened_with_size("äöü", max)), ["äö… (6 bytes)", "äöü"]);
    }

    #[test]
    fn a_position_that_an_error_quotes_stays() {
        let error = serde_json::from_str::<u8>(r#""a at line 2""#).unwrap_err();
        let cause = r#"invalid type: string "a at line 2", expected u8"#;

        assert_eq!(without_position(&error.to_string()), cause);
        assert_eq!(without_line_number(&error), format!("{cause} at column 13"));
    }
}
