//! The first `cargo test` in a crate made by `new`, with nothing to reuse.

use std::{io, path::Path, process::Command};

use test_support::project::{self, Project, median_cpu};

use crate::print_row;

/// The baseline has cargo's default profile.
const TURMOIL_MANIFEST: &str = r#"
    [workspace]
    [package]
    name = "turmoil-test"
    edition = "2024"
    [dependencies]
    serde = { version = "1", features = ["derive"] }
    serde_json = "1"
    tokio = "1"
    turmoil = "0.7"
"#;

pub(crate) fn measure(clone: &Project, scratch: &Path, rounds: usize) -> io::Result<()> {
    let source = ("src/lib.rs", include_str!("turmoil_test.rs"));
    let lock = clone.directory.join("benches/Cargo.lock");
    let turmoil = Project::create(&scratch.join("turmoil"), TURMOIL_MANIFEST, source, &lock)?;

    // Started without cargo, like an installed one, the program gives a crate no build and only the features that it needs.
    let lean = Project::at(&scratch.join("lean"));
    clone.cargo(&["workbench", "--version"])?;
    let program = clone.directory.join("target/workbench/target/debug/maelstrom-workbench");
    project::run(Command::new(program).arg("new").arg(&lean.directory))?;

    let full = Project::at(&scratch.join("full"));
    clone.cargo(&["workbench", "new", &full.directory.to_string_lossy()])?;

    let (mut baseline, mut of_lean, mut of_full) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..rounds {
        for (package, costs) in [(&lean, &mut of_lean), (&turmoil, &mut baseline), (&full, &mut of_full)] {
            package.clean()?;
            costs.push(package.cpu(&["test"])?);
        }
    }

    let baseline = median_cpu(&baseline);
    print_row("first `cargo test` of an installed program's new crate", median_cpu(&of_lean), baseline);
    print_row("`cargo test` in the tutorial's crate, after `cargo clean`", median_cpu(&of_full), baseline);
    Ok(())
}
