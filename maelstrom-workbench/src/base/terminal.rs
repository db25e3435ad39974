//! Output to a terminal.

use std::{
    borrow::Cow,
    fmt,
    io::{self, Write},
    thread,
};

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{}", harmless(text));
}

/// Writes a warning that also shows in a passing test. Its `origin` is a phrase such as "with seed 3".
pub(crate) fn warn_visibly(origin: &str, warning: &dyn fmt::Display) {
    let test = current_test().map(|name| format!(" of `{name}`")).unwrap_or_default();

    write_to_terminal(&format!("warning, {origin}{test}: {warning}"));
}

/// Returns a text that nodes may have written, without colours, and without anything else that would control a terminal. Line
/// feeds and tabs stay.
pub fn harmless(text: &str) -> Cow<'_, str> {
    let is_harmful = |letter: char| letter.is_control() && !matches!(letter, '\n' | '\t');
    if !text.contains(is_harmful) {
        return text.into();
    }

    // Other sequences leave a visible mark, so that the reader sees what a node has tried.
    let plain = remove_sequences(text, skip_colour);
    plain.replace("\r\n", "\n").replace(is_harmful, "\u{fffd}").into()
}

/// Like [`harmless`], for a text that has to keep to one line.
#[cfg(all(unix, feature = "programs"))]
pub fn harmless_line(text: &str) -> String {
    harmless(text).replace('\t', "    ").replace('\n', "\u{fffd}")
}

/// Removes the control sequences that come along with text from a terminal, such as `ESC[1;32m` and `ESC[K`.
pub fn without_colours(text: &str) -> Cow<'_, str> {
    remove_sequences(text, |sequence| Some(skip_any_sequence(sequence)))
}

/// Returns the name of the test that calls this. The test harness gives it to the test's thread.
pub(crate) fn current_test() -> Option<String> {
    thread::current().name().filter(|name| *name != "main").map(str::to_owned)
}

/// Removes control sequences. `skip` gets the text after an `ESC[`, and returns what follows the sequence, or `None` to keep it.
fn remove_sequences(text: &str, skip: fn(&str) -> Option<&str>) -> Cow<'_, str> {
    const START: &str = "\x1b[";

    let mut pieces = text.split(START);
    let mut plain = Cow::Borrowed(pieces.next().unwrap_or_default());

    for piece in pieces {
        match skip(piece) {
            Some(rest) => plain.to_mut().push_str(rest),
            None => plain.to_mut().extend([START, piece]),
        }
    }
    plain
}

fn skip_colour(sequence: &str) -> Option<&str> {
    sequence.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').strip_prefix('m')
}

fn skip_any_sequence(sequence: &str) -> &str {
    let rest = sequence.trim_start_matches(|c: char| c.is_ascii_digit() || ";:?".contains(c));
    rest.strip_prefix(|c: char| c.is_ascii_alphabetic()).unwrap_or(rest)
}
