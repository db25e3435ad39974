//! Clean builds of the example `1-echo` and of the workbench, and the crates that they compile. The baseline is an echo node
//! written by hand with serde and `serde_json` (`minimal_echo.rs`).

use std::{collections::BTreeSet, io, path::Path, time::Duration};

use test_support::project::{Project, median_cpu};

use crate::print_row;

/// Maximum number of crates that a test with a simulated cluster may compile.
const MAX_CRATES_OF_SIMULATION: usize = 53;

/// The baseline has the `release` profile of the workspace, but only the dependencies that it needs.
const BY_HAND_MANIFEST: &str = r#"
    [workspace]
    [package]
    name = "minimal-echo"
    edition = "2024"
    [dependencies]
    serde = { version = "1", features = ["derive"] }
    serde_json = "1"
    [profile.release]
    codegen-units = 1
    lto = "thin"
"#;

/// Something to build in a project.
struct Target<'p> {
    name: &'static str,
    project: &'p Project,
    /// Cargo's arguments that select it.
    selection: &'static [&'static str],
}

/// Prints the crates of a node and of a simulation, and fails if there are too many.
pub(crate) fn check_crates(workspace: &Project) -> io::Result<()> {
    print_crates("node", &crates(workspace, "maelstrom")?);

    let simulation = crates(workspace, "maelstrom-workbench")?;
    print_crates("simulation", &simulation);
    assert!(
        simulation.len() <= MAX_CRATES_OF_SIMULATION,
        "a simulation compiles {} crates",
        simulation.len()
    );
    Ok(())
}

pub(crate) fn measure(clone: &Project, scratch: &Path, rounds: usize) -> io::Result<()> {
    let source = ("src/main.rs", include_str!("minimal_echo.rs"));
    let lock = clone.directory.join("Cargo.lock");
    let minimal = Project::create(&scratch.join("minimal"), BY_HAND_MANIFEST, source, &lock)?;

    let by_hand = Target { name: "echo by hand", project: &minimal, selection: &[] };
    let node = Target { name: "node", project: clone, selection: &["-p", "examples", "--bin", "1-echo"] };
    let simulation = Target { name: "simulation", project: clone, selection: &["-p", "maelstrom-workbench"] };

    compare("release", &[&by_hand, &node], rounds)?;
    compare("dev", &[&by_hand, &node, &simulation], rounds)
}

/// Prints the cost of each target, relative to the first.
fn compare(profile: &str, targets: &[&Target<'_>], rounds: usize) -> io::Result<()> {
    let mut costs: Vec<Vec<Duration>> = targets.iter().map(|_| Vec::new()).collect();
    for _ in 0..rounds {
        for (target, costs) in targets.iter().zip(&mut costs) {
            target.project.clean()?;
            costs.push(target.project.cpu(&[&["build", "--profile", profile], target.selection].concat())?);
        }
    }

    for (target, measured) in targets.iter().zip(&costs).skip(1) {
        let name = format!("{}, {profile}, against {}", target.name, targets[0].name);
        print_row(&name, median_cpu(measured), median_cpu(&costs[0]));
    }
    Ok(())
}

/// Returns all crates that are compiled for a package, including itself, build scripts and macros.
fn crates(workspace: &Project, package: &str) -> io::Result<BTreeSet<String>> {
    let arguments =
        ["tree", "--locked", "--offline", "-e", "normal,build", "--prefix", "none", "-p", package];
    let tree = workspace.cargo(&arguments)?;

    // A line is `name v1.2.3`, and for some crates ` (…)`.
    Ok(tree.lines().map(|line| line.split(' ').take(2).collect::<Vec<_>>().join(" ")).collect())
}

fn print_crates(name: &str, crates: &BTreeSet<String>) {
    let names: Vec<&str> = crates.iter().map(String::as_str).collect();
    println!("{name}: {} crates: {}", names.len(), names.join(", "));
}
