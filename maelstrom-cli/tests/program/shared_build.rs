//! A crate made by `cargo workbench new` reuses that program's build. `.ci/install` tries the real one, which takes minutes.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use test_support::sandbox::{self, Outcome, Sandbox};

/// Lets the sandbox's `.cargo/config.toml` decide where and how cargo builds, also with unstable settings.
fn follow_configuration(command: &mut Command) {
    command.env("RUSTC_BOOTSTRAP", "1").env_remove("CARGO_TARGET_DIR").env_remove("CARGO_BUILD_BUILD_DIR");
}

fn cargo(directory: &Path, arguments: &str) -> Outcome {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(arguments.split(' ')).arg("--offline").current_dir(directory);
    follow_configuration(&mut cargo);

    let outcome = sandbox::run(cargo.env("CARGO_TERM_COLOR", "never"), "");
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    outcome
}

/// Returns the dependencies of a package, each with its features.
fn dependencies(directory: &Path, selection: &str) -> BTreeSet<String> {
    let arguments =
        format!("tree --target x86_64-unknown-linux-gnu --prefix none --format {{p}}:{{f}} {selection}");
    let tree = cargo(directory, &arguments).stdout;

    tree.lines().skip(1).map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn a_new_crate_needs_each_library_as_the_program_has_it() {
    let sandbox = test_support::sandbox!();
    let mut new = sandbox.command(["new", "node"]);
    assert_eq!(sandbox::run(new.env("WORKBENCH_MANIFEST", "Cargo.toml"), "").status, 0);

    let profiles =
        concat!(include_str!("../../src/new/profiles.toml"), include_str!("../../src/new/real_time.toml"));
    assert!(sandbox.read("node/Cargo.toml").ends_with(profiles));

    let of_program = dependencies(Path::new(env!("CARGO_MANIFEST_DIR")), "--edges normal,build");
    for edges in ["--edges normal,build", "--edges normal,build,dev"] {
        let of_crate = dependencies(&sandbox.path().join("node"), edges);

        assert!(of_crate.iter().any(|library| library.starts_with("maelstrom v")), "{of_crate:?}");
        assert_eq!(&of_crate - &of_program, BTreeSet::new(), "{edges}");
    }
}

/// Writes a package that depends on the package `library`, whose build script generates its code.
fn write_user(sandbox: &Sandbox, name: &str) {
    let write = |path: &str, text: &str| {
        let path = sandbox.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        if fs::read_to_string(&path).ok().as_deref() != Some(text) {
            fs::write(path, text).unwrap();
        }
    };
    let manifest = |name: &str| format!("[workspace]\n[package]\nname = '{name}'\nedition = '2024'\n");

    write("library/Cargo.toml", &manifest("library"));
    write("library/src/lib.rs", r#"include!(concat!(env!("OUT_DIR"), "/code.rs"));"#);
    write(
        "library/build.rs",
        r#"fn main() { std::fs::write(std::env::var("OUT_DIR").unwrap() + "/code.rs", "pub fn f() {}").unwrap() }"#,
    );

    let library = sandbox.path().join("library");
    let dependency = format!("[dependencies]\nlibrary.path = '{}'", library.display());
    write(&format!("{name}/Cargo.toml"), &(manifest(name) + &dependency));
    write(&format!("{name}/src/main.rs"), "fn main() { library::f() }");
}

/// Builds a miniature of the workspace of `cargo workbench`, and returns the command `new node` of the program there.
fn new_in_launched_build(sandbox: &Sandbox) -> Command {
    write_user(sandbox, "launched");
    cargo(&sandbox.path().join("launched"), "build");

    let program = sandbox.path().join("launched/target/debug/maelstrom-workbench");
    let copied = Command::new("cp").arg(env!("CARGO_BIN_EXE_maelstrom-workbench")).arg(&program).status();
    assert!(copied.unwrap().success());

    let mut new = Command::new(program);
    new.args(["new", "node"]).current_dir(sandbox.path());
    new.env("WORKBENCH_MANIFEST", sandbox.path().join("launched/Cargo.toml"));
    follow_configuration(&mut new);
    new
}

fn compiles_library(sandbox: &Sandbox, package: &str) -> bool {
    cargo(&sandbox.path().join(package), "build").stderr.contains("Compiling library")
}

#[test]
fn the_copy_of_the_build_survives_a_move_and_is_cleaned_alone() {
    let sandbox = test_support::sandbox!();
    let created = sandbox::run(&mut new_in_launched_build(&sandbox), "");
    assert_eq!((created.status, created.stderr.as_str()), (0, ""));

    write_user(&sandbox, "node");
    fs::rename(sandbox.path().join("node"), sandbox.path().join("moved")).unwrap();
    assert!(!compiles_library(&sandbox, "moved"));

    cargo(&sandbox.path().join("moved"), "clean");
    assert!(compiles_library(&sandbox, "moved"));
    assert!(!compiles_library(&sandbox, "launched"));
}

#[test]
fn the_build_is_reused_and_the_output_is_the_same_wherever_cargo_keeps_libraries() {
    let mut outputs = BTreeSet::new();

    // The folder shows that cargo has followed the setting.
    for (setting, folder) in [
        ("", "node/target/debug/build"),
        ("unstable.build-dir-new-layout = true", "node/target/debug/build/library"),
        ("build.build-dir = 'shared'", "shared/debug"),
        ("build.build-dir = '{workspace-root}/own'", "node/own/debug"),
    ] {
        let sandbox = test_support::sandbox!();
        fs::create_dir(sandbox.path().join(".cargo")).unwrap();
        fs::write(sandbox.path().join(".cargo/config.toml"), setting).unwrap();

        let created = sandbox::run(&mut new_in_launched_build(&sandbox), "");
        assert_eq!((created.status, created.stderr.as_str()), (0, ""), "{setting}");
        assert!(sandbox.path().join(folder).is_dir(), "{setting}");
        assert!(!sandbox.path().join("node/target/debug/maelstrom-workbench").exists(), "{setting}");
        outputs.insert(created.stdout);

        write_user(&sandbox, "node");
        assert!(!compiles_library(&sandbox, "node"), "{setting}");
    }
    assert_eq!(outputs.len(), 1, "{outputs:?}");
}

#[test]
fn without_the_private_files_of_cargo_a_crate_only_builds_longer() {
    let sandbox = test_support::sandbox!();
    let mut new = new_in_launched_build(&sandbox);
    fs::remove_dir_all(sandbox.path().join("launched/target/debug/build")).unwrap();
    fs::remove_file(sandbox.path().join("launched/target/debug/.cargo-lock")).unwrap();

    let created = sandbox::run(&mut new, "");
    assert_eq!((created.status, created.stderr.as_str()), (0, ""));
    assert!(created.stdout.contains("cargo workbench challenge"), "{}", created.stdout);

    write_user(&sandbox, "node");
    assert!(compiles_library(&sandbox, "node"));
}
