//! The launcher, with a script in place of cargo. `.ci/install` tries a real build, which takes minutes.

#![allow(clippy::unwrap_used)]

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::PathBuf,
    process::{Command, Output},
};

use tempfile::TempDir;

/// A target directory with the launcher, and a cargo that prints its arguments.
struct Target(TempDir);

impl Target {
    fn new() -> Self {
        let target = Self(tempfile::tempdir().unwrap());
        fs::create_dir(target.path("debug")).unwrap();

        // A child of another test could inherit a file that this process has open, which then can't be executed.
        let copy = |from: PathBuf, to: &str| {
            assert!(Command::new("cp").arg(from).arg(target.path(to)).status().unwrap().success());
            fs::set_permissions(target.path(to), fs::Permissions::from_mode(0o755)).unwrap();
        };
        fs::write(target.path("script"), "#!/bin/sh\nprintf '%s|' \"$WORKBENCH_MANIFEST\" \"$@\"\nexit 7")
            .unwrap();
        copy(target.path("script"), "cargo");
        copy(env!("CARGO_BIN_EXE_workbench-launcher").into(), "debug/launcher");
        target
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().canonicalize().unwrap().join(path)
    }

    fn launch(&self, arguments: &[&str]) -> Output {
        Command::new(self.path("debug/launcher"))
            .args(arguments)
            .env("CARGO", self.path("cargo"))
            .output()
            .unwrap()
    }
}

#[test]
fn only_a_first_release_is_for_cargo() {
    let target = Target::new();
    let manifest = target.path("workbench/Cargo.toml").display().to_string();

    for (arguments, expected) in [
        (&["new", "a b", "--release"][..], "M|run|--manifest-path|M|--|new|a b|--release|"),
        (&["--release", "demo"], "M|run|--release|--manifest-path|M|--|demo|"),
        (&[], "M|run|--manifest-path|M|--|"),
    ] {
        let output = target.launch(arguments);

        assert_eq!(output.status.code(), Some(7));
        assert_eq!(String::from_utf8(output.stdout).unwrap().replace(&manifest, "M"), expected);
    }
}

#[test]
fn the_workspace_has_the_versions_of_the_clone_and_is_written_once() {
    let target = Target::new();
    let lock_file = target.path("workbench/Cargo.lock");
    let changes = || {
        ["Cargo.toml", "Cargo.lock", "main.rs"]
            .map(|file| target.path("workbench").join(file).metadata().unwrap().modified().unwrap())
    };

    target.launch(&[]);
    let of_clone = fs::read_to_string(&lock_file).unwrap();
    assert_eq!(of_clone, include_str!("../../Cargo.lock"));

    let mut tree = Command::new(env!("CARGO"));
    let tree = tree.args(["tree", "--offline"]).current_dir(target.path("workbench")).output().unwrap();
    assert!(tree.status.success() && tree.stderr.windows(7).all(|word| word != b"warning"), "{tree:?}");

    let before = changes();
    target.launch(&[]);
    assert_eq!(changes(), before);

    fs::write(target.path("workbench/original.lock"), "of an earlier commit").unwrap();
    target.launch(&[]);
    assert_eq!(fs::read_to_string(&lock_file).unwrap(), of_clone);
}

#[test]
fn a_workspace_that_can_not_be_written_is_named() {
    let target = Target::new();
    fs::write(target.path("workbench"), "").unwrap();

    let output = target.launch(&[]);

    assert_eq!(output.status.code(), Some(255));
    assert!(String::from_utf8(output.stderr).unwrap().contains("workbench can't be written"));
}
