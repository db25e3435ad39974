//! The program outside of cargo's target directory. `.ci/install` tests real installations, which takes minutes.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;
use test_support::sandbox::{self, Outcome, Sandbox};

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
fn suggested_commands_name_the_installed_program_also_under_cargo() {
    let machine = Machine::with_program();
    let node = echo_node("$text");
    let test = format!("test -w echo --time-limit 1 --simulate --bin {}", node.path().join("node").display());

    let by_path = format!("{} ", machine.path(PROGRAM).display());
    let with_program = format!("{}:/usr/bin:/bin", machine.path("bin").display());

    for (path, expected) in [("/usr/bin:/bin", by_path.as_str()), (&with_program, "maelstrom-workbench ")] {
        succeed(machine.workbench(&test).env("PATH", path).env("CARGO", env!("CARGO")));

        let header = fs::read_to_string(machine.path("store/latest/run.json")).unwrap();
        assert!(header.contains(&format!("\"{expected}test -w echo ")), "{header}");
    }
}

#[test]
fn a_demo_replaces_only_the_unchanged_valid_runs_of_earlier_demos() {
    let machine = Machine::with_program();
    machine.write_clone();
    let store = machine.path("clone/store");

    let run = |command: &str, echo: &str, is_of_demo: bool| {
        let node = echo_node(echo);
        let mut workbench = machine.workbench(&format!("{command} --simulate --seed 0 --store clone/store"));
        workbench.arg("--bin").arg(node.path().join("node"));
        workbench.envs(is_of_demo.then_some(("WORKBENCH_DEMO", "1")));

        sandbox::run(&mut workbench, "");
        store.join("latest").canonicalize().unwrap()
    };
    let test = "test -w echo --time-limit 1";

    let of_user = run(test, "$text", false);
    let invalid = run(test, "wrong", true);

    let with_notes = run(test, "$text", true);
    fs::write(with_notes.join("node-logs/notes.txt"), "").unwrap();

    let edited = run(test, "$text", true);
    fs::write(edited.join("history.jsonl"), "").unwrap();

    let renamed = store.join("echo/renamed");
    fs::rename(run(test, "$text", true), &renamed).unwrap();

    let replaced = [run(test, "$text", true), run("challenge 1", "$text", true)];
    let copy = store.join("echo/copy");
    succeed(machine.command("cp", "-R").arg(&replaced[0]).arg(&copy));

    succeed(machine.workbench("demo").current_dir(machine.path("clone")));

    for kept in [of_user, invalid, with_notes, edited, renamed, copy] {
        assert!(kept.join("results.json").exists(), "{} is gone", kept.display());
    }
    for gone in replaced.into_iter().chain(["latest", "current", "echo/latest"].map(|link| store.join(link)))
    {
        assert!(gone.symlink_metadata().is_err(), "{} is still there", gone.display());
    }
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
    machine.write_package("free-name-cli");

    succeed(&mut machine.install("--path package"));
    assert_eq!(succeed(&mut machine.origin()), r#"Ok(Registry { prefix: "free-name" })"#);
}

#[test]
fn a_program_from_a_renamed_copy_of_the_repository_counts_as_published() {
    let machine = Machine::new();
    machine.write_clone();
    machine.write("clone/maelstrom-cli/Cargo.toml", &manifest_of_program("free-name-cli"));

    succeed(&mut machine.install("--path clone/maelstrom-cli"));
    assert_eq!(succeed(&mut machine.origin()), r#"Ok(Registry { prefix: "free-name" })"#);
}

#[test]
fn a_program_that_was_packaged_with_the_name_maelstrom_says_how_to_install_another() {
    let machine = Machine::new();
    machine.write_package("maelstrom-cli");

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

    /// Writes the program of the miniature without the repository, as a package with this name.
    fn write_package(&self, name: &str) {
        self.write_clone();
        fs::rename(self.path("clone/maelstrom-cli"), self.path("package")).unwrap();
        self.write("package/Cargo.toml", &manifest_of_program(name));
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

/// Returns a directory with the program `node`, which replies with this text.
fn echo_node(echo: &str) -> Sandbox {
    let sandbox = Sandbox::new(env!("CARGO_BIN_EXE_maelstrom-workbench"));
    sandbox.node(echo);
    sandbox
}

fn miniature_manifest(name: &str) -> String {
    format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'")
}

fn manifest_of_program(package: &str) -> String {
    format!("{}\n[[bin]]\nname = 'maelstrom-cli'\npath = 'src/main.rs'", miniature_manifest(package))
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
