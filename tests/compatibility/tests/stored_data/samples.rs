//! The samples in `data`, each named by the release that stored it and by its path within that release's folder.

use std::{fs, process::Command};

use tempfile::TempDir;
use test_support::releases;

pub(crate) fn read(release: &str, file: &str) -> String {
    fs::read_to_string(releases::data(release).join(file)).unwrap()
}

/// Returns a copy of a folder, which a node may change.
pub(crate) fn copy(release: &str, folder: &str) -> TempDir {
    let copy = TempDir::new().unwrap();
    let source = releases::data(release).join(folder).join(".");

    assert!(Command::new("cp").arg("-R").arg(source).arg(copy.path()).status().unwrap().success());
    copy
}

/// Returns the content of a folder's `data.tar.gz`.
pub(crate) fn unpack(release: &str, folder: &str) -> TempDir {
    let content = TempDir::new().unwrap();
    let archive = releases::data(release).join(folder).join("data.tar.gz");

    assert!(
        Command::new("tar")
            .arg("-xzf")
            .arg(archive)
            .arg("-C")
            .arg(content.path())
            .status()
            .unwrap()
            .success()
    );
    content
}
