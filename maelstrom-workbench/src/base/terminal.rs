//! Output to a terminal.

use std::{
    borrow::Cow,
    fmt,
    io::{self, Write},
    thread,
};

pub use maelstrom_check::__private::without_colours;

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
    let plain = remove_colours(text);
    plain.replace("\r\n", "\n").replace(is_harmful, "\u{fffd}").into()
}

/// Like [`harmless`], for a text that has to keep to one line.
#[cfg(all(unix, feature = "programs"))]
pub fn harmless_line(text: &str) -> String {
    harmless(text).replace('\t', "    ").replace('\n', "\u{fffd}")
}

/// Returns the name of the test that calls this. The test harness gives it to the test's thread.
pub(crate) fn current_test() -> Option<String> {
    thread::current().name().filter(|name| *name != "main").map(str::to_owned)
}

/// Removes the control sequences that set colours, and keeps all others.
fn remove_colours(text: &str) -> Cow<'_, str> {
    const START: &str = "\x1b[";

    let mut pieces = text.split(START);
    let mut plain = Cow::Borrowed(pieces.next().unwrap_or_default());

    for piece in pieces {
        match skip_colour(piece) {
            Some(rest) => plain.to_mut().push_str(rest),
            None => plain.to_mut().extend([START, piece]),
        }
    }
    plain
}

fn skip_colour(sequence: &str) -> Option<&str> {
    sequence.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').strip_prefix('m')
}
