//! Tests of the launcher, with a script in place of cargo. `.ci/install` tries a real build, which takes
//! minutes.

#![allow(clippy::unwrap_used)]

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use tempfile::TempDir;

/// A fake `cargo` that prints its directory, variables and arguments to stderr, and fails with the
/// configuration `wrong`.
const CARGO: &str = r#"#!/bin/sh
printf '%s|' "$(pwd -P)" "$CARGO_TERM_QUIET,$CARGO_NET_OFFLINE" "$@" >&2
[ "$6" = wrong ] && exit 101
printf '{"executable":null}\n{"executable":"%s/a \\"program\\""}\n' "${0%/*}"
"#;

const PROGRAM: &str = r#"#!/bin/sh
printf '%s|' "$(pwd -P)" "$WORKBENCH_MANIFEST" "$@"
exit 7
"#;

/// A target directory with the launcher, that cargo and that program.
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
        for (name, script) in [("cargo", CARGO), ("a \"program\"", PROGRAM)] {
            fs::write(target.path("script"), script).unwrap();
            copy(target.path("script"), name);
        }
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
            .env_remove("CARGO_TERM_QUIET")
            .env_remove("CARGO_NET_OFFLINE")
            .current_dir(self.0.path())
            .output()
            .unwrap()
    }
}

#[test]
fn cargo_gets_the_first_flags_in_the_clone_and_the_program_the_rest_where_the_user_is() {
    const MANIFEST: &str = "HERE/workbench/Cargo.toml";
    const BUILD: &str = "build|--message-format=json-render-diagnostics|--manifest-path";

    let target = Target::new();
    let here = target.0.path().canonicalize().unwrap();
    let clone = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap().replace(here.to_str().unwrap(), "HERE");

    // Only the first build of a profile is announced.
    target.launch(&[]);
    target.launch(&["--release"]);

    for (arguments, variables, for_cargo, for_program) in [
        (&["new", "a b", "--release"][..], ",", "", "new|a b|--release|"),
        (&["--release", "--offline", "demo"], ",true", "--release|", "demo|"),
        (&["--quiet", "--config", "a=1", "--help"], "true,", "--config|a=1|", "--help|"),
        (&["--config=script"], ",", "--config|HERE/script|", ""),
        (&[], ",", "", ""),
    ] {
        let output = target.launch(arguments);

        assert_eq!(output.status.code(), Some(7));
        assert_eq!(
            text(output.stderr),
            format!("{}|{variables}|{BUILD}|{MANIFEST}|{for_cargo}", clone.display())
        );
        assert_eq!(text(output.stdout), format!("HERE|{MANIFEST}|{for_program}"));
    }
}

#[test]
fn the_first_build_of_each_profile_is_announced_before_it_begins() {
    let is_announced = |target: &Target, arguments: &[&str]| {
        target.launch(arguments).stderr.starts_with(b"Building the workbench. The first build takes minutes")
    };
    let target = Target::new();

    assert!(is_announced(&target, &["--config", "wrong"]));
    assert!(is_announced(&target, &[]), "the build before has failed");
    assert!(!is_announced(&target, &[]));

    assert!(is_announced(&target, &["--release"]));
    assert!(!is_announced(&target, &["--release"]));

    assert!(!is_announced(&Target::new(), &["--quiet"]));
}

#[test]
fn a_failed_build_ends_with_the_status_of_cargo() {
    let output = Target::new().launch(&["--config", "wrong"]);

    assert_eq!((output.status.code(), output.stdout), (Some(101), Vec::new()));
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
