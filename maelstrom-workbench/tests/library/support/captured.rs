//! What a passing test shows while its output is captured.

use std::{env, process::Command, thread};

const CHILD: &str = "CAPTURED_CHILD";

/// Runs the calling test again in a child process, and returns the texts of the warnings that it shows. In the child, it calls
/// `test` and returns `None`.
pub(crate) fn visible_warnings(test: impl FnOnce()) -> Option<Vec<String>> {
    if env::var_os(CHILD).is_some() {
        test();
        return None;
    }

    let child = Command::new(env::current_exe().unwrap())
        .args(["--exact", thread::current().name().unwrap()])
        .env(CHILD, "1")
        .env_remove("RUST_TEST_NOCAPTURE")
        .output()
        .unwrap();
    assert!(child.status.success(), "{child:?}");

    let stderr = String::from_utf8(child.stderr).unwrap();
    let warnings = stderr.lines().filter(|line| line.starts_with("warning, "));
    Some(warnings.map(|line| line.split_once(": ").unwrap().1.to_owned()).collect())
}
