//! Console output of commands. Unlike `println!`, nothing here panics if its stream is closed.

use std::{
    fmt::Display,
    io::{self, Write},
};

pub(crate) fn print(line: impl Display) {
    writeln!(io::stdout(), "{line}").ok();
}

/// Prints a remark on stderr, because stdout may carry a backup.
pub(crate) fn note(line: impl Display) {
    writeln!(io::stderr(), "{line}").ok();
}

pub(crate) fn warn(text: impl Display) {
    note(format_args!("warning: {text}"));
}

/// Returns a text as one line that a terminal only displays. Escaping it again changes nothing.
pub(crate) fn escape(text: &str) -> String {
    let mut line = String::with_capacity(text.len());

    for letter in text.chars() {
        match letter {
            '\t' => line.push(letter),
            // Separators of lines, and changes of the direction of writing.
            '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => line.extend(letter.escape_unicode()),
            _ if letter.is_control() => line.extend(letter.escape_debug()),
            _ => line.push(letter),
        }
    }
    line
}
