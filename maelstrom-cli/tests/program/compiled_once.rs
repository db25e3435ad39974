//! A newcomer's first commands compile each of our libraries once.
//!
//! Cargo compiles a library again if a command gives it, or one of its dependencies, other features or another profile. These
//! tests run the real commands on the real manifests, but `stub_rustc.sh` replaces all sources by empty ones.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use test_support::{
    project,
    sandbox::{self, Sandbox},
};

const CLONE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const STUB_RUSTC: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/program/stub_rustc.sh");

/// The file in which `stub_rustc.sh` lists the libraries that it has compiled.
const LOG: &str = "compiled.txt";

#[test]
fn build_and_test_in_a_crate_of_an_installed_program() {
    let machine = Machine::new();
    let program = machine.copy_program("bin");

    succeed(machine.command(&program, "new node"));
    machine.build_and_test("node");

    assert_eq!(
        machine.compiled(),
        ["maelstrom", "maelstrom-check", "maelstrom-derive", "maelstrom-workbench"]
    );
}

#[test]
fn build_and_test_in_a_replicated_service() {
    let machine = Machine::new();
    let program = machine.copy_program("bin");

    succeed(machine.command(&program, "new service --replicated"));
    machine.build_and_test("service");

    assert_eq!(
        machine.compiled(),
        [
            "maelstrom",
            "maelstrom-admin",
            "maelstrom-check",
            "maelstrom-derive",
            "maelstrom-replicated",
            "maelstrom-workbench"
        ]
    );
}

#[test]
fn the_demo_of_an_installed_program() {
    let machine = Machine::new();

    let mut demo = machine.demo(&machine.copy_program("bin"));
    demo.env("CARGO_TARGET_DIR", machine.path("target"));
    succeed(demo);

    assert_eq!(machine.compiled(), ["maelstrom", "maelstrom-derive"]);
}

#[test]
fn the_alias_then_its_demo_then_build_and_test_in_its_new_crate() {
    let machine = Machine::new();

    // Unlike a variable, this flag does not reach the launcher's own call of cargo.
    let mut alias = machine.command(env!("CARGO"), "--config");
    alias.arg(format!("build.target-dir = '{}'", machine.path("target").display()));
    alias.arg("workbench").current_dir(CLONE);
    succeed(alias);

    // The launcher has built an empty program, so the real one takes its place.
    let program = machine.copy_program("debug");
    for mut command in [machine.demo(&program), machine.command(&program, "new node")] {
        command.env("WORKBENCH_MANIFEST", machine.path("target/workbench/Cargo.toml"));
        succeed(command);
    }
    machine.build_and_test("node");

    assert_eq!(
        machine.compiled(),
        ["maelstrom", "maelstrom-check", "maelstrom-cli", "maelstrom-derive", "maelstrom-workbench"]
    );
}

/// A temporary directory, whose commands compile with `stub_rustc.sh`.
struct Machine(Sandbox);

impl Machine {
    fn new() -> Self {
        Self(test_support::sandbox!())
    }

    /// Copies the program into a folder, and returns its path.
    fn copy_program(&self, folder: &str) -> PathBuf {
        fs::create_dir(self.path(folder)).unwrap();

        // With `fs::copy`, a child of another test could inherit the open file, which then can't be executed.
        let mut copy = self.command("cp", "");
        copy.args([env!("CARGO_BIN_EXE_maelstrom-workbench"), folder]);
        succeed(copy);

        self.path(folder).join("maelstrom-workbench")
    }

    fn demo(&self, program: &Path) -> Command {
        let mut demo = self.command(program, "demo --store");
        demo.arg(self.path("store")).current_dir(CLONE);
        demo
    }

    fn build_and_test(&self, package: &str) {
        for arguments in ["build", "test"] {
            let mut cargo = self.command(env!("CARGO"), arguments);
            cargo.current_dir(self.path(package));
            succeed(cargo);
        }
    }

    /// Returns our libraries in alphabetical order, each as often as it was compiled.
    fn compiled(&self) -> Vec<String> {
        let log = self.0.read(LOG);
        let mut ours: Vec<_> =
            log.lines().filter(|it| it.starts_with("maelstrom")).map(String::from).collect();

        ours.sort();
        ours
    }

    fn command(&self, program: impl AsRef<Path>, arguments: &str) -> Command {
        let mut command = Command::new(program.as_ref());
        project::remove_build_settings(&mut command);

        command.args(arguments.split_whitespace()).current_dir(self.0.path());
        command.env("RUSTC_WRAPPER", STUB_RUSTC).env("COMPILED_LIBRARIES", self.path(LOG));
        command
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }
}

fn succeed(mut command: Command) {
    let outcome = sandbox::run(&mut command, "");
    assert_eq!(outcome.status, 0, "{command:?}: {}", outcome.stderr);
}
