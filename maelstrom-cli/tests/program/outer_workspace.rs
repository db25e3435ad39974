//! `new` within a workspace of the user's, which keeps working.

use std::{fs, path::PathBuf};

use maelstrom_workbench::__private::cargo::Workspace;
use test_support::sandbox::Sandbox;

const GLOB: &str = "members = ['crates/*']";

/// Returns a workspace with the package `taken` in `crates/mine`.
fn workspace(members: &str) -> Sandbox {
    let sandbox = test_support::sandbox!();
    let write = |path: &str, text: &str| fs::write(sandbox.path().join(path), text).unwrap();

    fs::create_dir_all(sandbox.path().join("crates/mine/src")).unwrap();
    write("Cargo.toml", &format!("[workspace]\nresolver = '3'\n{members}"));
    write("crates/mine/Cargo.toml", "package.name = 'taken'");
    write("crates/mine/src/lib.rs", "");
    sandbox
}

/// Returns the root of the workspace that cargo loads in a directory.
fn root(sandbox: &Sandbox, directory: &str) -> PathBuf {
    Workspace::load(&sandbox.path().join(directory)).unwrap().root
}

#[test]
fn a_crate_is_a_member_exactly_if_the_workspace_names_it() {
    for (members, is_member) in [
        (GLOB, true),
        ("members = ['crates/mine', 'crates/fresh']", true),
        ("members = ['crates/mine']", false),
        ("members = ['crates/*']\nexclude = ['crates/fresh']", false),
    ] {
        let sandbox = workspace(members);
        let created = sandbox.run("new crates/fresh");
        assert_eq!((created.status, created.stderr.as_str()), (0, ""), "{members}");

        assert_eq!(root(&sandbox, "crates/fresh") == root(&sandbox, "."), is_member, "{members}");
        assert_eq!(created.stdout.contains("is a member of the workspace"), is_member, "{members}");
        assert_eq!(created.stdout.contains("--bin target/debug/fresh"), !is_member, "{members}");
        // Cargo warns of a member's profiles.
        assert_eq!(sandbox.read("crates/fresh/Cargo.toml").contains("[profile"), !is_member, "{members}");
    }
}

#[test]
fn a_crate_that_would_break_the_workspace_is_refused_and_leaves_nothing() {
    for (path, reason) in [
        ("crates/taken", "would break the workspace"),
        ("crates/group/fresh", "would break the workspace"),
        ("crates/missing/../mine", "a directory that does not exist"),
    ] {
        let sandbox = workspace(GLOB);
        let refused = sandbox.run(&format!("new {path}"));

        assert!(refused.status != 0 && refused.stderr.contains(reason), "{path}: {}", refused.stderr);
        assert_eq!(fs::read_dir(sandbox.path().join("crates")).unwrap().count(), 1, "{path}");
        assert_eq!(root(&sandbox, "crates/mine"), root(&sandbox, "."));
    }
}
