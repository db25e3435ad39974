//! The solutions in `examples/src/bin` need nothing but a crate from `new`.
//!
//! To run their tests there, the workbench would have to be built again, so this only compiles them. `examples/tests/solutions`
//! runs them, and `.ci/install` does so in a new crate.

use std::{fs, path::Path, process::Command};

use test_support::sandbox;

/// What `new` turns on for the workloads of challenges 5 and 6. One crate with both compiles the workbench once.
const FEATURES: &str = "maelstrom-workbench/kafka,maelstrom-workbench/txn";

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_each_solution_and_its_tests_compile_in_a_new_crate() {
    let sandbox = sandbox!();
    assert_eq!(sandbox.run("new copied").status, 0);

    let directory = sandbox.path().join("copied");
    let copies = directory.join("src/bin");
    fs::create_dir(&copies).unwrap();

    let solutions = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/src/bin");
    for solution in fs::read_dir(solutions).unwrap().map(Result::unwrap) {
        fs::copy(solution.path(), copies.join(solution.file_name())).unwrap();
    }

    // With the folder and the settings of the crate in `new.rs`, the two share their macros.
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap();
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["check", "--offline", "--bins", "--tests", "--keep-going", "--features", FEATURES]);
    cargo.env("CARGO_TARGET_DIR", target).current_dir(directory);
    cargo.env("CARGO_INCREMENTAL", "0").env("CARGO_PROFILE_DEV_DEBUG", "0");

    let checked = sandbox::run(&mut cargo, "");
    assert!(checked.status == 0 && !checked.stderr.contains("warning"), "{}", checked.stderr);
}
