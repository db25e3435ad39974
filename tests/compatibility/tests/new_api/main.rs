//! Refuses additions to the public API that the next release would regret: types that can't grow, and hidden items outside
//! `__private`.
//!
//! It reads the sources, since rustdoc's JSON is unstable and would take a build of its own. `source` parses the libraries
//! into a `tree` of modules, `exports` finds the public paths in it, and `rules` compares them with the released ones.

#![allow(clippy::unwrap_used)]

mod examples;
mod exports;
mod rules;
mod source;
mod tree;

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    sync::LazyLock,
};

use crate::{
    exports::exports,
    rules::{Flaw, Refusal, refusals},
    tree::{Entity, Tree},
};

/// The name and the folder of each published library that can export types.
const LIBRARIES: [(&str, &str); 5] = [
    ("maelstrom", "maelstrom-node"),
    ("maelstrom_check", "maelstrom-check"),
    ("maelstrom_deterministic", "maelstrom-deterministic"),
    ("maelstrom_tokio", "maelstrom-tokio"),
    ("maelstrom_workbench", "maelstrom-workbench"),
];

static WORKSPACE: LazyLock<Tree> = LazyLock::new(|| {
    let mut tree = Tree::default();
    for (name, folder) in LIBRARIES {
        let file = repository().join(folder).join("src/lib.rs");
        tree.add_crate(name, &file, &fs::read_to_string(&file).unwrap());
    }
    tree
});

#[test]
fn new_public_types_can_grow_and_nothing_new_is_hidden() {
    let refusals = refusals(&WORKSPACE, &released_paths());

    let lines: Vec<String> = refusals.iter().map(Refusal::to_string).collect();
    assert!(lines.is_empty(), "see tests/compatibility/README.md:\n{}", lines.join("\n"));
}

/// Rustdoc has listed the released paths. If the reader of the sources missed some, it would also miss new ones.
#[test]
fn all_released_paths_are_found_in_the_sources() {
    let exports = exports(&WORKSPACE);
    let found: BTreeSet<&str> = exports.iter().map(|export| &*export.path).collect();
    let items: BTreeSet<&str> = exports
        .iter()
        .filter(|export| export.entities.iter().any(|entity| matches!(entity, Entity::Item(_))))
        .map(|export| &*export.path)
        .collect();

    // Some members of types are written by macros.
    let is_member = |path: &str| path.match_indices("::").any(|(end, _)| items.contains(&path[..end]));

    let mut missed = released_paths();
    missed.retain(|path| !found.contains(&**path) && !is_member(path));
    assert_eq!(missed, BTreeSet::new());
}

#[test]
fn released_items_would_be_refused_if_they_were_new() {
    let refusals = refusals(&WORKSPACE, &BTreeSet::new());

    for (path, flaw) in [
        ("maelstrom::CallError", Flaw::ExhaustiveEnum),
        ("maelstrom::engine::Surroundings", Flaw::ExhaustiveStruct),
        ("maelstrom::Context::send_reply", Flaw::Hidden),
        ("maelstrom_check::rule::gaps", Flaw::Hidden),
        ("maelstrom_workbench::diagnose::Budget", Flaw::Hidden),
    ] {
        assert!(refusals.contains(&Refusal { path: path.to_owned(), flaw }), "{path}");
    }
}

#[test]
fn our_crates_depend_on_each_other_in_exact_versions() {
    let manifest = fs::read_to_string(repository().join("Cargo.toml")).unwrap();
    let exact_version = format!(r#"version = "={}""#, env!("CARGO_PKG_VERSION"));

    // Nothing in this workspace depends on the crate for tokio.
    let folders =
        LIBRARIES.map(|(_, folder)| folder).into_iter().filter(|folder| *folder != "maelstrom-tokio");

    for folder in folders.chain(["maelstrom-derive"]) {
        let dependency =
            manifest.lines().find(|line| line.contains(&format!(r#"path = "{folder}""#))).unwrap();
        assert!(dependency.contains(&exact_version), "{dependency}");
    }
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap().to_owned()
}

/// Returns the paths of all releases. Those before a8dd321f have no list, and all their paths are in its list.
fn released_paths() -> BTreeSet<String> {
    let releases = fs::read_dir(repository().join("tests/compatibility/tests/released_api")).unwrap();
    let lists =
        releases.map(|release| release.unwrap().path().join("paths.txt")).filter(|list| list.exists());

    let text: String = lists.map(|list| fs::read_to_string(list).unwrap()).collect();
    assert!(!text.is_empty(), "no release has a paths.txt");

    text.lines().map(str::to_owned).collect()
}
