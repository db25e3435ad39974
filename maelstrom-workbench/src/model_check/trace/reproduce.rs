//! The test and the command with which a user reproduces a trace.

use std::path::{self, Path};

use super::Trace;
use crate::base::terminal::current_test;

/// The environment variable that opens a failing test in the step debugger: `1`, or a file with steps.
pub(crate) const DEBUGGER_VARIABLE: &str = "MAELSTROM_STEP";

/// Returns the line with the command that opens the current test in the step debugger.
pub(crate) fn debugger_command() -> Option<String> {
    let test = current_test()?;

    Some(format!(
        "open the step debugger at the last good step: `{DEBUGGER_VARIABLE}=1 cargo test {test} -- --exact`"
    ))
}

/// Returns a test that contains a trace, and replays it.
pub(crate) fn test_of_trace(trace: &Trace) -> String {
    let lines = trace.to_string().trim_end().replace('\n', "\n            ");
    test_of(&format!("r#\"\n            {lines}\n        \"#"))
}

/// Returns a test that replays the trace in a file.
pub(crate) fn test_of_file(file: &Path) -> String {
    let file = path::absolute(file).unwrap_or_default();
    test_of(&format!("include_str!({:?})", file.display().to_string()))
}

fn test_of(expression: &str) -> String {
    format!(
        "#[test]
fn this_order_is_valid() {{
    // The `Simulation` of the test, without `run` or `every_order`.
    simulation()
        .in_order({expression})
        .assert_valid();
}}
"
    )
}
