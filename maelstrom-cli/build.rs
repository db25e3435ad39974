//! Records where the program's source came from, for `src/origin.rs`.
//!
//! That has to happen during the build: cargo may delete its cache as soon as the program is installed.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo runs this script"));
    let repository = package.parent().filter(|parent| parent.join("maelstrom-node").is_dir());

    // `.ci/package` gives each package the registry's prefix, and `.ci/archive` builds in such a copy of the repository.
    let name = env::var("CARGO_PKG_NAME").expect("cargo runs this script");
    let prefix = name.strip_suffix("-cli").expect("only the prefix of the name changes");

    let origin = match repository.filter(|_| prefix == "maelstrom") {
        None => {
            println!("cargo::rustc-env=WORKBENCH_REGISTRY_PREFIX={prefix}");
            "registry"
        }
        // Cargo marks the checkouts in its cache with this file.
        Some(checkout) if checkout.join(".cargo-ok").exists() => {
            println!("cargo::rustc-env=WORKBENCH_GIT_URL={}", fetched_url(checkout).unwrap_or_default());
            println!("cargo::rustc-env=WORKBENCH_GIT_REVISION={}", revision(checkout).unwrap_or_default());
            "git"
        }
        Some(_) => "clone",
    };
    println!("cargo::rustc-env=WORKBENCH_ORIGIN={origin}");
}

/// Returns the URL behind a checkout: `git/checkouts/NAME/REVISION` is a clone of `git/db/NAME`, which cargo
/// has fetched into.
fn fetched_url(checkout: &Path) -> Option<String> {
    let name = checkout.parent()?.file_name()?;
    let database = checkout.ancestors().nth(3)?.join("db").join(name);
    let fetched = fs::read_to_string(database.join("FETCH_HEAD")).ok()?;

    // Each line ends with the URL.
    fetched.split_whitespace().next_back().map(str::to_owned)
}

/// Returns the commit of a checkout. It reads files, because cargo works without the program `git`.
fn revision(checkout: &Path) -> Option<String> {
    let read = |file: &str| {
        let text = fs::read_to_string(checkout.join(".git").join(file)).ok()?;
        Some(text.trim().to_owned())
    };
    let commit = read("HEAD").and_then(|head| match head.strip_prefix("ref: ") {
        Some(branch) => read(branch),
        None => Some(head),
    });

    // The directory is named after the abbreviated commit.
    commit.or_else(|| checkout.file_name()?.to_str().map(str::to_owned))
}
