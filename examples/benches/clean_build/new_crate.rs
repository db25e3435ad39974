//! The first `cargo test` in a crate made by `new`, and the tutorial's tests in it.
//!
//! A profile can buy a shorter build with slower tests, so the two belong together.

use std::{fs, io, path::Path, process::Command, time::Duration};

use serde_json::Value;

use crate::{
    measure::children_cpu,
    print_row,
    project::{self, Project, ratio, seconds},
};

/// The tutorial's tests are short, so the fastest of this many runs counts.
const TUTORIAL_RUNS: usize = 20;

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
    let lock = clone.directory.join("benches/simulators/Cargo.lock");
    let turmoil = Project::create(&scratch.join("turmoil"), TURMOIL_MANIFEST, source, &lock)?;

    let new = Project::at(&scratch.join("gossip"));
    clone.cargo(&["workbench", "new", &new.directory.to_string_lossy()])?;
    new.cargo(&["fetch"])?;

    let mut baseline = Vec::new();
    let mut costs = Vec::new();
    for _ in 0..rounds {
        turmoil.clean()?;
        baseline.push(turmoil.cost(&["test"])?);
        new.clean()?;
        costs.push(new.cost(&["test"])?);
    }

    let cpu = format!("{:.0} s", seconds(&baseline, |cost| cost.cpu));
    print_row("first `cargo test` with one turmoil test", &cpu, &turmoil.target_size()?);

    let times = ratio(&costs, &baseline, |cost| cost.cpu);
    let cpu = format!("{times:.2} times that: {:.0} s", seconds(&costs, |cost| cost.cpu));
    print_row("first `cargo test` in a new crate", &cpu, &new.target_size()?);

    let tutorial = fs::read_to_string(clone.directory.join("docs/tutorial.md"))?;
    fs::write(new.directory.join("src/main.rs"), rust_of(&tutorial))?;
    let cpu = format!("{:.2} s", time_of_tests(&new)?.as_secs_f64());
    print_row("running the tutorial's tests there", &cpu, "");
    Ok(())
}

/// Returns the Rust blocks of a page.
fn rust_of(page: &str) -> String {
    page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect()
}

/// Builds the package's one test program, and returns its CPU time without cargo's.
fn time_of_tests(package: &Project) -> io::Result<Duration> {
    let messages = package.cargo(&["test", "--no-run", "--message-format=json"])?;
    let program = messages
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .find_map(|message| message["executable"].as_str().map(str::to_owned))
        .expect("the package has a test program");

    let mut fastest = Duration::MAX;
    for _ in 0..TUTORIAL_RUNS {
        let (cpu, _) = children_cpu(|| project::run(Command::new(&program).current_dir(&package.directory)))?;
        fastest = fastest.min(cpu);
    }
    Ok(fastest)
}
