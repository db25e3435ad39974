//! The releases of `tests/compatibility/releases.txt`, and the samples of what they have stored. A release is named by its commit.

use std::{
    fs,
    path::{Path, PathBuf},
};

const LIST: &str = include_str!("../../compatibility/releases.txt");

/// Returns all releases, from the oldest to the newest.
pub fn all() -> Vec<&'static str> {
    lines().map(|(release, _)| release).collect()
}

/// Returns the releases that have a sample with this name, from the oldest to the newest.
///
/// # Panics
///
/// If there is none, since a test would then check nothing.
pub fn with(entry: &str) -> Vec<&'static str> {
    let releases: Vec<_> = lines()
        .filter(|(_, entries)| entries.split(' ').any(|it| it == entry))
        .map(|(release, _)| release)
        .collect();

    assert!(!releases.is_empty(), "no release has a sample `{entry}`");
    releases
}

/// Returns the folder of a release's data.
pub fn data(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../compatibility/data").join(release)
}

/// Returns each stored run of a workload: its release, and its folder within that release's data.
///
/// # Panics
///
/// If there is none.
pub fn runs(workload: &str) -> Vec<(&'static str, String)> {
    let store = format!("store/{workload}");
    let mut runs = Vec::new();

    for release in with("store") {
        let folder = data(release).join(&store);
        if !folder.exists() {
            continue;
        }

        for run in fs::read_dir(folder).unwrap() {
            let name = run.unwrap().file_name().into_string().unwrap();
            runs.push((release, format!("{store}/{name}")));
        }
    }

    assert!(!runs.is_empty(), "no release has stored a run of `{workload}`");
    runs
}

fn lines() -> impl Iterator<Item = (&'static str, &'static str)> {
    LIST.lines().filter(|line| !line.starts_with('#')).map(|line| line.split_once(' ').unwrap_or((line, "")))
}
