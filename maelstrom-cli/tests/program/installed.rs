//! The program outside of cargo's target directory. `.ci/install` tests real installations, which takes minutes.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;
use test_support::sandbox::{self, Outcome};

#[test]
fn a_new_crate_uses_the_installed_program() {
    let machine = Machine::with_program();

    let on_path = succeed(machine.workbench("new one").env("PATH", machine.path("bin")));
    assert!(on_path.contains("cargo build && maelstrom-workbench challenge 1"), "{on_path}");
    assert!(!machine.path("one/.cargo").exists());

    let elsewhere = succeed(&mut machine.workbench("new two"));
    let command = format!("cargo build && {} challenge 1", machine.path(PROGRAM).display());
    assert!(elsewhere.contains(&command), "{elsewhere}");
}

#[test]
fn the_demo_runs_what_it_has_built_and_does_not_compile_the_program() {
    let machine = Machine::with_program();
    machine.write_clone();
    machine.write("clone/maelstrom-cli/src/main.rs", "does not compile");

    let output = succeed(machine.workbench("demo --seed 7").current_dir(machine.path("clone/examples")));
    let (runner, next_steps) = output.split_once('\n').unwrap();

    let program = machine.path(PROGRAM).display().to_string();
    assert_eq!(runner, format!("{program} solutions --seed 7 --store store"));
    for command in ["serve\n", "new ../gossip\n"] {
        assert!(next_steps.contains(&format!("  {program} {command}")), "{next_steps}");
    }
}

#[test]
fn a_demo_that_can_not_be_built_says_why() {
    let machine = Machine::with_program();
    machine.write_clone();
    machine.write("clone/examples/src/bin/demo.rs", "does not compile");
    let mut demo = machine.workbench("demo");

    assert_error(&sandbox::run(&mut demo, ""), "works only in a clone of the repository (`cd ");

    demo.current_dir(machine.path("clone"));
    assert_error(&sandbox::run(&mut demo, ""), "the examples could not be built");

    demo.env("CARGO", machine.path("missing"));
    assert_error(&sandbox::run(&mut demo, ""), "`demo` needs cargo");
}

#[test]
fn a_program_from_git_knows_its_commit_without_any_files_of_cargo() {
    let machine = Machine::new();
    machine.write_clone();
    let git = |args: &str| succeed(machine.command("git", args).current_dir(machine.path("clone")));
    git("init");
    git("add .");
    git("-c user.name=test -c user.email=test@example.org commit --message first");
    let url = format!("file://{}", machine.path("clone").display());
    let expected = format!("Ok(Git {{ url: {url:?}, revision: {:?} }})", git("rev-parse HEAD").trim());

    succeed(machine.install("maelstrom-cli --git").arg(&url));
    fs::remove_dir_all(machine.path("cargo")).unwrap();
    assert_eq!(succeed(&mut machine.origin()), expected);

    fs::remove_file(machine.path(".crates.toml")).unwrap();
    assert_eq!(succeed(&mut machine.origin()), expected);
}

#[test]
fn a_program_from_a_clone_notices_that_the_clone_has_moved() {
    let machine = Machine::new();
    machine.write_clone();
    let clone_at = |path: &str| format!("Ok(Clone(\"{}\"))", machine.path(path).display());

    succeed(&mut machine.install("--path clone/maelstrom-cli"));
    assert_eq!(succeed(&mut machine.origin()), clone_at("clone"));

    fs::rename(machine.path("clone"), machine.path("moved")).unwrap();
    assert!(succeed(&mut machine.origin()).contains("is no longer at"));
    assert_eq!(succeed(machine.origin().current_dir(machine.path("moved"))), clone_at("moved"));
}

#[test]
fn a_program_from_the_registry_knows_the_published_name_of_the_runtime() {
    let machine = Machine::new();
    machine.write_package(&[("maelstrom", "free-name")]);

    succeed(&mut machine.install("--path package"));
    assert_eq!(succeed(&mut machine.origin()), r#"Ok(Registry { prefix: "free-name" })"#);
}

#[test]
fn a_program_that_was_packaged_with_the_name_maelstrom_says_how_to_install_another() {
    let machine = Machine::new();
    machine.write_package(&[("maelstrom", "maelstrom"), ("other", "renamed-other")]);

    succeed(&mut machine.install("--path package"));
    let origin = succeed(&mut machine.origin());
    assert!(origin.starts_with("Err(") && origin.contains("cargo install --git"), "{origin}");
}

const PROGRAM: &str = "bin/maelstrom-workbench";

/// A temporary directory with its own cargo home, target directory and installed programs.
struct Machine(TempDir);

impl Machine {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn with_program() -> Self {
        let machine = Self::new();
        fs::create_dir(machine.path("bin")).unwrap();

        // With `fs::copy`, a child of another test could inherit the open file, which then can't be executed.
        succeed(machine.command("cp", "").args([env!("CARGO_BIN_EXE_maelstrom-workbench"), PROGRAM]));
        machine
    }

    /// Writes a miniature of the repository, whose program prints its origin, and whose demo its arguments.
    fn write_clone(&self) {
        let packages = ["examples", "maelstrom-cli", "maelstrom-node"];
        let workspace = format!("profile.quick.inherits = 'dev'\n[workspace]\nmembers = {packages:?}");
        self.write("clone/Cargo.toml", &workspace);
        for name in packages {
            self.write(&format!("clone/{name}/Cargo.toml"), &miniature_manifest(name));
        }

        self.write("clone/maelstrom-node/src/lib.rs", "");
        self.write("clone/maelstrom-cli/build.rs", include_str!("../../build.rs"));
        self.write("clone/maelstrom-cli/src/origin.rs", include_str!("../../src/origin.rs"));
        self.write(
            "clone/maelstrom-cli/src/main.rs",
            r#"mod origin; fn main() { print!("{:?}", origin::Origin::of(&std::env::current_exe().unwrap())) }"#,
        );
        self.write(
            "clone/examples/src/bin/demo.rs",
            r#"fn main() { print!("{}", Vec::from_iter(std::env::args().skip(1)).join(" ")) }"#,
        );
    }

    /// Writes the program of the miniature without the repository. Each dependency has a key and a package, in a table
    /// like those of `cargo package`.
    fn write_package(&self, dependencies: &[(&str, &str)]) {
        self.write_clone();
        fs::rename(self.path("clone/maelstrom-cli"), self.path("package")).unwrap();

        let mut lines = vec![miniature_manifest("maelstrom-cli")];
        for (key, package) in dependencies {
            self.write(&format!("{package}/Cargo.toml"), &miniature_manifest(package));
            self.write(&format!("{package}/src/lib.rs"), "");

            lines.push(format!("[dependencies.{key}]\npath = '../{package}'"));
            if key != package {
                lines.push(format!("package = {package:?}"));
            }
        }
        self.write("package/Cargo.toml", &lines.join("\n"));
    }

    fn workbench(&self, args: &str) -> Command {
        self.command(self.path(PROGRAM), args)
    }

    fn install(&self, args: &str) -> Command {
        self.command(env!("CARGO"), &format!("install --debug --root . {args}"))
    }

    /// The installed program of the miniature.
    fn origin(&self) -> Command {
        self.command(self.path("bin/maelstrom-cli"), "")
    }

    fn command(&self, program: impl AsRef<Path>, args: &str) -> Command {
        let mut command = Command::new(program.as_ref());
        command
            .args(args.split_whitespace())
            .current_dir(self.0.path())
            .env("CARGO_HOME", self.path("cargo"))
            .env("CARGO_TARGET_DIR", self.path("target"))
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            // Offline, cargo refuses even a `file://` URL.
            .env_remove("CARGO_NET_OFFLINE")
            // In a git hook, these name the real repository.
            .env_remove("GIT_DIR")
            .env_remove("GIT_INDEX_FILE");
        command
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().canonicalize().unwrap().join(path)
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

fn miniature_manifest(name: &str) -> String {
    format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'")
}

/// Runs a command that has to succeed, and returns its output.
fn succeed(command: &mut Command) -> String {
    let outcome = sandbox::run(command, "");
    assert_eq!(outcome.status, 0, "{command:?}: {}", outcome.stderr);
    outcome.stdout
}

fn assert_error(outcome: &Outcome, message: &str) {
    assert_eq!(outcome.status, 255, "{}", outcome.stderr);
    assert!(outcome.stderr.contains(message), "{}", outcome.stderr);
}
