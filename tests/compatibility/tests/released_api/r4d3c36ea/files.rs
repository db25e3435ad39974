//! The data of this release.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

pub fn data(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("data/4d3c36ea").join(path)
}

pub fn copy_of(folder: &str) -> TempDir {
    let copy = TempDir::new().unwrap();
    let copied = Command::new("cp").arg("-R").arg(data(folder).join(".")).arg(copy.path()).status();

    assert!(copied.unwrap().success());
    copy
}
