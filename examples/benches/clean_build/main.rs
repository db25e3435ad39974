//! What users and contributors wait for: CPU time and disk space of builds from a fresh clone.
//!
//! `cargo bench -p examples --bench clean_build [-- ROW… --commit HEAD --rounds 1]`
//!
//! | Row | Measures |
//! | --- | --- |
//! | `new` | the first `cargo test` in a crate made by `new`, relative to a crate with one turmoil test; then the tutorial's tests |
//! | `workspace` | `cargo test --workspace --locked` |
//! | `demo` | `cargo workbench demo`, to its last verdict |
//! | `node` | an echo node and the workbench, relative to an echo node written by hand |
//!
//! Without a name it measures all rows. `--commit` selects what is cloned, so that two runs compare two commits, and `--rounds`
//! repeats the builds of `new` and `node`. Downloads are not measured. As a test, it only checks that the number of crates is
//! within its limit.

#[path = "../measure/mod.rs"]
mod measure;
mod new_crate;
mod node;
mod project;

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::{self, Command},
};

use project::Project;

const ROWS: [&str; 4] = ["new", "workspace", "demo", "node"];

fn main() -> io::Result<()> {
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package lies in its workspace");
    node::check_crates(&Project::at(checkout))?;
    if measure::is_smoke_run() {
        return Ok(());
    }

    let scratch = Scratch::new()?;
    let clone = clone(checkout, &scratch.0.join("clone"))?;
    let rounds = measure::option("--rounds", 1).max(1);

    println!("\nCPU is the user and system time of cargo with all its children.\n");
    print_row("", "CPU", "target");
    print_row("---", "---", "---");

    // In this order, `demo` finds nothing built, and `new` finds the program that `demo` has built.
    if is_selected("workspace") {
        workspace(&clone)?;
    }
    if is_selected("demo") {
        demo(&clone)?;
    }
    if is_selected("new") {
        new_crate::measure(&clone, &scratch.0, rounds)?;
    }
    if is_selected("node") {
        node::measure(&clone, &scratch.0, rounds)?;
    }
    Ok(())
}

fn workspace(clone: &Project) -> io::Result<()> {
    let compiling = clone.cost(&["test", "--workspace", "--locked", "--no-run"])?.cpu;
    let running = clone.cost(&["test", "--workspace", "--locked"])?.cpu;

    let total = (compiling + running).as_secs_f64() / 60.0;
    let cpu = format!("{total:.1} min, {:.1} of them compiling", compiling.as_secs_f64() / 60.0);
    print_row("`cargo test --workspace --locked`", &cpu, &clone.target_size()?);

    clone.clean()
}

fn demo(clone: &Project) -> io::Result<()> {
    let cost = clone.cost(&["workbench", "demo"])?;

    let cpu = format!("{:.0} s; {:.0} s by the clock", cost.cpu.as_secs_f64(), cost.wall.as_secs_f64());
    print_row("clone to the verdicts of `demo`", &cpu, &clone.target_size()?);
    Ok(())
}

fn print_row(name: &str, cpu: &str, size: &str) {
    println!("| {name:42} | {cpu:44} | {size:8} |");
}

fn is_selected(row: &str) -> bool {
    let named: Vec<String> = env::args().filter(|argument| ROWS.contains(&argument.as_str())).collect();
    named.is_empty() || named.iter().any(|name| name == row)
}

/// Clones the selected commit, and downloads its dependencies.
fn clone(checkout: &Path, directory: &Path) -> io::Result<Project> {
    let commit = env::args().skip_while(|argument| argument != "--commit").nth(1);
    let commit = commit.as_deref().unwrap_or("HEAD");
    let hash = project::run(Command::new("git").args(["rev-parse", commit]).current_dir(checkout))?;

    project::run(Command::new("git").args(["clone", "--no-checkout"]).args([checkout, directory]))?;
    project::run(Command::new("git").args(["checkout", hash.trim()]).current_dir(directory))?;

    let clone = Project::at(directory);
    clone.cargo(&["fetch", "--locked"])?;
    Ok(clone)
}

/// A temporary directory. It holds gigabytes, so it is also removed after a failure.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> io::Result<Self> {
        let path = env::temp_dir().join(format!("maelstrom-clean-build-{}", process::id()));
        fs::create_dir_all(&path)?;
        Ok(Self(path))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
