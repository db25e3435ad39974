//! What a passing test shows while its output is captured.

use std::{
    env,
    process::{Command, Output},
    thread,
};

const CHILD: &str = "CAPTURED_CHILD";

/// Runs the calling test again in a child process, and returns the texts of the warnings that it shows. In the child, it calls
/// `test` and returns `None`.
pub(crate) fn visible_warnings(test: impl FnOnce()) -> Option<Vec<String>> {
    let stderr = String::from_utf8(run_again(test)?.stderr).unwrap();
    let warnings = stderr.lines().filter(|line| line.starts_with("warning, "));

    Some(warnings.map(|line| line.split_once(": ").unwrap().1.to_owned()).collect())
}

fn run_again(test: impl FnOnce()) -> Option<Output> {
    if env::var_os(CHILD).is_some() {
        test();
        return None;
    }

    let child = Command::new(env::current_exe().unwrap())
        .args(["--include-ignored", "--show-output", "--exact", thread::current().name().unwrap()])
        .env(CHILD, "1")
        .env_remove("RUST_TEST_NOCAPTURE")
        .output()
        .unwrap();
    assert!(child.status.success(), "{child:?}");

    // A name that matches no test is a success too, and one without warnings.
    let stdout = String::from_utf8_lossy(&child.stdout);
    assert!(stdout.contains(" 1 passed; "), "the child has not run the test: {stdout}");

    Some(child)
}

#[test]
fn a_child_that_runs_no_test_is_a_failure() {
    let misnamed = thread::Builder::new().name("no_such_test".to_owned());
    let panic = misnamed.spawn(|| visible_warnings(|| ())).unwrap().join().unwrap_err();

    assert!(panic.downcast_ref::<String>().unwrap().starts_with("the child has not run the test: "));
}
