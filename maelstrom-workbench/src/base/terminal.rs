//! Output to a terminal.

use std::{
    borrow::Cow,
    io::{self, Write},
    thread,
};

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{}", harmless(text));
}

/// Returns a text that nodes may have written, without colours, and without anything else that would control a terminal. Line
/// feeds and tabs stay.
pub fn harmless(text: &str) -> Cow<'_, str> {
    let is_harmful = |letter: char| letter.is_control() && !matches!(letter, '\n' | '\t');
    if !text.contains(is_harmful) {
        return text.into();
    }

    let mut pieces = text.split("\x1b[");
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece
            .trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == ';')
            .strip_prefix('m')
        {
            Some(coloured) => plain.push_str(coloured),
            None => plain.extend(["\x1b[", piece]),
        }
    }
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
