//! The lines that a command prints. Unlike `println!`, nothing here panics if its stream is closed.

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
