//! Output that a person should see while a test is still running.

use std::{
    io::{self, Write},
    thread,
};

/// Writes to standard error, also in a test whose output is captured.
pub(crate) fn write_to_terminal(text: &str) {
    // There may be no terminal.
    let _ = writeln!(io::stderr(), "{text}");
}

/// Returns the name of the test that calls this. The test harness gives it to the test's thread.
pub(crate) fn current_test() -> Option<String> {
    thread::current().name().filter(|name| *name != "main").map(str::to_owned)
}
