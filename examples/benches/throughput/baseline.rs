//! Builds `nodes.rs` as a user's crate, with the runtime of any commit.

use std::{
    io,
    path::{Path, PathBuf},
};

use test_support::project::Project;

const SOURCE: &str = concat!(
    include_str!("nodes.rs"),
    "fn main() -> Result<()> { find(&std::env::args().nth(1).unwrap()).unwrap()() }"
);

/// Returns the programs with the runtime of the working tree and with that of `commit`.
///
/// The benchmark's own program has the same nodes, but its other dependencies turn on further features of the runtime's.
pub(crate) fn build_both(commit: &str, scratch: &Path) -> io::Result<[PathBuf; 2]> {
    let checkout = Project::checkout();
    let clone = checkout.clone_commit(commit, &scratch.join("clone"))?;

    Ok([build(&checkout, &scratch.join("current"))?, build(&clone, &scratch.join("baseline"))?])
}

fn build(repository: &Project, directory: &Path) -> io::Result<PathBuf> {
    let manifest = format!(
        r#"
        [workspace]
        [package]
        name = "nodes"
        edition = "2024"
        [dependencies]
        maelstrom.path = '{}'
        serde = {{ version = "1", features = ["derive"] }}
        serde_json = {{ version = "1", features = ["raw_value"] }}
        [profile.release]
        codegen-units = 1
        lto = "thin"
        "#,
        repository.directory.join("maelstrom-node").display()
    );

    let lock = repository.directory.join("Cargo.lock");
    Project::create(directory, &manifest, ("src/main.rs", SOURCE), &lock)?.cargo(&["build", "--release"])?;
    Ok(directory.join("target/release/nodes"))
}
