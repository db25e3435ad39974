//! Output that a person should see while a test is still running.

use std::io::{self, Write};

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{text}");
}
