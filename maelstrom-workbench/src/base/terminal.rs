//! Output to a terminal.

use std::{
    borrow::Cow,
    fmt,
    io::{self, Write},
    thread,
};

use maelstrom_check::__private::without_colours;

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{}", harmless(text));
}

/// Writes a warning that also shows in a passing test. Its `origin` is a phrase such as "with seed 3".
pub(crate) fn warn_visibly(origin: &str, warning: &dyn fmt::Display) {
    let test = current_test().map_or_default(|name| format!(" of `{name}`"));

    write_to_terminal(&format!("warning, {origin}{test}: {warning}"));
}

/// Returns a text that nodes may have written, without colours, and without anything else that would control a terminal. Line
/// feeds and tabs stay.
pub fn harmless(text: &str) -> Cow<'_, str> {
    let is_harmful = |letter: char| letter.is_control() && !matches!(letter, '\n' | '\t');
    if !text.contains(is_harmful) {
        return text.into();
    }

    // A sequence without an end must not hide the lines after it.
    let text = text.replace("\r\n", "\n");
    let lines: Vec<_> = text.split('\n').map(without_colours).collect();

    lines.join("\n").replace(is_harmful, "\u{fffd}").into()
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
